package dev.freno.change.cost;

import dev.freno.change.catalog.TableId;
import dev.freno.change.cost.Scope.Link;
import dev.freno.change.cost.Scope.Origin;
import dev.freno.change.cost.TableDefinitions.Column;
import dev.freno.change.cost.TableDefinitions.Definition;
import dev.freno.change.syntax.TableSource.Derived;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the index that a chunk lacks. A chunk starts from its own rows, so it needs an index on the far side of each
 * join, even where the plain statement would go the other way. A grouped subquery needs an index on its groups.
 */
final class IndexAdvice {
    /** Smaller tables are not the cause of a slow chunk. */
    private static final long SMALL_TABLE = 1_000;

    /** The types that a B-tree index can hold. Long strings and enumerations are handled separately. */
    private static final Pattern INDEXABLE_TYPE = Pattern.compile(
            "integer|varchar|citext|bpchar|uuid|numeric|inet|bool|float[48]|text|bytea|(char|(var)?binary|decimal|date|time|year|double|enum).*|(tiny|medium|long)text");

    /** The length of the prefix by which MySQL indexes a {@code TEXT} column. */
    private static final int PREFIX_LENGTH = 100;

    private record Lookup(Origin from, Origin to) {}

    private IndexAdvice() {}

    /** Returns the sentence that advises an index; empty if no index that can exist would help. */
    static String find(ChunkedQuery chunk) throws SQLException {
        TableDefinitions tables = chunk.scope().tables;
        for (TableLimit limit : SubqueryLimiter.findLimits(chunk)) {
            Definition table = tables.find(limit.table().name().text());
            if (table != null && limit instanceof TableLimit.SameValues groups) {
                String advice = adviseIndex(
                        tables,
                        table,
                        groups.values().stream()
                                .map(TableLimit.Value::column)
                                .filter(Objects::nonNull)
                                .toList());
                if (!advice.isEmpty()) {
                    return advice;
                }
            }
        }
        List<Lookup> lookups = new ArrayList<>();
        collectLookups(chunk.scope(), lookups);
        List<Table> reached = new ArrayList<>(List.of(chunk.table()));
        for (int i = 0; i < reached.size(); i++) {
            for (Lookup lookup : lookups) {
                Table next = lookup.to().table();
                if (!lookup.from().table().equals(reached.get(i)) || reached.contains(next)) {
                    continue;
                }
                List<Column> columns = lookups.stream()
                        .filter(other -> other.to().table().equals(next)
                                && reached.contains(other.from().table()))
                        .map(other -> other.to().column())
                        .distinct()
                        .toList();
                String advice = adviseIndex(tables, lookup.to().definition(), columns);
                if (!advice.isEmpty()) {
                    return advice;
                }
                reached.add(next);
            }
        }
        return "";
    }

    private static void collectLookups(Scope scope, List<Lookup> lookups) throws SQLException {
        for (Link link : scope.links()) {
            addLookup(lookups, Scope.originOf(link.from()), Scope.originOf(link.to()));
        }
        for (Membership test : Membership.findAll(scope.query.where())) {
            Scope inner = test.subquery().limit() == null ? scope.ofSubquery(test.subquery()) : null;
            for (int i = 0; inner != null && i < test.columns().size(); i++) {
                addLookup(lookups, Scope.originOf(scope.resolve(test.columns().get(i))), inner.originOfOutput(i));
            }
        }
        List<@Nullable Scope> inner = new ArrayList<>();
        scope.subqueries().forEach(subquery -> inner.add(scope.ofSubquery(subquery)));
        for (Factor factor : scope.factors) {
            inner.add(factor instanceof Derived derived ? scope.ofDerived(derived) : null);
        }
        for (Scope subquery : inner) {
            if (subquery != null) {
                collectLookups(subquery, lookups);
            }
        }
    }

    /** Ignores a comparison of different types, such as a number with a string, which cannot use an index. */
    private static void addLookup(List<Lookup> lookups, @Nullable Origin from, @Nullable Origin to) {
        if (from != null && to != null && from.column().comparesLike(to.column())) {
            lookups.add(new Lookup(from, to));
        }
    }

    private static String adviseIndex(TableDefinitions tables, Definition table, List<Column> lookedUp)
            throws SQLException {
        Set<String> indexed = tables.leadingIndexColumns(table);
        List<Column> columns = lookedUp.stream()
                .filter(column -> !column.isSystem()
                        && INDEXABLE_TYPE.matcher(column.type()).matches())
                .toList();
        if (columns.isEmpty()
                || lookedUp.stream().anyMatch(column -> indexed.contains(column.quoted()) || column.isSystem())
                || table.id().kind() != TableId.Kind.TABLE
                || tables.dialect.estimatedRows(tables.connection, table.quoted()) < SMALL_TABLE) {
            return "";
        }
        String list = columns.stream()
                .map(column -> column.quoted()
                        + (!tables.isPostgres && column.type().endsWith("text") ? "(" + PREFIX_LENGTH + ")" : ""))
                .collect(Collectors.joining(", ", "(", ")"));
        if (table.isPartitioned()) {
            return "An index avoids that. Run this for each partition of " + table.quoted()
                    + ": CREATE INDEX CONCURRENTLY ON partition " + list;
        }
        return "An index avoids that: "
                + (tables.isPostgres
                        ? "CREATE INDEX CONCURRENTLY ON " + table.quoted() + " "
                        : "ALTER TABLE " + table.quoted() + " ADD INDEX ")
                + list;
    }
}
