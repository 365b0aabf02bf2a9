package dev.freno.client.change.script;

import dev.freno.client.change.checkpoint.JobsTable;
import dev.freno.client.change.cost.ChunkCostProbe;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangeTask;
import dev.freno.client.change.plan.UncopiedChildRowsException;
import dev.freno.client.change.script.Script.Job;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.JobConnectionFactory;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.SqlTokenizer;
import dev.freno.client.change.syntax.SqlParser;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the input of {@code freno change} into jobs. If the input is refused, the suggested replacement SQL is not
 * yet validated. An instance is used once, by one thread.
 */
final class ScriptPlanner {
    private static final Pattern CLOCK =
            Pattern.compile("(?i)\\b(NOW\\(|UNIX_TIMESTAMP\\(\\)|(CURRENT_|UTC_|LOCAL)TIMESTAMP\\b)");

    private final JobConnectionFactory sessions;
    private final boolean childrenFirst;
    private final boolean isAdvice;
    private final List<Job> jobs = new ArrayList<>();
    private final CopyBeforeDeleteCheck copies = new CopyBeforeDeleteCheck();

    /** The tables from which the script's earlier jobs delete rows. */
    private final List<String> purgedTables = new ArrayList<>();

    private List<SqlTemplate> written = List.of();
    private List<SqlTemplate> statements = List.of();
    private SessionSettings settings = SessionSettings.NONE;
    private List<String> firstValues = List.of();
    private String identity = "";
    private int hashedStatements;

    /** A connection on which the script's {@code SET} statements before the current statement have been applied. */
    private @Nullable Connection connection;

    /**
     * Creates a planner for one input of {@code freno change}.
     *
     * @param isAdvice whether the input is SQL that freno is about to suggest, which must be certain to be accepted
     */
    ScriptPlanner(JobConnectionFactory sessions, boolean childrenFirst, boolean isAdvice) {
        this.isAdvice = isAdvice;
        this.childrenFirst = childrenFirst;
        this.sessions = sessions;
    }

    Script plan(ChangeTask input) throws SQLException {
        try {
            if (input instanceof ChangeTask.Statements given) {
                planStatements(given);
            } else {
                planJobFromCliOptions(input);
            }
        } finally {
            disconnect();
        }
        return new Script(List.copyOf(jobs), noticesForUser(), firstValues);
    }

    private List<String> noticesForUser() {
        List<String> notices = new ArrayList<>();
        if (statements.stream().anyMatch(ScriptStatements::isBegin)) {
            notices.add("The script has a transaction, but each chunk is committed by itself.");
        }
        long readersOfClock = jobs.stream()
                .filter(job ->
                        CLOCK.matcher(String.join(" ", job.task().text())).find())
                .count();
        if (readersOfClock > 1) {
            notices.add("Note: each chunk reads the clock again, so a later statement can match rows that were too new"
                    + " for an earlier one. A fixed time avoids that.");
        }
        return List.copyOf(notices);
    }

    private Connection connection() throws SQLException {
        if (connection == null) {
            JobConnectionFactory withSettings = settings.applyTo(sessions);
            connection = withSettings.open();
            connection.setAutoCommit(true);
            withSettings.prepareTransaction(connection, JobConnectionFactory.TransactionPurpose.SEARCH);
        }
        return Objects.requireNonNull(connection);
    }

    private void disconnect() throws SQLException {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }

    private void planJobFromCliOptions(ChangeTask input) throws SQLException {
        CliOptionsToSql form = new CliOptionsToSql(connection(), input);
        List<SqlTemplate> plain = form.asStatements();
        statements = plain;
        written = plain;
        SqlTemplate last = plain.get(plain.size() - 1);
        if (form.whereHasTrailingClauses()) {
            throw new RefusedException(
                    Reason.MALFORMED_INPUT,
                    "--where takes only a condition, without ORDER BY, LIMIT or a semicolon",
                    toSqlStrings(plain));
        }
        requireKnownSyntax();
        if (form.hasAlias()) {
            planJob(0, plain.size(), List.of());
            return;
        }
        ChangePlan plan = new ChunkedStatementRewriter(connection(), childrenFirst).planTask(input);
        jobs.add(new Job(input, List.of(), "", abbreviateStatements(plain), warnings(plan, last)));
    }

