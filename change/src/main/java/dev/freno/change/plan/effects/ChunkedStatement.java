package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.ForeignKey.ReferentialAction;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.Equalities.Equality;
import dev.freno.change.plan.effects.Equalities.Form;
import dev.freno.change.plan.effects.Scopes.Column;
import dev.freno.change.plan.effects.Scopes.Output;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A statement with {@code {chunk}}, and how each of its tables relates to the rows of the chunk: it is the chunked table
 * itself, it is joined to the same row by the key, or it holds that row's children. Confined to a thread.
 */
public final class ChunkedStatement {
    /**
     * The table that a job splits into chunks.
     *
     * @param key the columns of its unique key in lower case; empty if the table has none
     */
    public record ChunkedTable(TableId id, List<String> key) {}

    /**
     * A table in which the statement updates or deletes rows.
     *
     * @param assignments those of an {@code UPDATE} or {@code MERGE} that change this table
     */
    public record Target(Table table, SqlStatement statement, List<Assignment> assignments) {}

    public final Scopes scopes;
    private final Catalog catalog;
    private final ChunkedTable chunkedTable;
    private final List<Equality> equalities;
    private final List<Table> limitedTables = new ArrayList<>();
    private final List<Target> targets = new ArrayList<>();

    /**
     * For each table whose rows belong to a row of the chunk, by the table's position: the foreign keys that lead to it.
     * The set is empty for that row itself.
     */
    private final Map<Integer, Set<ForeignKey>> pathsFromChunk = new HashMap<>();

    public ChunkedStatement(Catalog catalog, ChunkedTable chunkedTable, SqlTemplate sql) throws SQLException {
        this.catalog = catalog;
        this.chunkedTable = chunkedTable;
        this.scopes = new Scopes(catalog, sql);
        this.equalities = new ArrayList<>();
        for (Equality equality : Equalities.find(catalog, scopes)) {
            if (hasDistinctNames(equality.limited().factor())
                    && hasDistinctNames(equality.other().factor())) {
                equalities.add(equality);
            }
        }
        for (int placeholder : sql.chunkPlaceholderIndexes()) {
            for (Factor factor : findFactorsOfPlaceholder(placeholder)) {
                if (factor instanceof Table table && chunkedTable.id().equals(scopes.tableOf(table))) {
                    limitedTables.add(table);
                    pathsFromChunk.put(table.span().start(), Set.of());
                    break;
                }
            }
        }
        findTargets();
        if (sql.chunkPlaceholderIndexes().isEmpty()) {
            // The statement changes a single table, and the plan will add the {chunk} of that table.
            limitedTables.add(targets.get(0).table());
            pathsFromChunk.put(targets.get(0).table().span().start(), Set.of());
        }
        for (int known = -1; known < pathsFromChunk.size(); ) {
            known = pathsFromChunk.size();
            for (Equality equality : equalities) {
                addPath(equality.limited().factor(), equality.other().factor());
            }
        }
    }

    /** Whether a lower-case name identifies one column of an item. */
    private boolean hasDistinctNames(Factor factor) throws SQLException {
        TableId table = scopes.tableOf(factor);
        return table == null || !catalog.hasColumnsThatDifferOnlyInCase(table);
    }

    /** Returns the {@code FROM} items to which a {@code {chunk}} can apply: the one that it names, or those of its query. */
    public List<Factor> findFactorsOfPlaceholder(int token) {
        List<Expression> around = scopes.root.descendants(Expression.class).stream()
                .filter(expression -> expression.span().contains(token))
                .toList();
        if (around.isEmpty()) {
            return List.of();
        }
        Expression innermost = around.get(around.size() - 1);
        List<String> alias =
                scopes.sql.of(scopes.sql.tokens.get(token).tableAliasPrefix()).qualifiedNameAt(0);
        if (!alias.isEmpty()) {
            Factor named = scopes.findFactor(alias.get(alias.size() - 1), innermost);
            return named == null ? List.of() : List.of(named);
        }
        return scopes.scopesOf(innermost).stream()
                .map(scopes::factorsOf)
                .filter(factors -> !factors.isEmpty())
                .findFirst()
                .orElse(List.of());
    }

