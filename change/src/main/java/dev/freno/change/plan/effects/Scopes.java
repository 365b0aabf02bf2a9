package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.ColumnDefinition;
import dev.freno.change.catalog.TableId;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Derived;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.syntax.With;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A parsed statement whose names are resolved: each table to its {@link TableId}, and each column to the {@code FROM}
 * item that has it, from the innermost query outwards. Confined to a thread.
 */
public final class Scopes {
    /** A column of one item of a {@code FROM} clause, in lower case. */
    public record Column(Factor factor, String name) {}

    private static final int MAX_NAME_BYTES = 63;

    public final SqlTemplate sql;
    public final SqlStatement root;
    private final Catalog catalog;
    private final Map<NodeKey, Node> parents = new HashMap<>();

    /** Identifies a node without comparing the whole tree below it. */
    private record NodeKey(Class<?> type, int start, int end) {
        static NodeKey of(Node node) {
            return new NodeKey(node.getClass(), node.span().start(), node.span().end());
        }
    }

    Scopes(Catalog catalog, SqlTemplate sql) {
        this.catalog = catalog;
        this.sql = sql;
        this.root = sql.tree();
        for (Node node : root.descendants(Node.class)) {
            node.children().stream()
                    .filter(child -> !isSame(child, node))
                    .forEach(child -> parents.put(NodeKey.of(child), node));
        }
    }

    public static boolean isSame(@Nullable Node one, @Nullable Node other) {
        return one != null && other != null && NodeKey.of(one).equals(NodeKey.of(other));
    }

    public @Nullable Node parentOf(Node node) {
        return parents.get(NodeKey.of(node));
    }

    /** Returns the nearest node of a type above a node; null if there is none. */
    public <T> @Nullable T enclosing(Node node, Class<T> type) {
        Node above = parentOf(node);
        while (above != null && !type.isInstance(above)) {
            above = parentOf(above);
        }
        return type.cast(above);
    }

    /** Resolves a table of the statement; null for a name that is no table of the catalog, such as MySQL's {@code DUAL}. */
    public @Nullable TableId tableOf(Factor factor) throws SQLException {
        return factor instanceof Table table ? catalog.resolve(table.name().text()) : null;
    }

    /** Returns the queries whose {@code FROM} items are visible at a node, innermost first. */
    List<Node> scopesOf(Node node) {
        List<Node> scopes = new ArrayList<>();
        boolean isHidden = false;
        for (Node at = node; at != null; at = parentOf(at)) {
            if (at instanceof RowSelection || at instanceof SqlStatement.Merge) {
                if (!isHidden) {
                    scopes.add(at);
                }
                isHidden = false;
            } else if (at instanceof Derived derived && !isSame(at, node)) {
                isHidden = !derived.isLateral();
            } else if (at instanceof With) {
                isHidden = !(parentOf(at) instanceof Query);
            } else if (at instanceof Query.OrderBy && parentOf(at) instanceof Query query && query.select() != null) {
                scopes.add(query.select());
            } else if (at instanceof SqlStatement.Upsert) {
                scopes.add(at);
            }
        }
        return scopes;
    }

    List<Factor> factorsOf(Node scope) {
        if (scope instanceof RowSelection selection) {
            return selection.factors();
        }
        List<Factor> factors = new ArrayList<>();
        if (scope instanceof SqlStatement.Merge merge) {
            factors.add(merge.target());
            factors.addAll(merge.source().descendantsOutsideOfSubqueries(Factor.class));
        } else if (parentOf(scope) instanceof SqlStatement.Insert insert) {
            factors.add(insert.target());
        }
        return factors;
    }

    /** Finds the {@code FROM} item that an alias or table name stands for at a node; null if that is not certain. */
    @Nullable Factor findFactor(String qualifier, Node at) {
        // Whether the case of an alias matters depends on the server, so an exact match comes first.
        for (boolean ignoresCase : List.of(false, true)) {
            for (Node scope : scopesOf(at)) {
                List<Factor> named = factorsOf(scope).stream()
                        .filter(factor -> ignoresCase
                                ? factor.qualifier().equalsIgnoreCase(qualifier)
                                : factor.qualifier().equals(qualifier))
                        .toList();
                if (named.size() > 1 || hasAliasedJoin(scope)) {
                    return null;
                } else if (named.size() == 1) {
                    return named.get(0);
                }
            }
        }
        return null;
    }