    private void planStatements(ChangeTask.Statements input) throws SQLException {
        written = ScriptStatements.parse(SqlTokenizer.of(connection()), input.text());
        statements = written.stream().map(SqlTemplate::withoutCommentsAndIndent).toList();
        requireKnownSyntax();
        ScriptStatements.checkAllStatements(statements);
        if (statements.stream().noneMatch(StatementSafetyChecks::changesRows)) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_STATEMENT, "there is no DELETE, UPDATE or INSERT … SELECT to run", List.of());
        }
        if (statements.stream()
                .anyMatch(statement -> !statement.chunkPlaceholderIndexes().isEmpty())) {
            planChunkPlaceholderJob(input);
            return;
        }
        if (input.table() != null) {
            throw new RefusedException(
                    Reason.MALFORMED_INPUT,
                    "--table is only for statements with " + SqlTemplate.CHUNK,
                    toSqlStrings(statements));
        }
        List<SqlTemplate> pending = new ArrayList<>();
        int next = 0;
        while (next < statements.size()) {
            SqlTemplate statement = statements.get(next);
            int end = next + (isStartOfInsertDeletePair(next) ? 2 : 1);
            if (StatementSafetyChecks.changesRows(statement)) {
                planJob(next, end, List.copyOf(pending));
                pending.clear();
            } else if (!ScriptStatements.isBegin(statement)) {
                pending.add(statement);
            }
            next = end;
        }
    }

    /** Refuses a statement that is not in freno's grammar, with the server's error if it is not in the server's either. */
    private void requireKnownSyntax() throws SQLException {
        for (int i = 0; i < written.size(); i++) {
            try {
                if (StatementSafetyChecks.changesRows(written.get(i))) {
                    SqlParser.parse(written.get(i));
                }
            } catch (RefusedException unknown) {
                if (unknown.reason() == Reason.UNSUPPORTED_SYNTAX) {
                    applySettings(statements.subList(0, i).stream()
                            .filter(SessionSettings::isSessionSettingStatement)
                            .filter(setting -> SessionSettings.checkSetting(setting) == null)
                            .toList());
                    ServerCheck.requireValid(connection(), written.get(i));
                }
                throw unknown;
            }
        }
    }

    private boolean isStartOfInsertDeletePair(int first) {
        return first + 1 < statements.size()
                && ChunkedStatementRewriter.isCopyAndDelete(
                        CteInliner.inline(statements.get(first)), CteInliner.inline(statements.get(first + 1)));
    }

    /** Plans one job: a single statement without {@code {chunk}}, or a move, which is a copy followed by a delete. */
    private void planJob(int start, int end, List<SqlTemplate> newSettings) throws SQLException {
        applySettings(newSettings);
        if (isAdvice && (jobs.isEmpty() || !newSettings.isEmpty())) {
            LoopAdvice.requireSimpleStatements(connection(), statements, start);
        }
        SqlTemplate first = CteInliner.inline(statements.get(start));
        SqlTemplate last = CteInliner.inline(statements.get(end - 1));
        ChunkedStatementRewriter splitter = new ChunkedStatementRewriter(connection(), childrenFirst);
        ChangeTask task = null;
        ChangePlan plan = null;
        List<String> warnings = List.of();
        try {
            requireVariablesAreSet(start, end);
            for (SqlTemplate statement : written.subList(start, end)) {
                ServerCheck.requireValid(connection(), statement);
            }
            for (SqlTemplate statement : statements.subList(start, end)) {
                CteInliner.requireSameResultWhenInlined(Catalog.of(connection(), Dialect.of(connection())), statement);
            }
            List<ChangeTask> splits = end - start == 2
                    ? List.of(splitter.createArchiveMoveTask(first, last))
                    : splitter.findChunkingCandidates(last);
            task = splits.get(0);
            ChunkedStatementRewriter.PlannedTask split = splitter.planFirstUsableCandidate(last, splits);
            task = split.task();
            plan = split.plan();
            warnings = split.warnings();
        } catch (UncopiedChildRowsException children) {
            // Moving these parent rows would delete child rows by a cascade, without a copy. Accept the move anyway if
            // an earlier statement of the script deletes from the child table. The job checks again when it starts.
            if (!purgedTables.contains(unqualifiedName(children.childTable()))) {
                throw children;
            }
        } catch (RefusedException refused) {
            List<String> alternative = splitter.suggestAlternative(last);
            throw new RefusedException(
                    refused.reason(),
                    ScriptStatements.formatRefusal(refused.explanation(), statements.get(start)),
                    alternative.isEmpty() ? List.of() : replaceStatements(start, end, alternative));
        } catch (SQLException refused) {
            throw statements.size() == 1 ? refused : addSqlToErrorMessage(refused, statements.get(start));
        }
        if (plan != null) {
            requireCheckpoint(plan);
        }
        if (end - start == 1) {
            CopyBeforeDeleteCheck.UnsafeDelete remedy = copies.checkStatement(connection(), last);
            if (remedy != null) {
                throw new RefusedException(
                        Reason.LOSES_DATA,
                        ScriptStatements.formatRefusal(remedy.cause(), statements.get(start)),
                        remedy.delete() == null ? List.of() : replaceStatements(start, end, List.of(remedy.delete())));
            }
        }
        if (last.tokenEquals(0, "DELETE")) {
            new ParsedQuery(last, 0)
                    .changedTables()
                    .forEach(target -> purgedTables.add(unqualifiedName(target.table())));
        }
        jobs.add(new Job(
                Objects.requireNonNull(task),
                newSettings,
                hashStatementsUpTo(end),
                abbreviateStatements(statements.subList(start, end)),
                warnings));
    }

    /**
     * Plans all statements with {@code {chunk}} as one job, which runs all of the statements in each chunk's
     * transaction.
     */
    private void planChunkPlaceholderJob(ChangeTask.Statements input) throws SQLException {
        List<SqlTemplate> changes =
                statements.stream().filter(StatementSafetyChecks::changesRows).toList();
        List<String> plain =
                statements.stream().map(ScriptPlanner::withoutChunkPlaceholders).toList();
        // Pass SET LOCAL statements on to the job unchanged, as release 1.2.0 did, so that the job keeps its checkpoint
        // name.
        boolean isAsGiven = statements.stream()
                .allMatch(statement -> StatementSafetyChecks.changesRows(statement)
                        || (statement.isPostgres()
                                && statement.tokenEquals(0, "SET")
                                && statement.tokenEquals(1, "LOCAL")));
        int first = statements.indexOf(changes.get(0));
        int end = statements.indexOf(changes.get(changes.size() - 1)) + 1;
        if (!isAsGiven && end - first > changes.size()) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_STATEMENT,
                    "statements with {chunk} run in one transaction, with nothing between them",
                    plain);
        }
        List<SqlTemplate> newSettings = isAsGiven
                ? List.of()
                : statements.subList(0, first).stream()
                        .filter(statement -> !ScriptStatements.isBegin(statement))
                        .toList();
        applySettings(newSettings);
        boolean hasByteOrderMark = input.text().get(0).startsWith("\uFEFF");
        ChangeTask task = isAsGiven && !hasByteOrderMark
                ? input
                : new ChangeTask.Statements(input.table(), toSqlStrings(isAsGiven ? statements : changes));
        requireVariablesAreSet(first, end);
        try {
            ChangePlan plan = new ChunkedStatementRewriter(connection(), childrenFirst).planTask(task);
            SqlTemplate last = changes.get(0).of(plain.get(end - 1));
            String identity = isAsGiven ? "" : hashStatementsUpTo(statements.size()) + " " + input.table();
            jobs.add(new Job(task, newSettings, identity, abbreviateStatements(changes), warnings(plan, last)));
        } catch (RefusedException refused) {
            throw new RefusedException(refused.reason(), refused.explanation(), plain);
        } catch (SQLException refused) {
            // 42702 means that the key column is ambiguous, because {chunk} has no table alias.
            if (!"42702".equals(refused.getSQLState())) {
                throw refused;
            }
            throw new RefusedException(
                    Reason.MALFORMED_INPUT, SqlFailure.of(refused).message(), plain);
        }
    }

    private static String withoutChunkPlaceholders(SqlTemplate statement) {
        SqlTemplate sql = statement;
        List<Integer> chunks = statement.chunkPlaceholderIndexes();
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (int i = chunks.size() - 1; i >= 0; i--) {
            int at = chunks.get(i);
            sql = sql.of(
                    sql.tokenEquals(at - 1, "AND")
                            ? sql.replaceTokens(at - 1, at + 1, "")
                            : sql.replaceTokens(at, at + 1, "true"));
        }
        return sql.toString();
    }

    /** Returns the warnings for a job given as options or with {@code {chunk}}, whose SQL freno does not rewrite. */
    private List<String> warnings(ChangePlan plan, SqlTemplate plain) throws SQLException {
        List<String> warnings = new ArrayList<>(ChunkCostProbe.findWarnings(connection(), plan));
        if (StatementSafetyChecks.containsBatchLimit(plain)) {
            warnings.add("the LIMIT applies to the whole job, which ends after that many rows. If it is left from a"
                    + " loop, remove it");
        }
        return warnings;
    }

    /**
     * Refuses a job that would change rows twice after a restart, if the account cannot save a checkpoint. The job
     * itself would detect that only when it starts, which is too late for suggested SQL, and for a later statement of a
     * script.
     */
    private void requireCheckpoint(ChangePlan plan) throws SQLException {
        // An UPDATE such as SET state = 'new' WHERE state = 'old' can run without a checkpoint, because the updated
        // rows no longer match its condition.
        boolean mayBeAccepted = !plan.repeatSafety().guardCondition().isEmpty();
        if (plan.repeatSafety().processesNoRowTwice() || !(isAdvice || (!jobs.isEmpty() && !mayBeAccepted))) {
            return;
        }
        String obstacle = JobsTable.findAccessProblem(
                connection(), Dialect.of(connection()), plan.key().table());
        if (!obstacle.isEmpty()) {
            throw new RefusedException(
                    Reason.NEEDS_CHECKPOINT, "this job needs a checkpoint, but " + obstacle, List.of());
        }
    }

    /**
     * Returns a hash of the script's statements before the index {@code end}, which must not decrease between calls.
     * The hashes are chained, so that a long script is not hashed again for each job.
     */
    private String hashStatementsUpTo(int end) {
        for (; hashedStatements < end; hashedStatements++) {
            String text = identity + "\n" + statements.get(hashedStatements);
            identity = UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8))
                    .toString();
        }
        return identity;
    }

    private void applySettings(List<SqlTemplate> newSettings) throws SQLException {
        if (!newSettings.isEmpty()) {
            SessionSettings.EvaluationResult evaluated = settings.evaluateSetStatements(sessions, newSettings, null);
            settings = evaluated.settings();
            firstValues = jobs.isEmpty() ? evaluated.values() : firstValues;
            disconnect();
        }
    }

    private void requireVariablesAreSet(int start, int end) throws SQLException {
        String earlier = statements.subList(0, start).stream()
                .flatMap(statement -> SessionSettings.assignedUserVariables(statement).stream())
                .collect(Collectors.joining(" "));
        for (SqlTemplate statement : statements.subList(start, end)) {
            UserVariables.requireVariablesAreSet(connection(), statement, earlier);
        }
    }

    private String unqualifiedName(String table) {
        List<String> name = statements.get(0).of(table).qualifiedNameAt(0);
        return name.isEmpty() ? "" : name.get(name.size() - 1).toLowerCase(Locale.ROOT);
    }

    private static SQLException addSqlToErrorMessage(SQLException refused, SqlTemplate statement) {
        return new SQLException(
                ScriptStatements.formatRefusal(
                        SqlFailure.of(refused).message().strip() + "\nin this statement", statement),
                refused.getSQLState(),
                refused.getErrorCode(),
                refused);
    }

    private List<String> replaceStatements(int start, int end, List<String> replacement) {
        return Stream.of(
                        toSqlStrings(statements.subList(0, start)),
                        replacement,
                        toSqlStrings(statements.subList(end, statements.size())))
                .flatMap(List::stream)
                .toList();
    }

    private static List<String> toSqlStrings(List<SqlTemplate> statements) {
        return statements.stream().map(SqlTemplate::toString).toList();
    }

    private static String abbreviateStatements(List<SqlTemplate> statements) {
        return ScriptStatements.abbreviate(String.join("; ", toSqlStrings(statements)));
    }
}
