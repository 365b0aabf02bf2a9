package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.checkpoint.JobsTable;
import dev.freno.change.cost.ChunkCostProbe;
import dev.freno.change.guard.GuardedPlan;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.RepeatSafety;
import dev.freno.change.plan.check.UncopiedChildRowsException;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.plan.effects.WriteFinder;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.script.Script.Job;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.ClockReading;
import dev.freno.change.syntax.NormalizedSql;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.CliOptionsToSql;
import dev.freno.change.task.JobFlags;
import dev.freno.change.task.ParsedJob;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the input of {@code freno change} into jobs. If the input is refused, the suggested replacement SQL is not
 * yet validated. An instance is used once, by one thread.
 */
final class ScriptPlanner {
    private final PlanningSession session;
    private final JobFlags flags;
    private final boolean isAdvice;
    private final Script.Listener listener;
    private final List<Job> jobs = new ArrayList<>();
    private final CopyBeforeDeleteCheck copies = new CopyBeforeDeleteCheck();
    private final ClockCheck clocks = new ClockCheck();

    /** The tables from which the script's earlier jobs delete rows. */
    private final Set<String> purgedTables = new HashSet<>();

    /** The settings and the side statements since the previous job. */
    private final List<SqlTemplate> pendingSettings = new ArrayList<>();

    private final List<SideStatement> pendingSideStatements = new ArrayList<>();

    private ScriptText script = new ScriptText(List.of(), List.of(), false);
    private List<SqlTemplate> statements = List.of();
    private List<StatementKind> kinds = List.of();
    private final List<String> firstValues = new ArrayList<>();
    private @Nullable FixedTime time;
    private int appliedSettings;
    private int currentStatement = -1;
    private final ScriptHashes hashes = new ScriptHashes();

    /**
     * Creates a planner for one input of {@code freno change}.
     *
     * @param isAdvice whether the input is SQL that freno is about to suggest, which must be certain to be accepted
     */
    ScriptPlanner(JobConnectionFactory sessions, JobFlags flags, boolean isAdvice, Script.Listener listener) {
        this.session = new PlanningSession(sessions);
        this.flags = flags;
        this.isAdvice = isAdvice;
        this.listener = listener;
    }

    Script plan(ChangeTask input) throws SQLException {
        try (session) {
            if (input instanceof ChangeTask.Statements given) {
                useScript(ScriptText.parse(SqlTokenizer.of(connection()), given.text()));
                planStatements(given);
            } else {
                planJobFromCliOptions(input);
            }
        }
        return new Script(
                List.copyOf(jobs),
                List.copyOf(pendingSideStatements),
                noticesForUser(),
                List.copyOf(firstValues),
                time == null ? null : time.micros());
    }

    /** Checks a script that freno is about to suggest. */
    void plan(ScriptText suggested) throws SQLException {
        try (session) {
            useScript(suggested);
            planStatements(new ChangeTask.Statements(null, suggested.texts()));
        }
    }

    /** Returns the statements of the input; none if the input could not be split into statements. */
    ScriptText script() {
        return script;
    }

    /** Returns the index of the single statement whose job is being planned; -1 at any other time. */
    int currentStatement() {
        return currentStatement;
    }

    private void useScript(ScriptText text) {
        script = text;
        statements = text.statements();
        kinds = statements.stream().map(StatementKind::of).toList();
    }

    private List<String> noticesForUser() {
        return kinds.contains(StatementKind.BEGIN)
                ? List.of("The script has a transaction, but each chunk is committed by itself.")
                : List.of();
    }

    private void readClockIfUsed() throws SQLException {
        if (statements.stream()
                .anyMatch(statement -> !ClockReading.findIn(statement).isEmpty())) {
            time = FixedTime.read(connection(), statements.get(0).isPostgres());
        }
    }

    private Connection connection() throws SQLException {
        return session.connection();
    }

    private void planJobFromCliOptions(ChangeTask input) throws SQLException {
        CliOptionsToSql form = new CliOptionsToSql(connection(), input);
        List<SqlTemplate> plain = form.asStatements();
        useScript(ScriptText.of(plain, false));
        SqlTemplate last = plain.get(plain.size() - 1);
        if (form.whereHasTrailingClauses()) {
            throw new RefusedException(
                    Reason.MALFORMED_INPUT,
                    "--where takes only a condition, without ORDER BY, LIMIT or a semicolon",
                    script.texts());
        }
        new ScriptCheck(script, kinds, session).checkSyntax();
        readClockIfUsed();
        if (form.hasAlias()) {
            planJob(0, plain.size());
            return;
        }
        ChangePlan plan = planParsedJob(form.toJob());
        addJob(
                plan.job(),
                plan,
                selectIdentity("", ScriptHashes.ofOptions(plan.job())),
                statements,
                warnings(plan, last));
    }