    private void findTargets() throws SQLException {
        for (SqlStatement statement : scopes.root.descendants(SqlStatement.class)) {
            if (statement instanceof SqlStatement.Delete delete) {
                delete.targets().forEach(table -> targets.add(new Target(table, delete, List.of())));
            } else if (statement instanceof SqlStatement.Merge merge) {
                List<Assignment> assignments = merge.actions().stream()
                        .flatMap(action -> action.assignments().stream())
                        .toList();
                targets.add(new Target(merge.target(), merge, assignments));
            } else if (statement instanceof SqlStatement.Update update) {
                addTargetsOfUpdate(update);
            }
        }
    }

    private void addTargetsOfUpdate(SqlStatement.Update update) throws SQLException {
        List<Factor> factors = update.factors();
        int assigned = 0;
        for (Factor factor : factors) {
            List<Assignment> own = new ArrayList<>();
            for (Assignment assignment : update.assignments()) {
                Column column = scopes.sql.isPostgres() || factors.size() == 1
                        ? new Column(factors.get(0), "")
                        : scopes.resolve(assignment.columns().get(0), assignment);
                if (column != null && Scopes.isSame(column.factor(), factor)) {
                    own.add(assignment);
                }
            }
            if (!own.isEmpty() && factor instanceof Table table) {
                targets.add(new Target(table, update, own));
                assigned += own.size();
            }
        }
        if (assigned < update.assignments().size()) {
            throw RefusedException.ofStatement(
                    RefusedException.Reason.UNKNOWN_EFFECTS,
                    "freno cannot tell which table this UPDATE changes. Write the table before each assigned column",
                    scopes.sql);
        }
    }

    /** Returns the lower-case columns that an assignment changes. PostgreSQL assigns a field as {@code column.field}. */
    public List<String> columnsOf(Assignment assignment) {
        return assignment.columns().stream()
                .map(name ->
                        Names.normalize(scopes.sql.isPostgres() ? name.parts().get(0) : name.last()))
                .toList();
    }

    /** Whether an assignment is {@code changed = changed}, which keeps {@code ON UPDATE} from setting the column. */
    public boolean keepsValue(Target target, Assignment assignment) throws SQLException {
        Name value = assignment.value().asName();
        Column source = value == null ? null : scopes.resolve(value, assignment.value());
        return source != null
                && Scopes.isSame(source.factor(), target.table())
                && columnsOf(assignment).equals(List.of(source.name()))
                && assignment.subscripts().isEmpty()
                && hasDistinctNames(target.table());
    }

    /** Whether an expression has the same value for all rows. */
    public boolean readsNoColumn(Expression value) throws SQLException {
        for (Name name : value.names()) {
            if (scopes.resolve(name, value) != null) {
                return false;
            }
        }
        return value.subqueries().isEmpty() && !isRandom(value);
    }

    public boolean isRandom(Expression value) throws SQLException {
        return ExpressionEffects.ofCalls(catalog, scopes.sql.of(value.text())).isRandom();
    }

    private void addPath(Factor factor, Factor other) throws SQLException {
        Set<ForeignKey> pathToOther = pathsFromChunk.get(other.span().start());
        TableId table = scopes.tableOf(factor);
        TableId parent = scopes.tableOf(other);
        if (pathToOther == null
                || table == null
                || parent == null
                || pathsFromChunk.containsKey(factor.span().start())) {
            return;
        }
        List<String> key = chunkedTable.key();
        if (pathToOther.isEmpty() && table.sharesRowsWith(parent) && areEqual(factor, key, other, key, true)) {
            pathsFromChunk.put(factor.span().start(), Set.of());
            return;
        }
        for (ForeignKey foreignKey : catalog.foreignKeysTo(parent.name())) {
            // SET NULL would add a NULL to the list of a NOT IN, which is then true for no row.
            boolean allowsLookup = foreignKey.onDelete() != ReferentialAction.SET_NULL
                    && foreignKey.onUpdate() != ReferentialAction.SET_NULL;
            TableId child = catalog.resolve(foreignKey.child());
            if (child != null
                    && child.sharesRowsWith(table)
                    && areEqual(factor, foreignKey.columns(), other, foreignKey.parentColumns(), allowsLookup)
                    && catalog.referencesUniqueKey(foreignKey)) {
                Set<ForeignKey> path =
                        new HashSet<>(pathsFromChunk.getOrDefault(factor.span().start(), pathToOther));
                path.add(foreignKey);
                pathsFromChunk.put(factor.span().start(), path);
            }
        }
    }