    private static boolean hasAliasedJoin(Node scope) {
        return scope instanceof RowSelection selection
                && selection.from().stream()
                        .flatMap(source -> source.descendantsOutsideOfSubqueries(TableSource.Group.class).stream())
                        .anyMatch(group -> group.alias() != null);
    }

    /** Resolves a name at a node; null if the name is no column, or if its table is not certain. */
    public @Nullable Column resolve(Name name, Node at) throws SQLException {
        String column = Names.normalize(name.last());
        if (name.parts().size() > 1) {
            Factor factor = findFactor(name.qualifier(), at);
            boolean hasOtherSchema = factor != null
                    && name.parts().size() > 2
                    && !Objects.equals(
                            tableOf(factor),
                            catalog.resolve(sql.textOfTokenRange(
                                    name.span().start(), name.span().end() - 2)));
            return factor == null || hasOtherSchema ? null : new Column(factor, column);
        }
        for (Node scope : scopesOf(at)) {
            boolean isCertain = !hasAliasedJoin(scope);
            for (Factor factor : isCertain ? factorsOf(scope) : List.<Factor>of()) {
                List<String> columns = columnsOf(factor);
                if (columns != null && columns.contains(column)) {
                    return new Column(factor, column);
                }
                isCertain &= columns != null;
            }
            if (!isCertain) {
                return null;
            }
        }
        return null;
    }

    /** Returns the lower-case names of a {@code FROM} item's columns in their order; null if they are unknown. */
    @Nullable List<String> columnsOf(Factor factor) throws SQLException {
        TableSource.Alias alias = factor.alias();
        if (alias != null && !alias.columns().isEmpty()) {
            return null;
        }
        TableId table = tableOf(factor);
        if (table != null) {
            return catalog.columns(table).stream()
                    .map(ColumnDefinition::name)
                    .map(Names::normalize)
                    .toList();
        }
        Select select = factor instanceof Derived derived ? derived.query().select() : null;
        List<Output> outputs = select == null ? null : outputsOf(select);
        return outputs == null ? null : outputs.stream().map(Output::label).toList();
    }

    /**
     * A column of the result of a {@code SELECT}.
     *
     * @param label the lower-case name of the column; empty if the server makes up a name
     * @param source the column of a {@code FROM} item that is returned unchanged; null for a computed value
     */
    public record Output(String label, @Nullable Column source) {}

    /** Lists the result columns of a {@code SELECT}, with each {@code *} expanded; null if they are unknown. */
    public @Nullable List<Output> outputsOf(Select select) throws SQLException {
        List<Output> outputs = new ArrayList<>();
        if (select.items().isEmpty() && !addAllColumns(select.factors(), outputs)) {
            return null;
        }
        for (SelectItem item : select.items()) {
            if (item.isStar()) {
                if (!addAllColumns(factorsOfStar(item, select), outputs)) {
                    return null;
                }
                continue;
            }
            Name name = item.value().asName();
            String label = item.alias().isEmpty() && name != null ? name.last() : item.alias();
            outputs.add(new Output(Names.normalize(label), name == null ? null : resolve(name, item.value())));
        }
        return outputs;
    }

    private boolean addAllColumns(List<Factor> factors, List<Output> outputs) throws SQLException {
        for (Factor factor : factors) {
            List<String> columns = columnsOf(factor);
            if (columns == null) {
                return false;
            }
            columns.forEach(column -> outputs.add(new Output(column, new Column(factor, column))));
        }
        return true;
    }

