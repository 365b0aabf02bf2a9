package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.ColumnDefinition;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.syntax.ClockComparison;
import dev.freno.change.syntax.ClockComparison.Offset;
import dev.freno.change.syntax.ClockReading;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The columns in which the earlier statements of a script store the time of each chunk. That time is later than the
 * {@link FixedTime} of the conditions. So after {@code SET expires = now()}, a {@code DELETE … WHERE expires <= now()} would
 * keep the rows that it deletes in one transaction. Not thread-safe.
 */
final class StoredTimes {
    /**
     * The names are in lower case, and the table's is without its schema.
     *
     * @param trigger the trigger that stores the time; empty if the statement does
     */
    record Column(String table, String name, Offset offset, String trigger) {}

    private final Set<Column> columns = new LinkedHashSet<>();

    /**
     * Returns the times that a job stores, if its only statement tests one of them, or if a statement tests a time of an
     * earlier one; otherwise null.
     */
    static @Nullable StoredTimes findIfTestedWithin(
            Connection connection, List<SqlTemplate> changes, List<Write> writes) throws SQLException {
        Catalog catalog = Catalog.of(connection, Dialect.of(connection));
        StoredTimes stored = new StoredTimes();
        SqlTokenizer syntax = changes.get(0).syntax;
        stored.addIndirect(catalog, syntax, writes, TriggerClock.findAll(catalog, syntax, writes));
        boolean isTested = false;
        for (int i = Math.min(1, changes.size() - 1); i < changes.size(); i++) {
            stored.add(catalog, changes.get(Math.max(0, i - 1)));
            isTested |= stored.findTestedColumn(connection, changes.get(i)) != null;
        }
        return isTested ? stored : null;
    }

    /**
     * Returns whether a row can stop matching a statement as time passes, as with {@code WHERE expires > now()}. Among
     * several statements, {@code seen = now()} only finds the rows in which the same chunk has stored the time.
     */
    boolean canRowsExpire(Connection connection, List<SqlTemplate> changes) throws SQLException {
        for (SqlTemplate change : changes) {
            for (ClockComparison comparison : findComparisons(connection, change)) {
                boolean findsStoredTime = changes.size() > 1
                        && comparison.isEquality()
                        && columns.stream()
                                .anyMatch(column -> comparison.words().contains(column.name()));
                if (!comparison.staysTrue() && !findsStoredTime) {
                    return true;
                }
            }
        }
        return false;
    }

    private static List<ClockComparison> findComparisons(Connection connection, SqlTemplate change)
            throws SQLException {
        return ClockComparison.around(FixedTime.keepConfirmed(connection, FixedTime.findReadings(change, true)));
    }

    /** Returns a stored column for which a condition of the statement could have another result; null if there is none. */
    @Nullable Column findTestedColumn(Connection connection, SqlTemplate change) throws SQLException {
        if (columns.isEmpty()) {
            return null;
        }
        Set<String> words = new SqlCode(change).words();
        for (ClockComparison comparison : findComparisons(connection, change)) {
            for (Column column : columns) {
                if (words.contains(column.table())
                        && comparison.words().contains(column.name())
                        && comparison.dependsOnTimeOfStoring(column.offset())) {
                    return column;
                }
            }
        }
        return null;
    }

    /** Adds the columns in which a statement stores the time, also by a default or by {@code ON UPDATE}. */
    void add(Catalog catalog, SqlTemplate change) throws SQLException {
        List<ClockReading> readings = FixedTime.findReadings(change, false);
        for (SqlStatement part : change.tree().descendants(SqlStatement.class)) {
            if (part instanceof SqlStatement.Insert insert) {
                addInsert(catalog, insert, readings);
                addAssignments(insert.target(), insert, readings);
            } else if (part instanceof SqlStatement.Update || part instanceof SqlStatement.Merge) {
                for (TableSource.Table table : part.descendantsOutsideOfSubqueries(TableSource.Table.class)) {
                    addAssignments(table, part, readings);
                }
                for (TableSource.Table table :
                        change.isPostgres() ? List.<TableSource.Table>of() : part.changedTables()) {
                    addColumnsSetOnUpdate(catalog, table, part);
                }
            }
        }
    }

    /** Adds each column in which a job's triggers may store the time, also by a default or by {@code ON UPDATE}. */
    void addIndirect(Catalog catalog, SqlTokenizer syntax, List<Write> writes, List<TriggerClock> triggers)
            throws SQLException {
        for (Write write : writes) {
            TableId table = write.table();
            if (table == null || write.cause().origin() != Write.Origin.TRIGGER) {
                continue;
            }
            for (ColumnDefinition column : catalog.columns(table)) {
                SqlCode value = SqlCode.ofSource(syntax, column.defaultValue());
                List<Offset> offsets = write.event() == TriggerEvent.INSERT && value != null
                        ? findOffsets(value)
                        : write.event() == TriggerEvent.UPDATE && column.isSetOnUpdate()
                                ? List.of(Offset.NONE)
                                : List.of();
                addOfTrigger(
                        write.cause().name(), TriggerClock.findName(syntax, table), List.of(column.name()), offsets);
            }
        }
        for (TriggerClock clock : triggers) {
            addOfTrigger(catalog, syntax, clock);
        }
    }

