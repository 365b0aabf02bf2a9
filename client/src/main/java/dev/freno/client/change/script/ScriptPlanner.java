package dev.freno.client.change.script;

import dev.freno.client.change.checkpoint.JobsTable;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChildrenWithoutCopy;
import dev.freno.client.change.plan.Task;
import dev.freno.client.change.plan.UpdateMarker;
import dev.freno.client.change.script.Script.Job;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.SqlTokenizer;
import dev.freno.client.change.sql.Template;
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

    private final Sessions sessions;
    private final boolean childrenFirst;
    private final boolean isAdvice;
    private final List<Job> jobs = new ArrayList<>();
    private final CopiedTables copies = new CopiedTables();

    /** The tables from which the script's earlier jobs delete rows. */
    private final List<String> purgedTables = new ArrayList<>();

    private List<Template> statements = List.of();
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
    ScriptPlanner(Sessions sessions, boolean childrenFirst, boolean isAdvice) {
        this.isAdvice = isAdvice;
        this.childrenFirst = childrenFirst;
        this.sessions = sessions;
    }

    Script plan(Task input) throws SQLException {
        try {
            if (input instanceof Task.Statements given) {
                planStatements(given);
            } else {
                planOptions(input);
            }
        } catch (Refusal refusal) {
            throw refusal;
        } catch (IllegalArgumentException unreadable) {
            throw new Refusal(String.valueOf(unreadable.getMessage()), List.of());
        } finally {
            disconnect();
        }
        return new Script(List.copyOf(jobs), notices(), firstValues);
    }

    private List<String> notices() {
        List<String> notices = new ArrayList<>();
        if (statements.stream().anyMatch(Statements::isBegin)) {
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
            Sessions withSettings = settings.applyTo(sessions);
            connection = withSettings.open();
            connection.setAutoCommit(true);
            withSettings.begin(connection, Sessions.Purpose.SEARCH);
        }
        return Objects.requireNonNull(connection);
    }

    private void disconnect() throws SQLException {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }

    private void planOptions(Task input) throws SQLException {
        OptionsForm form = new OptionsForm(connection(), input);
        List<Template> plain = form.asStatements();
        statements = plain;
        Template last = plain.get(plain.size() - 1);
        if (form.hasMoreThanACondition()) {
            throw new Refusal("--where takes only a condition, without ORDER BY, LIMIT or a semicolon", texts(plain));
        }
        if (form.hasAlias()) {
            planJob(0, plain.size(), List.of());
            return;
        }
        ChangePlan plan = new StatementSplitter(connection(), childrenFirst).accept(input);
        jobs.add(new Job(input, List.of(), "", abbreviated(plain), warnings(plan, last)));
    }

    private void planStatements(Task.Statements input) throws SQLException {
        statements = Statements.read(SqlTokenizer.of(connection()), input.text());
        Statements.applyGuards(statements);
        if (statements.stream().noneMatch(Guards::changesRows)) {
            throw new Refusal("there is no DELETE, UPDATE or INSERT … SELECT to run", List.of());
        }
        if (statements.stream().anyMatch(statement -> !statement.chunks().isEmpty())) {
            planWithChunks(input);
            return;
        }
        if (input.table() != null) {
            throw new Refusal("--table is only for statements with " + Template.CHUNK, texts(statements));
        }
        List<Template> pending = new ArrayList<>();
        int next = 0;
        while (next < statements.size()) {
            Template statement = statements.get(next);
            int end = next + (isMove(next) ? 2 : 1);
            if (Guards.changesRows(statement)) {
                planJob(next, end, List.copyOf(pending));
                pending.clear();
            } else if (!Statements.isBegin(statement)) {
                pending.add(statement);
            }
            next = end;
        }
    }

    private boolean isMove(int first) {
        return first + 1 < statements.size()
                && StatementSplitter.isMove(
                        WithQueries.inline(statements.get(first)), WithQueries.inline(statements.get(first + 1)));
    }

    /** Plans one job: a single statement without {@code {chunk}}, or a move, which is a copy followed by a delete. */
    private void planJob(int start, int end, List<Template> newSettings) throws SQLException {
        apply(newSettings);
        Template first = WithQueries.inline(statements.get(start));
        Template last = WithQueries.inline(statements.get(end - 1));
        StatementSplitter splitter = new StatementSplitter(connection(), childrenFirst);
        Task task = null;
        List<String> warnings = List.of();
        try {
            requireVariables(start, end);
            List<Task> splits = end - start == 2 ? List.of(splitter.splitMove(first, last)) : splitter.splits(last);
            task = splits.get(0);
            StatementSplitter.Split split = splitter.firstAccepted(splits);
            task = split.task();
            requireCheckpoint(split.plan());
            warnings = new CostCheck(connection()).warnings(split.plan(), null);
        } catch (ChildrenWithoutCopy children) {
            // Accept the move if an earlier statement of the script deletes from the child table. The job checks for
            // child rows again when it starts.
            if (!purgedTables.contains(simpleName(children.table()))) {
                throw children;
            }
        } catch (Refusal refusal) {
            throw refusal;
        } catch (IllegalArgumentException refused) {
            List<String> alternative = splitter.alternative(last);
            throw new Refusal(
                    Statements.cause(withoutStatement(refused), statements.get(start)),
                    alternative.isEmpty() ? List.of() : replaced(start, end, alternative));
        } catch (SQLException refused) {
            throw statements.size() == 1 ? refused : located(refused, statements.get(start));
        }
        if (end - start == 1) {
            CopiedTables.Remedy remedy = copies.check(connection(), last);
            if (remedy != null) {
                throw new Refusal(
                        Statements.cause(remedy.cause(), statements.get(start)),
                        remedy.delete() == null ? List.of() : replaced(start, end, List.of(remedy.delete())));
            }
        }
        if (last.is(0, "DELETE")) {
            new Query(last, 0).targets().forEach(target -> purgedTables.add(simpleName(target.table())));
        }
        jobs.add(new Job(
                Objects.requireNonNull(task),
                newSettings,
                identityUpTo(end),
                abbreviated(statements.subList(start, end)),
                warnings));
    }

    /**
     * Plans all statements with {@code {chunk}} as one job, which runs all of the statements in each chunk's
     * transaction.
     */
    private void planWithChunks(Task.Statements input) throws SQLException {
        List<Template> changes = statements.stream().filter(Guards::changesRows).toList();
        List<String> plain =
                statements.stream().map(ScriptPlanner::withoutChunks).toList();
        // Pass SET LOCAL statements on to the job unchanged, as release 1.2.0 did, so that the job keeps its checkpoint
        // name.
        boolean isAsGiven = statements.stream()
                .allMatch(statement -> Guards.changesRows(statement)
                        || (statement.isPostgres() && statement.is(0, "SET") && statement.is(1, "LOCAL")));
        int first = statements.indexOf(changes.get(0));
        int end = statements.indexOf(changes.get(changes.size() - 1)) + 1;
        if (!isAsGiven && end - first > changes.size()) {
            throw new Refusal("statements with {chunk} run in one transaction, with nothing between them", plain);
        }
        List<Template> newSettings = isAsGiven
                ? List.of()
                : statements.subList(0, first).stream()
                        .filter(statement -> !Statements.isBegin(statement))
                        .toList();
        apply(newSettings);
        boolean hasByteOrderMark = input.text().get(0).startsWith("\uFEFF");
        Task task = isAsGiven && !hasByteOrderMark
                ? input
                : new Task.Statements(input.table(), texts(isAsGiven ? statements : changes));
        requireVariables(first, end);
        try {
            ChangePlan plan = new StatementSplitter(connection(), childrenFirst).accept(task);
            Template last = changes.get(0).of(plain.get(end - 1));
            String identity = isAsGiven ? "" : identityUpTo(statements.size()) + " " + input.table();
            jobs.add(new Job(task, newSettings, identity, abbreviated(changes), warnings(plan, last)));
        } catch (IllegalArgumentException refused) {
            throw new Refusal(withoutStatement(refused), plain);
        } catch (SQLException refused) {
            // 42702 means that the key column is ambiguous, because {chunk} has no table alias.
            if (!"42702".equals(refused.getSQLState())) {
                throw refused;
            }
            throw new Refusal(SqlFailure.of(refused).message(), plain);
        }
    }

    private static String withoutChunks(Template statement) {
        Template sql = statement;
        List<Integer> chunks = statement.chunks();
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (int i = chunks.size() - 1; i >= 0; i--) {
            int at = chunks.get(i);
            sql = sql.of(sql.is(at - 1, "AND") ? sql.replace(at - 1, at + 1, "") : sql.replace(at, at + 1, "true"));
        }
        return sql.toString();
    }

    /** Returns the warnings for a job given as options or with {@code {chunk}}, whose SQL freno does not rewrite. */
    private List<String> warnings(ChangePlan plan, Template plain) throws SQLException {
        List<String> warnings = new ArrayList<>(new CostCheck(connection()).warnings(plan, plain));
        if (Guards.hasBatchOfLoop(plain)) {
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
        // Such an UPDATE can still run without a checkpoint, if the updated rows turn out to no longer match its
        // condition.
        boolean mayBeAccepted = !UpdateMarker.condition(plan).isEmpty();
        if (plan.isDelete() || plan.isIdempotent() || !(isAdvice || (!jobs.isEmpty() && !mayBeAccepted))) {
            return;
        }
        String obstacle = JobsTable.obstacle(
                connection(), Dialect.of(connection()), plan.key().table());
        if (!obstacle.isEmpty()) {
            throw new Refusal("this job needs a checkpoint, but " + obstacle, List.of());
        }
    }

    /**
     * Returns a hash of the script's statements before the index {@code end}, which must not decrease between calls.
     * The hashes are chained, so that a long script is not hashed again for each job.
     */
    private String identityUpTo(int end) {
        for (; hashedStatements < end; hashedStatements++) {
            String text = identity + "\n" + statements.get(hashedStatements);
            identity = UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8))
                    .toString();
        }
        return identity;
    }

    private void apply(List<Template> newSettings) throws SQLException {
        if (!newSettings.isEmpty()) {
            SessionSettings.Evaluated evaluated = settings.evaluate(sessions, newSettings, null);
            settings = evaluated.settings();
            firstValues = jobs.isEmpty() ? evaluated.values() : firstValues;
            disconnect();
        }
    }

    private void requireVariables(int start, int end) throws SQLException {
        String earlier = statements.subList(0, start).stream()
                .flatMap(statement -> SessionSettings.variablesOf(statement).stream())
                .collect(Collectors.joining(" "));
        for (Template statement : statements.subList(start, end)) {
            UserVariables.requireSet(connection(), statement, earlier);
        }
    }

    private String simpleName(String table) {
        List<String> name = statements.get(0).of(table).name(0);
        return name.isEmpty() ? "" : name.get(name.size() - 1).toLowerCase(Locale.ROOT);
    }

    /** Removes the rewritten statement, and any unvalidated advice after it, from the end of an error message. */
    private static String withoutStatement(IllegalArgumentException refused) {
        return String.valueOf(refused.getMessage())
                .replaceFirst("(?s): (?i:DELETE|UPDATE|INSERT|REPLACE|WITH|MERGE) .*\\{chunk}.*", "");
    }

    private static SQLException located(SQLException refused, Template statement) {
        return new SQLException(
                Statements.cause(SqlFailure.of(refused).message().strip() + "\nin this statement", statement),
                refused.getSQLState(),
                refused.getErrorCode(),
                refused);
    }

    private List<String> replaced(int start, int end, List<String> replacement) {
        return Stream.of(
                        texts(statements.subList(0, start)),
                        replacement,
                        texts(statements.subList(end, statements.size())))
                .flatMap(List::stream)
                .toList();
    }

    private static List<String> texts(List<Template> statements) {
        return statements.stream().map(Template::toString).toList();
    }

    private static String abbreviated(List<Template> statements) {
        return Statements.abbreviated(String.join("; ", texts(statements)));
    }
}