    /** Returns the {@code FROM} items whose columns {@code *} or {@code o.*} may stand for. */
    List<Factor> factorsOfStar(SelectItem star, Node scope) {
        int last = star.value().span().end() - 1;
        List<String> qualifier = sql.isQualified(last) ? sql.qualifiedNameAt(last - 2) : List.of();
        List<Factor> named = factorsOf(scope).stream()
                .filter(factor -> !qualifier.isEmpty() && factor.qualifier().equalsIgnoreCase(qualifier.get(0)))
                .toList();
        return named.isEmpty() ? factorsOf(scope) : named;
    }

    /**
     * Returns a set that includes all columns of a table which the given parts of the statement read; null if they may
     * read all columns.
     */
    @Nullable Set<String> findColumnsRead(Table table, List<? extends Node> parts) throws SQLException {
        List<String> all = columnsOf(table);
        Node scope = scopesOf(table).get(0);
        if (all == null
                || hasAliasedJoin(scope)
                || (scope instanceof Select select && select.items().isEmpty())) {
            return null;
        }
        Set<String> columns = new HashSet<>();
        for (Node part : parts) {
            for (Node node : part.descendants(Node.class)) {
                if (node instanceof TableSource.Join join && join.span().contains(table.span())) {
                    if (join.isNatural()) {
                        return null;
                    }
                    join.using().forEach(name -> columns.add(Names.normalize(name.last())));
                } else if (node instanceof SelectItem item && item.isStar()) {
                    if (factorsOfStar(item, scopesOf(item).stream().findFirst().orElse(item)).stream()
                            .anyMatch(factor -> isSame(factor, table))) {
                        return null;
                    }
                } else if (node instanceof Expression expression && !addColumnsRead(expression, table, all, columns)) {
                    return null;
                }
            }
        }
        return columns;
    }

    /** Returns false if the expression uses the whole row, as {@code to_jsonb(o)}, {@code ROW(o.*)} and {@code o.is_small} do. */
    private boolean addColumnsRead(Expression expression, Table table, List<String> all, Set<String> columns)
            throws SQLException {
        for (Name name : expression.names()) {
            Column column = resolve(name, expression);
            String word = Names.normalize(name.last());
            boolean isRow = column == null && name.last().equalsIgnoreCase(table.qualifier());
            boolean isOwn = column != null && isSame(column.factor(), table);
            if (sql.isPostgres() && (isRow || (isOwn && !all.contains(word) && !word.equals("ctid")))) {
                return false;
            }
            if ((column == null || isOwn) && !all.contains(word) && mayRenameColumn(word, all)) {
                return false;
            }
            if (column == null || isOwn) {
                columns.add(word);
            }
        }
        for (int i = expression.span().start(); i < expression.span().end(); i++) {
            if (sql.tokenEquals(i, "*")
                    && sql.isQualified(i)
                    && Names.normalize(sql.qualifiedNameAt(i - 2)).contains(Names.normalize(table.qualifier()))) {
                return false;
            }
        }
        return true;
    }

    /** Whether the rows of the chunk pass through a node: it has a {@code {chunk}}, or reads a {@code WITH} query that has one. */
    public boolean readsChunk(Node node) {
        return node.span().containsChunkPlaceholder()
                || node.descendants(TableSource.CteReference.class).stream()
                        .anyMatch(reference -> root.descendants(With.Cte.class).stream()
                                .anyMatch(cte -> cte.span().start() == reference.definition()
                                        && cte.span().end() <= reference.span().start()
                                        && readsChunk(cte)));
    }

    /** Whether a subquery names a column of an enclosing query, so that the server evaluates it for each outer row. */
    public boolean isCorrelated(Query query) throws SQLException {
        for (Expression expression : query.descendants(Expression.class)) {
            for (Name name : expression.names()) {
                Column column = resolve(name, expression);
                if (column != null && !query.span().contains(column.factor().span())) {
                    return true;
                }
            }
        }
        return false;
    }

    /** MySQL's {@code _rowid} stands for an integer key, and PostgreSQL truncates a name to 63 bytes. */
    private static boolean mayRenameColumn(String name, List<String> columns) {
        return name.equals("_rowid")
                || (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES
                        && columns.stream().anyMatch(name::startsWith));
    }
}
