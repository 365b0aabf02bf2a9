package dev.freno.change.plan.check;

import static dev.freno.change.plan.check.EmbeddedAssignment.nameAt;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.ColumnDefinition;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.SqlCode.Change;
import dev.freno.change.plan.effects.TriggerRow;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Refuses PostgreSQL triggers that can observe an intermediate value of another statement of the job's triggers.
 *
 * <p>After each chunk, {@code SET n = (SELECT count(*) FROM posts …)} stores a count that the plain statement never has. The
 * other checks accept that write, because the last chunk corrects it. That holds only if the count has gone nowhere else. So
 * this check does not follow the value: it refuses any other statement that reads the column, and any trigger that the write
 * fires and that can keep a trace of it. The one accepted reader is a further recount, such as the sum of those counts.
 */
final class TriggerRelayCheck {
    /**
     * A statement of a trigger or of a function that the trigger calls, or the query of a view that they read.
     *
     * @param body the routine or view that has the statement
     * @param position the number of earlier statements in that body
     * @param dependsOnChunks whether the trigger is readable, and runs once for each chunk or reads rows that the job changes
     * @param targetColumns the columns of the tables that the statement changes
     */
    private record Statement(
            Routine trigger,
            SqlCode body,
            int position,
            SqlCode code,
            boolean dependsOnChunks,
            List<ColumnDefinition> targetColumns) {
        List<EmbeddedAssignment> assignments() {
            return EmbeddedAssignment.findAll(code.sql());
        }

        Set<String> assignedColumns() {
            return findColumns(assignments().stream());
        }

        /** Leaves out a column such as {@code updated_at = now()}, whose value is no result of a chunk. */
        Set<String> computedColumns() {
            return findColumns(assignments().stream().filter(assignment -> !assignment.storesOnlyTheTime()));
        }

        /** Finds {@code SET n = c WHERE n <> c}, which updates its row the more often, the more chunks there are. */
        boolean skipsUnchangedRows() {
            SqlTemplate sql = code.sql();
            return IntStream.range(sql.findKeyword(0, "WHERE"), sql.tokens.size())
                    .anyMatch(i -> computedColumns().contains(nameAt(sql, i)));
        }

        /** Includes the generated columns that depend on the assigned ones. */
        private Set<String> findColumns(Stream<EmbeddedAssignment> assignments) {
            Set<String> assigned = assignments
                    .map(assignment -> nameAt(code.sql(), assignment.column()))
                    .collect(Collectors.toSet());
            Stream<String> generated = targetColumns.stream()
                    .filter(column -> !Collections.disjoint(Names.findWords(column.generation()), assigned))
                    .map(column -> Names.normalize(column.name()));
            return Stream.concat(assigned.stream(), generated).collect(Collectors.toSet());
        }

        /** Whether a change is one of several by which the body replaces the rows of a table. */
        boolean rebuilds(Change change) {
            return body.changes().stream()
                    .filter(other -> other.table().equals(change.table()))
                    .map(Change::event)
                    .toList()
                    .containsAll(List.of(TriggerEvent.DELETE, TriggerEvent.INSERT));
        }

        /** {@link AddingTriggerCheck} has confirmed that a row trigger adds the same rows and amounts in chunks. */
        boolean storesIntermediateValues(Change change) {
            boolean onlyAdds = assignments().isEmpty()
                    ? change.event() == TriggerEvent.INSERT && !rebuilds(change)
                    : assignments().stream().allMatch(EmbeddedAssignment::accumulates);
            return dependsOnChunks && (trigger.firing().isPerStatement() || !onlyAdds);
        }
    }

    private final Catalog catalog;
    private final JobEffects effects;
    private final SqlTokenizer syntax;
    private final AddingTriggerCheck additions;

    TriggerRelayCheck(Catalog catalog, JobEffects effects, SqlTokenizer syntax, AddingTriggerCheck additions) {
        this.catalog = catalog;
        this.effects = effects;
        this.syntax = syntax;
        this.additions = additions;
    }

    void check() throws SQLException {
        List<Statement> statements = findStatementsOfWritingTriggers();
        if (statements.stream().noneMatch(Statement::dependsOnChunks)) {
            return;
        }
        for (Statement writer : statements) {
            for (Change change : writer.code().changes()) {
                boolean isIntermediate = writer.storesIntermediateValues(change);
                List<Routine> fired = isIntermediate ? findFiredTriggers(writer, change) : List.of();
                for (Statement reader : statements) {
                    // In the plain statement, a statement trigger sees no counter of a row trigger halfway.
                    boolean mayObserve =
                            isIntermediate || reader.trigger().firing().isPerStatement();
                    if (mayObserve && !reader.equals(writer) && observes(reader, writer, change, fired)) {
                        throw refusal(writer, change, reader.trigger());
                    }
                }
                for (Routine trigger : fired) {
                    if (keepsTrace(trigger, writer, change)) {
                        throw refusal(writer, change, trigger);
                    }
                }
            }
        }
    }