    private boolean areEqual(
            Factor limited, List<String> columns, Factor other, List<String> otherColumns, boolean allowsLookup) {
        return !columns.isEmpty()
                && IntStream.range(0, columns.size())
                        .allMatch(i -> equalities.stream()
                                .anyMatch(equality -> (allowsLookup || equality.form() != Form.LOOKUP)
                                        && isColumn(equality.limited(), limited, columns.get(i))
                                        && isColumn(equality.other(), other, otherColumns.get(i))));
    }

    private static boolean isColumn(@Nullable Column column, Factor factor, String name) {
        return column != null
                && Scopes.isSame(column.factor(), factor)
                && column.name().equals(Names.normalize(name));
    }

    /** Returns the occurrences of the chunked table to which a {@code {chunk}} applies. */
    public List<Table> limitedTables() {
        return limitedTables;
    }

    public boolean isLimited(Node table) {
        return limitedTables.stream().anyMatch(limited -> Scopes.isSame(limited, table));
    }

    /** Returns the lower-case columns of the chunked table's unique key; empty if it has none. */
    public List<String> key() {
        return chunkedTable.key();
    }

    public List<Target> targets() {
        return targets;
    }

    /** Whether the statement deletes rows, and updates none. */
    public boolean onlyDeletes() {
        return !targets.isEmpty()
                && targets.stream().allMatch(target -> target.statement() instanceof SqlStatement.Delete);
    }

    boolean isTarget(Table table) {
        return targets.stream().anyMatch(target -> Scopes.isSame(target.table(), table));
    }

    /** Whether only the chunk's own rows of this occurrence of the chunked table matter. */
    boolean isRowOfChunk(Factor table) {
        Set<ForeignKey> path = pathsFromChunk.get(table.span().start());
        return path != null && path.isEmpty();
    }

    /** Whether each row of a table is assigned to one chunk, as in {@code order_id IN (SELECT id FROM orders WHERE {chunk})}. */
    boolean isSelectedByChunkKeys(Factor table) {
        return !chunkedTable.key().isEmpty()
                && chunkedTable.key().stream()
                        .allMatch(column -> equalities.stream()
                                .anyMatch(equality -> equality.form() == Form.CHUNK_MEMBERSHIP
                                        && Scopes.isSame(equality.limited().factor(), table)
                                        && isLimited(equality.other().factor())
                                        && equality.other().name().equals(column)));
    }

    Set<ForeignKey> foreignKeysLeadingTo(Factor table) {
        return pathsFromChunk.getOrDefault(table.span().start(), Set.of());
    }

    /** Whether a table is searched by columns that hold the key of the chunk's row. */
    boolean isLookedUpByChunkKey(Table table, List<String> columns) {
        return columns.size() == chunkedTable.key().size()
                && equalities.stream()
                        .map(equality -> equality.other().factor())
                        .anyMatch(row -> isRowOfChunk(row) && areEqual(table, columns, row, chunkedTable.key(), true));
    }

    /** Returns the columns of an {@code INSERT}'s target that receive the key of the chunk's row; empty if some do not. */
    List<String> findColumnsReceivingKey(SqlStatement.Insert insert) throws SQLException {
        List<String> receivers = new ArrayList<>();
        Map<String, Column> copied = findCopiedColumns(scopes, insert);
        for (String column : chunkedTable.key()) {
            copied.entrySet().stream()
                    .filter(copy -> isRowOfChunk(copy.getValue().factor())
                            && copy.getValue().name().equals(column))
                    .findFirst()
                    .ifPresent(copy -> receivers.add(copy.getKey()));
        }
        return receivers.size() == chunkedTable.key().size() ? receivers : List.of();
    }

    /** Maps each target column of an {@code INSERT … SELECT} that gets an unchanged column to that column. */
    static Map<String, Column> findCopiedColumns(Scopes scopes, SqlStatement.Insert insert) throws SQLException {
        Select select = insert.source().select();
        List<Output> outputs = select == null ? null : scopes.outputsOf(select);
        List<String> filled = insert.columns().isEmpty()
                ? scopes.columnsOf(insert.target())
                : insert.columns().stream()
                        .map(name -> Names.normalize(name.last()))
                        .toList();
        Map<String, Column> copied = new LinkedHashMap<>();
        for (int i = 0; outputs != null && filled != null && i < outputs.size(); i++) {
            Column source = outputs.get(i).source();
            // The positions are not certain if the counts differ, as with an invisible column. Then only equal names
            // are.
            if (source != null && outputs.size() == filled.size()) {
                copied.put(filled.get(i), source);
            } else if (source != null && filled.contains(source.name())) {
                copied.put(source.name(), source);
            }
        }
        return copied;
    }
}
