package dev.freno.change.plan.check;

import static dev.freno.change.plan.check.EmbeddedAssignment.nameAt;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.check.TriggerBody.Branches;
import dev.freno.change.plan.check.TriggerBody.Use;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.ExpressionEffects.IndirectRead;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Refuses a PostgreSQL trigger that can store a value in an early chunk which no later chunk corrects.
 *
 * <p>The check follows each value that depends on the chunks, and accepts only the uses that are known to be harmless. For
 * example, {@code SET n = (SELECT count(*) FROM posts …)} is right after the last chunk. In contrast,
 * {@code SET flag = true WHERE EXISTS (SELECT FROM posts …)} sees the posts that later chunks delete, and the flag stays.
 * A body in which a value could travel unnoticed, as through {@code GET DIAGNOSTICS}, is refused as a whole.
 * {@link TriggerRelayCheck} makes sure that no value travels through a table.
 */
final class OverwritingTriggerCheck {
    /** What it means if a condition holds. */
    private enum Test {
        ROWS_EXIST,
        NO_ROW_EXISTS,
        OTHER;

        Test negate() {
            return switch (this) {
                case ROWS_EXIST -> NO_ROW_EXISTS;
                case NO_ROW_EXISTS -> ROWS_EXIST;
                case OTHER -> OTHER;
            };
        }
    }

    private static final Pattern DIFFERS_FROM_QUERIED_COLUMN =
            Pattern.compile("(IS DISTINCT FROM|< ?>|! ?=) \\( SELECT (\\w+ \\. )?(?<column>\\w+) FROM ");

    /** The built-in functions that keep their argument for a later statement. */
    private static final Set<String> STORING_FUNCTIONS = Set.of("set_config", "setval");

    private static final Set<String> WORDS_THAT_RANK_ROWS = Set.of("LIMIT", "OFFSET", "FETCH", "OVER");

    private final Catalog catalog;
    private final JobEffects effects;
    private final SqlTokenizer syntax;
    private final AddingTriggerCheck queries;
    private final Routine trigger;
    private final ExpressionEffects code;
    private final Set<String> writingRoutines = new HashSet<>(STORING_FUNCTIONS);
    private final Set<String> aggregates = new HashSet<>();
    private final boolean writes;

    /** @param dynamicWriters the result of the {@link DynamicTriggerCheck} */
    OverwritingTriggerCheck(
            Catalog catalog,
            JobEffects effects,
            SqlTokenizer syntax,
            AddingTriggerCheck queries,
            Routine trigger,
            Set<String> dynamicWriters)
            throws SQLException {
        this.catalog = catalog;
        this.effects = effects;
        this.syntax = syntax;
        this.queries = queries;
        this.trigger = trigger;
        this.code = ExpressionEffects.ofRoutine(catalog, syntax, trigger);
        this.writes = !dynamicWriters.isEmpty() || !code.writingRoutines().isEmpty();
        writingRoutines.addAll(dynamicWriters);
        for (Routine routine : code.calledRoutines()) {
            SqlCode body = SqlCode.ofBody(syntax, routine.source());
            if (body != null && writes) {
                aggregates.addAll(queries.findAggregates(body));
                if (routine.kind() == Routine.Kind.FUNCTION
                        && !ExpressionEffects.ofRoutine(catalog, syntax, routine)
                                .writingRoutines()
                                .isEmpty()) {
                    writingRoutines.add(Names.normalize(routine.name()));
                }
            }
        }
    }

    void check() throws SQLException {
        if (!writes) {
            return;
        }
        if (trigger.firing().isBefore() && code.reads().stream().anyMatch(effects::statementChanges)) {
            throw refusal("runs before each statement, and reads rows that earlier chunks have changed");
        }
        for (Routine routine : code.calledRoutines()) {
            SqlCode source = SqlCode.ofBody(syntax, routine.source());
            if (source == null) {
                continue;
            }
            TriggerBody body = new TriggerBody(source, writingRoutines);
            boolean isWriter = routine.equals(trigger) || writingRoutines.contains(Names.normalize(routine.name()));
            String untraceable = isWriter && queries.seesChunks(trigger, code) ? findUntraceableStep(source, body) : "";
            if (!untraceable.isEmpty()) {
                throw refusal("runs once for each statement or reads rows that the job changes, and has " + untraceable
                        + ", which freno cannot analyse");
            }
            for (IndirectRead read : code.reads()) {
                if (effects.statementChanges(read) && !isCorrectedByLastChunk(source, body, read.table())) {
                    throw refusal(
                            "writes depending on rows of " + read.table().displayName() + " that later chunks change");
                }
            }
            if (findUsesOfChangedRows(body).stream()
                    .filter(body::affectsWrite)
                    .anyMatch(use -> queries.findTransitionQueries(use.query().sql(), trigger)
                            .pairsDifferentRows())) {
                throw refusal("joins its transition tables without comparing each column of the job's key directly");
            }
            if (trigger.firing().isPerStatement()
                    && (buildsOnOwnResult(source, body) || usesTotalOfChunk(body) || !usesChangedRowsOneByOne(body))) {
                throw refusal("runs once for each statement, and what it writes depends on the number or size of"
                        + " the statements");
            }
        }
    }