    private static RefusedException refusal(Statement writer, Change change, Routine observer) {
        return new RefusedException(
                Reason.NEEDS_ALL_ROWS,
                "the trigger " + writer.trigger().name() + " writes "
                        + change.table().name() + ", and "
                        + (observer.equals(writer.trigger())
                                ? "another of its statements"
                                : "the trigger " + observer.name())
                        + " can use that write. In chunks, it may keep an intermediate value that the plain statement"
                        + " never has");
    }

    private List<Statement> findStatementsOfWritingTriggers() throws SQLException {
        List<Statement> statements = new ArrayList<>();
        for (Routine trigger : effects.triggers()) {
            ExpressionEffects code = ExpressionEffects.ofRoutine(catalog, syntax, trigger);
            boolean mayWrite = trigger.kind() == Routine.Kind.BEFORE_ROW_TRIGGER
                    || (trigger.kind() == Routine.Kind.OTHER_TRIGGER
                            && !code.writingRoutines().isEmpty());
            if (!mayWrite) {
                continue;
            }
            boolean dependsOnChunks = !code.runsUnreadableCode() && additions.seesChunks(trigger, code);
            for (SqlCode body : additions.findBodies(code)) {
                List<SqlTemplate> parts = body.sql().splitStatements();
                for (int i = 0; i < parts.size(); i++) {
                    SqlCode part = new SqlCode(parts.get(i));
                    statements.add(new Statement(
                            trigger, body, i, part, dependsOnChunks, findTargetColumns(part, body, trigger)));
                }
            }
        }
        return statements;
    }

    private List<ColumnDefinition> findTargetColumns(SqlCode statement, SqlCode body, Routine trigger)
            throws SQLException {
        List<ColumnDefinition> columns = new ArrayList<>();
        for (Change change : statement.changes()) {
            for (TableId table :
                    ExpressionEffects.findTables(catalog, Set.of(change.table()), body, trigger.schema())) {
                columns.addAll(catalog.columns(table));
            }
        }
        return columns;
    }

    private static boolean observes(Statement reader, Statement writer, Change change, List<Routine> fired) {
        String table = change.table().name();
        if (!reader.code().words().contains(table)) {
            return false;
        }
        boolean runsLater = reader.body().equals(writer.body())
                ? reader.position() > writer.position()
                : !writer.storesIntermediateValues(change)
                        || (fired.contains(reader.trigger())
                                && !reader.trigger().firing().isBefore());
        SqlTemplate sql = runsLater ? withoutRecounts(reader) : reader.code().sql();
        Set<String> columns = writer.assignedColumns();
        if (queries(sql, table)) {
            SqlCode query = new SqlCode(withoutStarsOfTransitionTables(sql, reader.trigger()));
            return change.event() != TriggerEvent.UPDATE
                    || !Collections.disjoint(query.words(), columns)
                    || query.selectsAllColumns()
                    || (reader.code().changes().isEmpty() && query.mayReadUnnamedColumns(table));
        }
        // Two increments of a counter commute, and two branches of a recount store the same value.
        boolean changesTable = reader.code().changes().stream()
                .anyMatch(other -> other.table().name().equals(table));
        return changesTable
                && !reader.assignedColumns().equals(columns)
                && IntStream.range(0, sql.tokens.size())
                        .anyMatch(i -> columns.contains(nameAt(sql, i)) && !isTargetColumn(sql, i));
    }

    /** Leaves out each value that replaces a column's old value, so that the last chunk corrects the column. */
    private static SqlTemplate withoutRecounts(Statement statement) {
        List<EmbeddedAssignment> assignments = statement.assignments();
        SqlTemplate rest = statement.code().sql();
        for (int i = assignments.size() - 1; i >= 0; i--) {
            EmbeddedAssignment assignment = assignments.get(i);
            if (!assignment.readsOldValue()) {
                rest = rest.of(rest.replaceTokens(assignment.column(), assignment.end(), "NULL"));
            }
        }
        return rest;
    }

    private static SqlTemplate withoutStarsOfTransitionTables(SqlTemplate sql, Routine trigger) {
        String text = sql.toString();
        for (String table : trigger.firing().transitionTables()) {
            text = text.replaceAll("\\b" + Pattern.quote(table + ".*"), "NULL");
        }
        return sql.of(text);
    }

    /** Whether SQL names a table other than as the target of a change. */
    private static boolean queries(SqlTemplate sql, String table) {
        return IntStream.range(0, sql.tokens.size())
                .filter(i -> nameAt(sql, i).equals(table) && !sql.isQualifier(i))
                .map(i -> sql.isQualified(i) ? i - 3 : i - 1)
                .map(before -> sql.tokenEquals(before, "ONLY") ? before - 1 : before)
                .anyMatch(before -> (sql.isKeyword(before, Set.of("FROM", "JOIN", "USING", "TABLE"))
                                || Stream.of(",", "(").anyMatch(sign -> sql.tokenEquals(before, sign)))
                        && !sql.isKeyword(before - 1, Set.of("DELETE", "TRUNCATE")));
    }