    /** A time can reach a column through a variable or a function, so each column that the trigger writes counts. */
    private void addOfTrigger(Catalog catalog, SqlTokenizer syntax, TriggerClock clock) throws SQLException {
        String trigger = clock.trigger().name();
        List<Offset> offsets = clock.bodies().stream()
                .flatMap(body -> findOffsets(body).stream())
                .toList();
        addOfTrigger(trigger, TriggerClock.findName(syntax, clock.table()), clock.findAssignedColumns(), offsets);
        for (SqlCode body : clock.bodies()) {
            for (SqlCode.Change change : body.changes()) {
                if (change.event() == TriggerEvent.DELETE) {
                    continue;
                }
                Set<String> assigned = change.columns();
                for (TableId table : ExpressionEffects.findTables(
                        catalog, Set.of(change.table()), body, clock.trigger().schema())) {
                    Collection<String> names = assigned != null
                            ? assigned
                            : catalog.columns(table).stream()
                                    .map(ColumnDefinition::name)
                                    .toList();
                    addOfTrigger(trigger, change.table().name(), names, offsets);
                }
            }
        }
    }

    private void addOfTrigger(String trigger, String table, Collection<String> names, List<Offset> offsets) {
        for (String name : names) {
            offsets.forEach(offset -> columns.add(new Column(table, Names.normalize(name), offset, trigger)));
        }
    }

    /** Only the sign after each reading is known, as in {@code now() + …}. */
    private static List<Offset> findOffsets(SqlCode code) {
        int tokens = code.sql().tokens.size();
        return ClockReading.findIn(code.sql()).stream()
                .map(ClockReading::span)
                .map(time -> Offset.of(new Span(code.sql(), time.start(), Math.min(time.end() + 1, tokens))))
                .toList();
    }

    private void addAssignments(TableSource.Table table, SqlStatement statement, List<ClockReading> readings) {
        for (SqlStatement.Assignment assignment : statement.descendants(SqlStatement.Assignment.class)) {
            assignment.columns().forEach(name -> addValue(table, name.last(), assignment.value(), readings));
        }
    }

    private void addColumnsSetOnUpdate(Catalog catalog, TableSource.Table table, SqlStatement update)
            throws SQLException {
        List<String> assigned = update.descendants(SqlStatement.Assignment.class).stream()
                .map(assignment -> Names.normalize(assignment.columns().get(0).last()))
                .toList();
        for (ColumnDefinition column : readColumns(catalog, table)) {
            if (column.isSetOnUpdate() && !assigned.contains(Names.normalize(column.name()))) {
                addColumn(table, column.name(), Offset.NONE);
            }
        }
    }

    private void addInsert(Catalog catalog, SqlStatement.Insert insert, List<ClockReading> readings)
            throws SQLException {
        List<ColumnDefinition> definitions = readColumns(catalog, insert.target());
        List<String> receivers = insert.columns().isEmpty()
                ? definitions.stream()
                        .map(column -> Names.normalize(column.name()))
                        .toList()
                : insert.columns().stream()
                        .map(name -> Names.normalize(name.last()))
                        .toList();
        for (ColumnDefinition column : definitions) {
            SqlCode value = SqlCode.ofSource(insert.span().source().syntax, column.defaultValue());
            if (value != null
                    && !receivers.contains(Names.normalize(column.name()))
                    && !ClockReading.findIn(value.sql()).isEmpty()) {
                addColumn(
                        insert.target(),
                        column.name(),
                        Offset.of(new Span(value.sql(), 0, value.sql().tokens.size())));
            }
        }
        QueryBody.Select select = insert.source().select();
        List<SelectItem> items = select == null ? List.of() : select.items();
        boolean followsStar = false;
        for (int i = 0; i < items.size(); i++) {
            // After SELECT *, only the distance from the last column is known.
            int position = followsStar ? receivers.size() - items.size() + i : i;
            if (position >= 0 && position < receivers.size()) {
                addValue(insert.target(), receivers.get(position), items.get(i).value(), readings);
            }
            followsStar |= items.get(i).isStar();
        }
    }

    private static List<ColumnDefinition> readColumns(Catalog catalog, TableSource.Table table) throws SQLException {
        TableId id = catalog.resolve(table.name().text());
        return id == null ? List.of() : catalog.columns(id);
    }

    private void addValue(TableSource.Table table, String column, Node value, List<ClockReading> readings) {
        if (readings.stream().anyMatch(reading -> value.span().contains(reading.span()))) {
            addColumn(table, column, Offset.of(value.span()));
        }
    }

    private void addColumn(TableSource.Table table, String column, Offset offset) {
        columns.add(new Column(Names.normalize(table.name().last()), Names.normalize(column), offset, ""));
    }
}