    private String findUntraceableStep(SqlCode source, TriggerBody body) {
        return EmbeddedStatement.needsMissingTree(source.sql(), trigger.firing().transitionTables())
                ? "an upsert or a query of a transition table in an unusual syntax"
                : body.findUntraceableStep();
    }

    private RefusedException refusal(String cause) {
        return new RefusedException(
                Reason.NEEDS_ALL_ROWS,
                "the trigger " + trigger.name() + " " + cause
                        + ". In chunks, it may leave other values than with the plain statement");
    }

    private boolean isCorrectedByLastChunk(SqlCode source, TriggerBody body, TableId table) throws SQLException {
        Set<String> readers = findReadingFunctions(table);
        List<TableId> views = findReadingViews(table);
        Predicate<Use> readsTable = use -> queriesChangedRows(use, table)
                || views.stream().anyMatch(view -> queries.queriesOtherRows(use.sql(), use.token(), view))
                || (readers.contains(nameAt(use.sql(), use.token())) && use.isCall());
        List<SqlCode.Change> changes = source.changes();
        for (Use use : body.follow(readsTable)) {
            boolean isHarmless = body.isInCondition(use)
                    ? isHarmlessCondition(use, body.findBranches(use), table) || isComparedWithAssignedColumn(use, body)
                    : !body.isInWrite(use) || isRebuilt(use, changes) || isHarmlessOperand(use, table);
            if (!isHarmless || body.passesOn(use)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the lower-case names of the called functions that read what the job changes in a table. */
    private Set<String> findReadingFunctions(TableId table) throws SQLException {
        Set<String> names = new HashSet<>();
        for (Routine routine : code.calledRoutines()) {
            if (routine.source() != null
                    && routine.kind() != Routine.Kind.OTHER_TRIGGER
                    && ExpressionEffects.ofRoutine(catalog, syntax, routine).reads().stream()
                            .anyMatch(read -> read.table().equals(table) && effects.statementChanges(read))) {
                names.add(Names.normalize(routine.name()));
            }
        }
        return names;
    }

    private List<TableId> findReadingViews(TableId table) throws SQLException {
        List<TableId> views = new ArrayList<>();
        for (TableId view : code.viewDefinitions().keySet()) {
            if (ExpressionEffects.behind(catalog, syntax, view).mayRead(table)) {
                views.add(view);
            }
        }
        return views;
    }

    private boolean queriesChangedRows(Use use, TableId table) {
        SqlTemplate sql = use.sql();
        int query = sql.enclosingQueryStart(use.token());
        boolean isDeleted = sql.tokenEquals(query, "DELETE") && use.token() < sql.findKeyword(query, "USING", "WHERE");
        if (isDeleted || sql.tokenEquals(use.token() + 1, "=") || !queries.queriesOtherRows(sql, use.token(), table)) {
            return false;
        }
        SqlCode text = findQueryAround(use);
        boolean readsAllColumns = text.selectsAllColumns() || text.words().contains("natural");
        return effects.statementChanges(new IndirectRead(table, readsAllColumns ? null : text.words()));
    }

    private static SqlCode findQueryAround(Use use) {
        int start = Math.max(0, use.sql().enclosingQueryStart(use.token()));
        return new SqlCode(use.sql().of(use.sql().textOfTokenRange(start, findEndOfQuery(use, start))));
    }

    /** Returns the lower-case words from a place to the end of the query around it. */
    private static Set<String> findWordsAfter(Use use) {
        int start = Math.max(0, use.sql().enclosingQueryStart(use.token()));
        return IntStream.range(use.token(), findEndOfQuery(use, start))
                .mapToObj(i -> nameAt(use.sql(), i))
                .collect(Collectors.toSet());
    }

    private static int findEndOfQuery(Use use, int start) {
        int open = use.sql().tokens.get(start).group();
        return open < 0 ? use.sql().tokens.size() : use.sql().findClosingParenthesis(open);
    }

    /** If both branches write the same columns, the last chunk decides. */
    private boolean isHarmlessCondition(Use use, Branches branches, TableId table) {
        if (use.isInQueryOfLoop()) {
            return branches.ifTrue().isEmpty() || yieldsSameRows(use, table);
        }
        Test test = findTest(use);
        return branches.ifTrue().equals(branches.ifFalse())
                || isComparedWithStoredValue(use)
                || ((branches.ifTrue().isEmpty() || staysTrue(test, table))
                        && (branches.ifFalse().isEmpty() || staysTrue(test.negate(), table)));
    }

    /** Whether the body both deletes from and inserts into each table that a statement writes. */
    private static boolean isRebuilt(Use use, List<SqlCode.Change> changes) {
        List<SqlCode.Change> written = new SqlCode(use.sql()).changes();
        return !written.isEmpty()
                && written.stream()
                        .allMatch(write -> changes.stream()
                                .filter(change -> change.table().equals(write.table()))
                                .map(SqlCode.Change::event)
                                .toList()
                                .containsAll(List.of(TriggerEvent.DELETE, TriggerEvent.INSERT)));
    }

    private boolean isHarmlessOperand(Use use, TableId table) {
        EmbeddedAssignment assignment = use.findAssignment();
        if (assignment != null) {
            boolean overwrites = !assignment.readsOldValue() && !assignment.isConditionalOnOldValue();
            return overwrites || staysTrue(findTest(use), table) || isJsonMerge(assignment);
        }
        if (isKeptByUpsert(use)) {
            return false;
        }
        SqlTemplate sql = use.sql();
        if (use.token() > sql.findKeyword(0, "WHERE") || findTest(use) != Test.OTHER) {
            boolean isUpsertedValue = sql.findKeyword(0, "DO") < sql.tokens.size()
                    && use.token() < sql.findKeyword(0, "FROM", "WHERE")
                    && !sql.containsKeyword(Set.of("NOTHING"));
            return isUpsertedValue || staysTrue(findTest(use), table) || isComparedWithStoredValue(use);
        }
        return !sql.containsKeyword(Set.of("NOTHING")) && yieldsSameRows(use, table);
    }

    /** Whether an upsert inserts a value that the next chunk does not replace. */
    private static boolean isKeptByUpsert(Use use) {
        // A record can hold both a key and a count.
        return !use.sql().isQualifier(use.token())
                && EmbeddedStatement.findAll(use.sql()).stream()
                        .anyMatch(statement -> statement.keepsInsertedValue(use.token()));
    }

    /** Whether a query computes a value for each key, even for a key whose last row the job has removed. */
    private boolean yieldsSameRows(Use use, TableId table) {
        SqlTemplate sql = use.sql();
        if (use.origin() != null || use.isCall()) {
            return true;
        }
        int join = sql.tokenEquals(use.token() - 1, ".") ? use.token() - 3 : use.token() - 1;
        SqlCode query = findQueryAround(use);
        return sql.isKeyword(join - 1, Set.of("LEFT", "OUTER"))
                || (!Collections.disjoint(query.words(), aggregates)
                        && !query.sql().containsKeyword(Set.of("GROUP", "HAVING")))
                || !effects.statementChanges(new IndirectRead(table, findWordsAfter(use)));
    }

    /** Once a job that only deletes has removed the last matching row, no later chunk brings one back. */
    private boolean staysTrue(Test test, TableId table) {
        return test == Test.NO_ROW_EXISTS
                && effects.writes().stream()
                        .filter(write -> write.mayChange(table))
                        .filter(write ->
                                write.isDirect() || !write.cause().foreignKeys().isEmpty())
                        .allMatch(write -> write.event() == TriggerEvent.DELETE);
    }

    /** Finds {@code n IS DISTINCT FROM recount}, which only saves a write that would change nothing. */
    private static boolean isComparedWithStoredValue(Use use) {
        int first = use.origin() == null ? findOpeningOfQuery(use) : use.token();
        return textBefore(use.sql(), first).matches(".*[A-Za-z_\"] (IS DISTINCT FROM|< ?>|! ?=)");
    }

    /** Finds {@code IF recount <> (SELECT n FROM …)} in a body that assigns {@code n}. */
    private static boolean isComparedWithAssignedColumn(Use use, TriggerBody body) {
        SqlTemplate sql = use.sql();
        Matcher comparison = DIFFERS_FROM_QUERIED_COLUMN.matcher(
                String.join(" ", sql.normalizedTokens(use.token() + 1, sql.tokens.size())));
        return comparison.lookingAt()
                && body.findAssignedColumns().contains(nameAt(sql.of(comparison.group("column")), 0));
    }

    private static int findOpeningOfQuery(Use use) {
        int query = use.sql().enclosingQueryStart(use.token());
        return query < 0 ? -1 : use.sql().tokens.get(query).group();
    }

    private static String textBefore(SqlTemplate sql, int token) {
        return " " + String.join(" ", sql.normalizedTokens(0, Math.max(0, token)));
    }

    private static Test findTest(Use use) {
        SqlTemplate sql = use.sql();
        int first = use.origin() == null ? findOpeningOfQuery(use) : use.token();
        if (first < 0) {
            return Test.OTHER;
        }
        int last = use.origin() == null ? sql.findClosingParenthesis(first) : first;
        String after = String.join(" ", sql.normalizedTokens(last + 1, sql.tokens.size())) + " ";
        Test test = Test.OTHER;
        if (sql.isKeyword(first - 1, Set.of("EXISTS", "IN"))
                || sql.tokenEquals(first, "FOUND")
                || after.matches("(?s)((> ?|< ?> ?|! ?= ?)0|IS NOT NULL) .*")) {
            test = Test.ROWS_EXIST;
        } else if (after.matches("(?s)(= 0|IS NULL) .*")) {
            test = Test.NO_ROW_EXISTS;
        }
        for (int i = first; i >= 0; i = sql.tokens.get(i).group()) {
            int operator = sql.isKeyword(i - 1, Set.of("EXISTS", "IN")) ? i - 1 : i;
            test = sql.tokenEquals(operator - 1, "NOT") ? test.negate() : test;
        }
        return test;
    }

    /** Whether a statement trigger computes a column from its own earlier value, other than by adding an amount. */
    private boolean buildsOnOwnResult(SqlCode source, TriggerBody body) {
        Set<String> columns = body.findAssignedColumns();
        Set<String> tables =
                source.changes().stream().map(change -> change.table().name()).collect(Collectors.toSet());
        Predicate<Use> readsOwnResult = use -> {
            SqlTemplate sql = use.sql();
            int query = sql.enclosingQueryStart(use.token());
            if (sql.isKeyword(use.token(), Set.of("RETURNING"))) {
                return !Collections.disjoint(findWordsAfter(use), columns);
            }
            return tables.contains(nameAt(sql, use.token()))
                    && sql.tokenEquals(query, "SELECT")
                    && !sql.tokenEquals(use.token() + 1, ".")
                    && (findQueryAround(use).selectsAllColumns()
                            || !Collections.disjoint(findQueryAround(use).words(), columns));
        };
        boolean usesOwnResult = !columns.isEmpty()
                && body.follow(readsOwnResult).stream()
                        .anyMatch(use -> use.origin() != null ? body.affectsWrite(use) : use.findAssignment() != null);
        return usesOwnResult
                || source.sql().splitStatements().stream()
                        .flatMap(statement -> EmbeddedAssignment.findAll(statement).stream())
                        .anyMatch(OverwritingTriggerCheck::changesEachTime);
    }

    /** Finds {@code flag = NOT flag} and {@code array_append(runs, …)}. {@link AddingTriggerCheck} judges the increments. */
    private static boolean changesEachTime(EmbeddedAssignment assignment) {
        SqlCode value = assignment.value();
        if (value.words().contains("nextval") || assignment.keepsReplacedValue()) {
            return true;
        }
        boolean isIdempotent = value.sql().isKeyword(1, Set.of("GREATEST", "LEAST", "COALESCE"))
                || IntStream.of(assignment.column() + 3, assignment.column() + 5)
                        .anyMatch(i -> assignment.statement().isKeyword(i, Set.of("OR", "AND")))
                || assignment.onlyRemovesKeys()
                || isJsonMerge(assignment);
        return assignment.readsOldValue() && !assignment.accumulates() && !isIdempotent;
    }

    private static boolean isJsonMerge(EmbeddedAssignment assignment) {
        return assignment.value().sql().toString().matches("(?is).*(json|\\{).*");
    }

    /** Whether a write depends on an aggregate of a transition table, other than in a way that adds up over the chunks. */
    private boolean usesTotalOfChunk(TriggerBody body) {
        return body.follow(use -> isAggregateOfChunk(use) && !isRecount(use)).stream()
                .anyMatch(use -> body.affectsWrite(use) && !addsUp(use, body));
    }

    private boolean isAggregateOfChunk(Use use) {
        String name = nameAt(use.sql(), use.token());
        return aggregates.contains(name)
                && !name.equals("array_agg")
                && use.isCall()
                && !Collections.disjoint(findWordsAfter(use), trigger.firing().transitionTables());
    }

    /** Whether each row of a transition table has the same effect whichever other rows are in its chunk. */
    private boolean usesChangedRowsOneByOne(TriggerBody body) {
        List<Use> uses = findUsesOfChangedRows(body);
        return uses.stream()
                .filter(body::affectsWrite)
                .allMatch(use -> isUseOfSingleRows(use, body) && !body.followsDeleteWithout(use, uses));
    }

    private List<Use> findUsesOfChangedRows(TriggerBody body) {
        return body.follow(use -> trigger.firing().transitionTables().contains(nameAt(use.sql(), use.token()))
                && !use.sql().isQualifier(use.token()));
    }

    /** Accepts a test for a row, a total, a loop over the rows, a list of keys, and the rows that a change reads. */
    private boolean isUseOfSingleRows(Use use, TriggerBody body) {
        Use query = use.query();
        if (queries.findTransitionQueries(query.sql(), trigger).needsOtherChunks()) {
            return false;
        }
        if (findTest(use) != Test.OTHER && !use.sql().tokenEquals(findOpeningOfQuery(use) - 1, "IN")) {
            return writesOnlyIfRowsExist(use, body);
        }
        if (findQueryAround(query).sql().containsKeyword(WORDS_THAT_RANK_ROWS)) {
            return false;
        }
        boolean isTotal = !new SqlCode(query.sql()).words().contains("array_agg")
                && IntStream.range(0, query.token()).anyMatch(i -> isAggregateOfChunk(query.at(i)));
        if (isTotal || query.isInQueryOfLoop()) {
            return true;
        }
        if (use.origin() != null) {
            return textBefore(use.sql(), use.token()).matches("(?s).*(= ANY \\(|UNNEST \\(|IN ARRAY)");
        }
        return findTest(use) == Test.OTHER
                ? !body.isInCondition(use) && use.findAssignment() == null
                : writesOnlyIfRowsExist(use, body);
    }

    /** Some chunk has such a row exactly if the plain statement has one. In contrast, any chunk can lack it. */
    private static boolean writesOnlyIfRowsExist(Use use, TriggerBody body) {
        boolean rowsExist = findTest(use) == Test.ROWS_EXIST;
        if (!body.isInCondition(use)) {
            return rowsExist && use.findAssignment() == null;
        }
        Branches branches = body.findBranches(use);
        return (rowsExist ? branches.ifFalse() : branches.ifTrue()).isEmpty();
    }

    /** A query that also reads a table which the job changes takes only its keys from the transition table. */
    private boolean isRecount(Use aggregate) {
        return code.reads().stream()
                .filter(effects::statementChanges)
                .anyMatch(read -> IntStream.range(
                                aggregate.token(), aggregate.sql().tokens.size())
                        .anyMatch(i -> queries.queriesOtherRows(aggregate.sql(), i, read.table())));
    }

    private static boolean addsUp(Use use, TriggerBody body) {
        if (findTest(use) != Test.OTHER) {
            return writesOnlyIfRowsExist(use, body);
        }
        if (body.callsWritingRoutine(use)) {
            return false;
        }
        if (body.isInCondition(use)) {
            return use.isInQueryOfLoop();
        }
        EmbeddedAssignment assignment = use.findAssignment();
        if (assignment != null) {
            return combines(assignment, use.query());
        }
        SqlTemplate sql = use.sql();
        List<EmbeddedAssignment> assignments = EmbeddedAssignment.findAll(sql);
        boolean isCombined = assignments.stream().anyMatch(other -> combines(other, use.query()));
        if (sql.containsKeyword(Set.of("CONFLICT"))) {
            return isCombined;
        }
        // A subquery after FROM provides amounts, and the record of a loop also provides keys.
        return use.origin() == null
                ? use.token() < sql.findKeyword(0, "WHERE") && (isCombined || assignments.isEmpty())
                : sql.tokenEquals(use.token() + 1, ".");
    }

    /** Whether an assignment adds a count or a sum to its column, or merges another aggregate, as {@code greatest} does. */
    private static boolean combines(EmbeddedAssignment assignment, Use total) {
        boolean isAdditive = total.sql().isKeyword(total.token(), Set.of("COUNT", "SUM"))
                && !total.sql().tokenEquals(total.token() + 2, "DISTINCT");
        return assignment.readsOldValue() && !assignment.onlyRemovesKeys() && assignment.accumulates() == isAdditive;
    }
}