    /** Finds the {@code n} of {@code SET n = 1} and of {@code INSERT INTO t (n)}. */
    private static boolean isTargetColumn(SqlTemplate sql, int token) {
        int open = sql.tokens.get(token).group();
        return sql.assignedColumnIndexes().contains(token)
                || sql.tokenEquals(open - (sql.isQualified(open - 1) ? 4 : 2), "INTO");
    }

    /** An intermediate row only matters if it is replaced later. A row that stays inserted or deleted fires its triggers once. */
    private List<Routine> findFiredTriggers(Statement writer, Change change) throws SQLException {
        List<Routine> fired = new ArrayList<>();
        if (change.event() != TriggerEvent.UPDATE && !writer.rebuilds(change)) {
            return fired;
        }
        Set<String> columns = writer.assignedColumns();
        for (TableId table : ExpressionEffects.findTables(
                catalog, Set.of(change.table()), writer.body(), writer.trigger().schema())) {
            catalog.triggers(table.name(), change.event()).stream()
                    .filter(effects.triggers()::contains)
                    .filter(trigger -> columns.isEmpty() || trigger.firing().isFiredByUpdateOf(columns))
                    .forEach(fired::add);
        }
        return fired;
    }

    /** A row trigger updates as often as with the plain statement, so a fired trigger must use the value to differ. */
    private boolean keepsTrace(Routine fired, Statement writer, Change change) throws SQLException {
        ExpressionEffects code = ExpressionEffects.ofRoutine(catalog, syntax, fired);
        SqlCode body = SqlCode.ofBody(syntax, fired.source());
        if (body == null || code.runsUnreadableCode()) {
            return true;
        }
        Set<String> columns = writer.computedColumns();
        boolean firesMoreOften = writer.trigger().firing().isPerStatement()
                || writer.assignments().isEmpty()
                || writer.skipsUnchangedRows();
        boolean testsValue =
                !Collections.disjoint(Names.findWords(fired.firing().condition()), columns);
        boolean usesWholeRow = TriggerRow.findColumnsUsed(body.sql()) == null
                || TriggerRow.findColumnsUsed(body.sql().of(fired.firing().condition())) == null;
        if (code.writingRoutines().equals(List.of(fired))
                && (addsOnlyDifferences(fired, body)
                        || onlyRecounts(fired, body, change.table().name()))) {
            return false;
        }
        if (!code.writingRoutines().isEmpty()) {
            return firesMoreOften
                    || testsValue
                    || usesWholeRow
                    || !Collections.disjoint(body.words(), columns)
                    || !fired.firing().transitionTables().isEmpty();
        }
        TriggerBody steps = new TriggerBody(body, Set.of());
        return fired.kind() == Routine.Kind.BEFORE_ROW_TRIGGER
                && !Set.of().equals(body.assignedColumnsOfRow())
                && (testsValue
                        || !steps.onlyDerivesColumnsFrom(columns)
                        || ((firesMoreOften || usesWholeRow) && steps.buildsOnValueOfRow()));
    }

    /** Whether each write of an {@code AFTER} trigger replaces values by a query of its own table, as for a total of totals. */
    private static boolean onlyRecounts(Routine trigger, SqlCode body, String table) {
        return !trigger.firing().isBefore()
                && findWrites(body).allMatch(statement -> {
                    List<EmbeddedAssignment> assignments = EmbeddedAssignment.findAll(statement.sql());
                    return statement.changes().stream().allMatch(change -> change.event() == TriggerEvent.UPDATE)
                            && !assignments.isEmpty()
                            && assignments.stream()
                                    .allMatch(assignment -> assignment.storesOnlyTheTime()
                                            || (!assignment.readsOldValue()
                                                    && queries(
                                                            assignment.value().sql(), table)));
                });
    }

    private static Stream<SqlCode> findWrites(SqlCode body) {
        return body.sql().splitStatements().stream()
                .map(SqlCode::new)
                .filter(statement -> !statement.changes().isEmpty());
    }

    /** Whether each write adds to counters from both transition tables. In new minus old, intermediate values cancel out. */
    private static boolean addsOnlyDifferences(Routine trigger, SqlCode body) {
        List<String> transitionTables = trigger.firing().transitionTables();
        return findWrites(body).allMatch(statement -> {
            List<EmbeddedAssignment> assignments = EmbeddedAssignment.findAll(statement.sql());
            return transitionTables.stream()
                                    .distinct()
                                    .filter(statement.words()::contains)
                                    .count()
                            > 1
                    && !assignments.isEmpty()
                    && assignments.stream().allMatch(EmbeddedAssignment::accumulates);
        });
    }
}