    private ChangePlan planParsedJob(ParsedJob job) throws SQLException {
        return JobPlanner.plan(connection(), Dialect.of(connection()), job, flags);
    }

    private void planStatements(ChangeTask.Statements input) throws SQLException {
        new ScriptCheck(script, kinds, session).check();
        if (!kinds.contains(StatementKind.CHANGE)) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_STATEMENT, "there is no DELETE, UPDATE or INSERT … SELECT to run", List.of());
        }
        readClockIfUsed();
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
        int next = 0;
        while (next < statements.size()) {
            listener.onStatement(next + 1, statements.size());
            int end = next + (isStartOfInsertDeletePair(next) ? 2 : 1);
            if (kinds.get(next) == StatementKind.CHANGE) {
                planJob(next, end);
            } else {
                planOtherStatement(next);
            }
            next = end;
        }
    }

    /** Adds a setting or a side statement to those that precede the next job. */
    private void planOtherStatement(int index) throws SQLException {
        StatementKind kind = kinds.get(index);
        SqlTemplate statement = statements.get(index);
        if (kind == StatementKind.SETTING || kind == StatementKind.COMMIT) {
            requireVariablesKeepTheirValues(index, index + 1);
            pendingSettings.add(statement);
        } else if (kind.isSideStatement()) {
            applyPendingSettings();
            if (kind == StatementKind.QUERY) {
                checkQuery(index);
            }
            pendingSideStatements.add(new SideStatement(
                    statement, kind == StatementKind.QUERY, script.quote(index), List.copyOf(pendingSettings)));
        }
    }

    private void checkQuery(int index) throws SQLException {
        try {
            session.requireFitsSettings(script.written().get(index));
            SideStatement.requireOnlyReads(connection(), statements.get(index));
        } catch (RefusedException refused) {
            throw new RefusedException(refused.reason(), script.formatRefusal(refused.explanation(), index));
        }
        ServerCheck.requireValid(connection(), script, index);
    }

    private void addJob(
            ParsedJob task,
            @Nullable ChangePlan plan,
            String jobIdentity,
            List<SqlTemplate> changes,
            List<String> warnings)
            throws SQLException {
        boolean needsFixedTime = FixedTime.isNeededBy(task) && !needsTimeOfChunk(task, plan, changes);
        boolean runsAsChecked =
                !isAdvice && jobs.isEmpty() && !needsFixedTime && !SessionSettings.assignsVariables(pendingSettings);
        jobs.add(new Job(
                task,
                plan != null && runsAsChecked ? GuardedPlan.of(connection(), plan, flags) : null,
                needsFixedTime,
                List.copyOf(pendingSettings),
                List.copyOf(pendingSideStatements),
                jobIdentity,
                abbreviateStatements(changes),
                warnings));
        pendingSettings.clear();
        pendingSideStatements.clear();
        appliedSettings = 0;
        currentStatement = -1;
    }

    /**
     * Whether the command's only job relies on its conditions and its values having the same time within a chunk, because a
     * later statement with {@code {chunk}} tests the stored time.
     *
     * <p>Without a checkpoint, {@code SET expires = now() WHERE expires > now()} would need that time, too, to show which
     * rows are done, unless another term such as {@code revoked IS NULL} does. With the time of each chunk, a job skips the
     * rows that expire while it runs, so such a job is refused.
     */
    private boolean needsTimeOfChunk(ParsedJob task, @Nullable ChangePlan plan, List<SqlTemplate> changes)
            throws SQLException {
        if (plan == null || hasOtherJobs(changes.size())) {
            return false;
        }
        RepeatSafety safety = plan.repeatSafety();
        boolean hasSeveralStatements = task.changes().size() > 1;
        StoredTimes stored = hasSeveralStatements || !safety.guardCondition().isEmpty()
                ? StoredTimes.findIfTestedWithin(
                        connection(), task.changes(), plan.effects().writes())
                : null;
        if (stored == null) {
            return false;
        }
        boolean canRowsExpire = stored.canRowsExpire(connection(), task.changes());
        if (hasSeveralStatements && canRowsExpire) {
            throw new RefusedException(
                    Reason.UNKNOWN_EFFECTS,
                    "a statement tests the time that an earlier one stores, so the conditions need the time of each"
                            + " chunk. A condition such as expires > now() would then skip the rows that expire while the job"
                            + " runs. Write one fixed time in place of now() wherever your statements compare or assign that"
                            + " condition's column, and keep now() for all other columns");
        }
        if (hasSeveralStatements) {
            return true;
        }
        String obstacle = JobsTable.findAccessProblem(
                connection(), Dialect.of(connection()), plan.key().table());
        if (!obstacle.isEmpty()
                && canRowsExpire
                && readsClockInEachTerm(task.changes().get(0).of(safety.guardCondition()))) {
            throw new RefusedException(
                    Reason.NEEDS_CHECKPOINT,
                    "this job needs a checkpoint, so that it also changes the rows whose time passes while it runs. But "
                            + obstacle,
                    List.of());
        }
        return false;
    }

    /** Each term of a {@link RepeatSafety#guardCondition} is in parentheses. */
    private static boolean readsClockInEachTerm(SqlTemplate guard) {
        List<ClockReading> readings = ClockReading.findIn(guard);
        return IntStream.range(0, guard.tokens.size())
                .filter(i -> guard.tokenEquals(i, "(") && guard.tokens.get(i).group() < 0)
                .mapToObj(open -> new Span(guard, open, guard.findClosingParenthesis(open)))
                .allMatch(term -> readings.stream().anyMatch(reading -> term.contains(reading.span())));
    }

    private boolean hasOtherJobs(int statementsOfJob) {
        return Collections.frequency(kinds, StatementKind.CHANGE) > statementsOfJob;
    }

    private boolean isStartOfInsertDeletePair(int first) {
        return first + 1 < statements.size()
                && kinds.get(first) == StatementKind.CHANGE
                && kinds.get(first + 1) == StatementKind.CHANGE
                && CopyAndDelete.of(statements.get(first), statements.get(first + 1)) != null;
    }

    /** Plans one job: a single statement without {@code {chunk}}, or a move, which is a copy followed by a delete. */
    private void planJob(int start, int end) throws SQLException {
        applyPendingSettings();
        checkTextAsWritten(start, end);
        if (isAdvice && (jobs.isEmpty() || !pendingSettings.isEmpty())) {
            LoopAdvice.requireSimpleStatements(connection(), statements, start);
        }
        // A copy within one table is refused whatever follows it, so the advice can replace that statement alone.
        currentStatement = end - start == 1
                        || HelperTable.copiesWithinOneTable(
                                statements.get(start).tree())
                ? start
                : -1;
        CopyAndDelete pair = end - start == 2
                ? CopyAndDelete.of(statements.get(start), statements.get(start + 1))
                : CopyAndDelete.ofPartsOf(statements.get(start));
        SqlTemplate last = pair != null ? pair.delete() : CteInliner.inline(statements.get(start));
        ChunkedStatementRewriter splitter =
                new ChunkedStatementRewriter(connection(), statements.subList(start, end), flags);
        ParsedJob task = null;
        ChangePlan plan = null;
        List<String> warnings = List.of();
        try {

            for (SqlTemplate statement : statements.subList(start, end)) {
                CteInliner.requireSameResultWhenInlined(Catalog.of(connection(), Dialect.of(connection())), statement);
            }
            List<ParsedJob> splits =
                    pair != null ? List.of(splitter.createJob(pair)) : splitter.findChunkingCandidates(last);
            task = splits.get(0);
            ChunkedStatementRewriter.PlannedTask split = splitter.planFirstUsableCandidate(last, splits);
            plan = split.plan();
            task = plan.job();
            warnings = split.warnings();

        } catch (UncopiedChildRowsException children) {
            // Moving these parent rows would delete child rows by a cascade, without a copy. Accept the move anyway if
            // an earlier statement of the script deletes from the child table. The job checks again when it starts.
            if (!purgedTables.contains(unqualifiedName(children.childTable()))) {
                throw hasSettingOrChangeBefore(start) ? children.afterOtherStatements() : children;
            }
        } catch (RefusedException refused) {
            List<String> alternative = refused.reason() == Reason.NEEDS_ALL_ROWS
                    ? suggestAddingUp(pair, last)
                    : splitter.suggestAlternative(last);
            throw new RefusedException(
                    refused.reason(),
                    script.formatRefusal(refused.explanation(), start),
                    alternative.isEmpty() ? List.of() : script.replace(start, end, alternative));
        } catch (SQLException refused) {
            throw ServerCheck.addStatement(refused, script, start);
        }
        if (plan != null) {
            requireCheckpoint(plan);
        }
        if (end - start == 1) {
            CopyBeforeDeleteCheck.UnsafeDelete remedy = copies.checkStatement(connection(), last);
            if (remedy != null) {
                throw new RefusedException(
                        Reason.LOSES_DATA,
                        script.formatRefusal(remedy.cause(), start),
                        remedy.delete() == null ? List.of() : script.replace(start, end, List.of(remedy.delete())));
            }
        }
        if (hasOtherJobs(end - start)) {
            String cause = clocks.checkJob(
                    connection(),
                    pendingSettings,
                    statements.subList(start, end),
                    findWritesThatFireTriggers(plan, last),
                    () -> findWordsOfOtherJobs(start, end));
            if (!cause.isEmpty()) {
                throw new RefusedException(Reason.UNKNOWN_EFFECTS, script.formatRefusal(cause, start));
            }
        }
        if (last.tree() instanceof SqlStatement.Delete delete) {
            delete.targets()
                    .forEach(target ->
                            purgedTables.add(unqualifiedName(target.name().text())));
        }
        hashes.advanceTo(script, end);
        String identity = selectIdentity(hashes.asTyped(), hashes.normalized());
        addJob(Objects.requireNonNull(task), plan, identity, statements.subList(start, end), warnings);
    }

    /** A move of parent rows has no plan until an earlier job has moved their children. */
    private List<Write> findWritesThatFireTriggers(@Nullable ChangePlan plan, SqlTemplate last) throws SQLException {
        if (flags.allowsTriggers()) {
            return List.of();
        }
        if (plan != null) {
            boolean firesTriggers = !plan.effects().triggers().isEmpty();
            return firesTriggers ? plan.effects().writes() : List.of();
        }
        Catalog catalog = Catalog.of(connection(), Dialect.of(connection()));
        List<Write> writes = new ArrayList<>();
        for (TableSource.Table table : last.tree().changedTables()) {
            TableId id = catalog.resolve(table.name().text());
            writes.addAll(id == null ? List.of() : WriteFinder.findWritesOfDelete(catalog, last.syntax, id));
        }
        return writes;
    }

    private Set<String> findWordsOfOtherJobs(int start, int end) {
        Set<String> words = new HashSet<>();
        for (int i = 0; i < statements.size(); i++) {
            if (kinds.get(i) == StatementKind.CHANGE && (i < start || i >= end)) {
                words.addAll(new SqlCode(statements.get(i)).words());
            }
        }
        return words;
    }

    /** Only for rows that are deleted afterwards: a second run of a mere copy would add them again, instead of failing. */
    private List<String> suggestAddingUp(@Nullable CopyAndDelete pair, SqlTemplate last) throws SQLException {
        if (pair != null) {
            String upsert = SumUpAdvice.addUpsert(connection(), pair.copy());
            return upsert == null ? List.of() : List.of(upsert, last.toString());
        }
        boolean deletes = !last.tree().descendants(SqlStatement.Delete.class).isEmpty();
        String upsert = deletes ? SumUpAdvice.addUpsert(connection(), last) : null;
        return upsert == null ? CteInliner.rewriteAsInsertAndDelete(last) : List.of(upsert);
    }

    private boolean hasSettingOrChangeBefore(int index) {
        return kinds.subList(0, index).stream()
                .anyMatch(kind -> kind == StatementKind.SETTING || kind == StatementKind.CHANGE);
    }

    private void checkTextAsWritten(int start, int end) throws SQLException {
        for (int i = start; i < end; i++) {
            try {
                if (kinds.get(i) == StatementKind.CHANGE) {
                    session.requireFitsSettings(script.written().get(i));
                    ServerCheck.requireValid(connection(), script, i);
                    requireVariablesKeepTheirValues(i, i);
                }
            } catch (RefusedException refused) {
                throw new RefusedException(refused.reason(), script.formatRefusal(refused.explanation(), i));
            }
        }
    }

    private void requireVariablesKeepTheirValues(int index, int firstReader) throws SQLException {
        SqlTemplate statement = statements.get(index);
        if (!statement.isPostgres()
                && (kinds.get(index) == StatementKind.CHANGE
                        || statement.toString().contains("("))) {
            UserVariables.requireNoHiddenAssignment(
                    connection(), statement, statements.subList(firstReader, statements.size()));
        }
    }

    /**
     * Plans all statements with {@code {chunk}} as one job, which runs all of the statements in each chunk's
     * transaction.
     */
    private void planChunkPlaceholderJob(ChangeTask.Statements input) throws SQLException {
        List<SqlTemplate> changes = IntStream.range(0, kinds.size())
                .filter(i -> kinds.get(i) == StatementKind.CHANGE)
                .mapToObj(statements::get)
                .toList();
        List<String> plain =
                statements.stream().map(ScriptPlanner::withoutChunkPlaceholders).toList();
        // Pass SET LOCAL statements on to the job unchanged, as release 1.2.0 did, so that the job keeps its checkpoint
        // name.
        boolean isAsGiven = statements.stream()
                .allMatch(statement -> changes.contains(statement)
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
        for (int i = 0; i < first && !isAsGiven; i++) {
            planOtherStatement(i);
        }
        applyPendingSettings();
        boolean hasByteOrderMark = input.text().get(0).startsWith("\uFEFF");
        boolean keepsText = isAsGiven && !hasByteOrderMark;
        List<SqlTemplate> executed = keepsText ? script.written() : isAsGiven ? statements : changes;
        ChangeTask.Statements task =
                keepsText ? input : new ChangeTask.Statements(input.table(), toSqlStrings(executed));
        checkTextAsWritten(first, end);
        ChangePlan plan;
        try {
            plan = planParsedJob(ParsedJob.ofStatementsWithChunk(task, executed));
        } catch (RefusedException refused) {
            if (refused instanceof UncopiedChildRowsException children && hasSettingOrChangeBefore(first)) {
                throw children.afterOtherStatements();
            }
            throw new RefusedException(refused.reason(), refused.explanation(), plain);
        } catch (SQLException refused) {
            // 42702 means that the key column is ambiguous, because {chunk} has no table alias.
            if (!"42702".equals(refused.getSQLState())) {
                throw refused;
            }
            throw new RefusedException(
                    Reason.MALFORMED_INPUT, SqlFailure.of(refused).message(), plain);
        }
        SqlTemplate last = changes.get(0).of(plain.get(end - 1));
        hashes.advanceTo(script, statements.size());
        String identity = selectIdentity(
                isAsGiven ? "" : hashes.asTyped() + " " + input.table(),
                hashes.normalized() + " " + NormalizedSql.ofTable(last.syntax, String.valueOf(input.table())));
        addJob(plan.job(), plan, identity, changes, warnings(plan, last));
        for (int i = end; i < statements.size(); i++) {
            planOtherStatement(i);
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
        if (BatchLimit.findIn(plain) != null) {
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

    private String selectIdentity(String asTyped, String normalized) throws SQLException {
        return isAdvice || asTyped.equals(normalized) || listener.keepsIdentityAsTyped(connection(), asTyped)
                ? asTyped
                : normalized;
    }

    private void applyPendingSettings() throws SQLException {
        List<SqlTemplate> settings = List.copyOf(pendingSettings.subList(appliedSettings, pendingSettings.size()));
        List<String> values = session.applySettings(time == null ? settings : time.writeIntoSettings(settings));
        appliedSettings = pendingSettings.size();
        if (jobs.isEmpty()) {
            firstValues.addAll(values);
        }
    }

    private String unqualifiedName(String table) {
        List<String> name = statements.get(0).of(table).qualifiedNameAt(0);
        return name.isEmpty() ? "" : name.get(name.size() - 1).toLowerCase(Locale.ROOT);
    }

    private static List<String> toSqlStrings(List<SqlTemplate> statements) {
        return statements.stream().map(SqlTemplate::toString).toList();
    }

    private static String abbreviateStatements(List<SqlTemplate> statements) {
        return ScriptText.abbreviate(String.join("; ", toSqlStrings(statements)));
    }
}
