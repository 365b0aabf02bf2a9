package dev.freno.change.cost;

import dev.freno.change.cost.TableDefinitions.Column;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.table.TableKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A restriction of one table of a query to the rows that the current chunk needs. */
sealed interface TableLimit {
    RowSelection query();

    Table table();

    /** Returns conditions that exclude each other, and that together select the needed rows. */
    List<String> conditions(TableKey key);

    /** The table is the chunk's own, and only the chunk's rows are needed. */
    record SameRows(RowSelection query, Table table) implements TableLimit {
        @Override
        public List<String> conditions(TableKey key) {
            return List.of(Scope.qualifierAsWritten(table) + "." + SqlTemplate.CHUNK);
        }
    }

    /**
     * An expression on the limited table, which must have the value of an expression on one of the chunk's rows.
     *
     * @param column the column of the limited table; null for another expression
     * @param chunkColumn the column of the chunk's table; null for another expression
     * @param canBeNull whether NULL must match NULL, as in {@code GROUP BY}
     */
    record Value(
            String sql,
            String chunkSql,
            @Nullable Column column,
            @Nullable Column chunkColumn,
            boolean canBeNull) {}

    /**
     * Only the rows that share some values with one of the chunk's rows are needed.
     *
     * @param chunkAlias the alias of the chunk's table in {@link Value#chunkSql}
     * @param hasIndex whether an index of the limited table begins with one of the values
     */
    record SameValues(RowSelection query, Table table, String chunkAlias, List<Value> values, boolean hasIndex)
            implements TableLimit {
        /**
         * Builds a derived table of the needed rows for MySQL, which uses no index for {@code IN (SELECT …)} within an
         * {@code UPDATE}. The order of the join is fixed, because a large delete distorts the table's statistics.
         */
        String asJoin(TableKey key) {
            List<String> selected = new ArrayList<>();
            List<String> comparisons = new ArrayList<>();
            for (Value value : values) {
                String label = "freno_" + selected.size();
                selected.add(value.chunkSql() + " AS " + label);
                comparisons.add(value.sql() + (value.canBeNull() ? " <=> " : " = ") + "freno_groups." + label);
            }
            String qualifier = Scope.qualifierAsWritten(table);
            return "(SELECT " + qualifier + ".* FROM (SELECT DISTINCT " + String.join(", ", selected) + " FROM "
                    + key.table() + " " + chunkAlias
                    + " WHERE " + chunkAlias + "." + SqlTemplate.CHUNK + ") freno_groups "
                    + (hasIndex ? "STRAIGHT_JOIN " : "JOIN ")
                    + table.text() + " ON " + String.join(" AND ", comparisons) + ") AS " + qualifier;
        }

        /**
         * Builds, for PostgreSQL, one condition for each combination of values that are NULL. A single condition with {@code OR} or
         * {@code IS NOT DISTINCT FROM} could not use an index.
         */
        @Override
        public List<String> conditions(TableKey key) {
            List<Value> nullable = values.stream().filter(Value::canBeNull).toList();
            List<String> conditions = new ArrayList<>();
            for (int pattern = 0; pattern < 1 << nullable.size(); pattern++) {
                List<Value> compared = new ArrayList<>(values);
                StringBuilder nullTests = new StringBuilder();
                for (int i = 0; i < nullable.size(); i++) {
                    String isNull = nullable.get(i).sql() + " IS NULL";
                    if ((pattern & (1 << i)) != 0) {
                        compared.remove(nullable.get(i));
                        nullTests.append(" AND ").append(isNull);
                    } else {
                        // A value of a composite type can be equal to itself, and still pass IS NULL.
                        nullTests.append(" AND NOT (").append(isNull).append(")");
                    }
                }
                String rows = " FROM " + key.table() + " " + chunkAlias + " WHERE " + chunkAlias + "."
                        + SqlTemplate.CHUNK + nullTests;
                conditions.add((compared.isEmpty()
                                ? "(SELECT COUNT(*)" + rows + ") > 0"
                                : "(" + join(compared, Value::sql) + ") IN (SELECT " + join(compared, Value::chunkSql)
                                        + rows + ")")
                        + nullTests);
            }
            return conditions;
        }

        private static String join(List<Value> values, Function<Value, String> sql) {
            return values.stream().map(sql).collect(Collectors.joining(", "));
        }
    }

    /**
     * Adds limits to their statement. A single condition goes into the {@code WHERE} clause. With several, the table is
     * replaced by their {@code UNION ALL}, and on MySQL by a join.
     */
    static SqlTemplate applyAll(SqlTemplate statement, List<TableLimit> limits, TableKey key) {
        TextEdits edits = new TextEdits(statement);
        Map<RowSelection, List<String>> added = new LinkedHashMap<>();
        for (TableLimit limit : limits) {
            if (limit instanceof SameValues sameValues && !statement.isPostgres()) {
                edits.replace(limit.table().span(), sameValues.asJoin(key));
                continue;
            }
            List<String> conditions = limit.conditions(key);
            if (conditions.size() == 1) {
                added.computeIfAbsent(limit.query(), unused -> new ArrayList<>())
                        .addAll(conditions);
                continue;
            }
            boolean needsCtid = limit.query().span().tokens().stream().anyMatch(token -> token.matches("ctid"));
            String select = "SELECT " + (needsCtid ? "ctid, *" : "*") + " FROM "
                    + limit.table().text() + " WHERE ";
            edits.replace(
                    limit.table().span(),
                    "(" + select + String.join(" UNION ALL " + select, conditions) + ") AS "
                            + Scope.qualifierAsWritten(limit.table()));
        }
        added.forEach((query, conditions) -> {
            Expression where = query.where();
            String all = String.join(" AND ", conditions);
            if (where == null) {
                edits.insertAfter(query.from().get(query.from().size() - 1).span(), " WHERE " + all);
            } else {
                edits.insertBefore(where.span(), " (");
                edits.insertAfter(where.span(), ") AND " + all + " ");
            }
        });
        return statement.of(edits.apply(new Span(statement, 0, statement.tokens.size())));
    }
}
