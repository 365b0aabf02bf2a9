package dev.freno.change.script;

import dev.freno.change.script.StatementSafetyChecks.RefusalReason;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.ColumnEquality;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@code LIMIT} on the rows that a statement changes or copies. In {@code DELETE … WHERE old LIMIT 1000}, it is the size
 * of a loop's batch, and freno suggests the statement without it. In {@code DELETE … ORDER BY created LIMIT 1000}, it
 * selects the rows, and the statement without it would empty the table. Immutable.
 */
final class BatchLimit {
    /** How many later statements of a script can belong to the body of the same loop. */
    private static final int MAX_STATEMENTS_OF_LOOP = 10;

    /** Returns the quoted columns of a table's unique key; none if there is no such key. */
    interface KeyFinder {
        List<String> findKey(String table) throws SQLException;
    }

    private final SqlTemplate sql;
    private final SqlStatement limited;
    private final RowSelection rows;
    private final Query.Limit limit;
    private final Query.@Nullable OrderBy orderBy;

    private BatchLimit(SqlStatement limited) {
        this.sql = limited.span().source();
        this.limited = limited;
        if (limited instanceof Query query) {
            this.rows = Objects.requireNonNull(findSelectBesideLimit(query));
            this.limit = Objects.requireNonNull(query.limit());
            this.orderBy = query.orderBy();
        } else {
            RowChange change = (RowChange) limited;
            this.rows = change;
            this.limit = Objects.requireNonNull(change.limit());
            this.orderBy = change.orderBy();
        }
    }

    /** Returns the first such {@code LIMIT} of a statement; null if there is none. */
    static @Nullable BatchLimit findIn(SqlTemplate statement) {
        return statement.tree().descendants(SqlStatement.class).stream()
                .filter(BatchLimit::hasBatchLimit)
                .findFirst()
                .map(BatchLimit::new)
                .orElse(null);
    }

    /** Explains the refusal, and suggests the statement without the {@code LIMIT} only for the body of a loop. */
    RefusalReason refuse(List<SqlTemplate> later, KeyFinder keys) throws SQLException {
        String howToKeep = !(sql.tree() instanceof RowChange)
                ? "run the statement with " + (sql.isPostgres() ? "psql" : "mysql")
                : limited instanceof Query
                        ? "add OFFSET 0 to the LIMIT"
                        : "select them by a unique key: WHERE id IN (SELECT * FROM (SELECT id FROM … LIMIT … OFFSET 0) AS chosen)";
        if (belongsToLoop(later, keys)) {
            return new RefusalReason(
                    "a statement with LIMIT is usually the body of a loop. freno is that loop: without the LIMIT, it"
                            + " changes all rows that match, and chooses the size of the chunks. "
                            + adviseRepeating(keys)
                            + "To change only as many rows as the LIMIT says, " + howToKeep,
                    removeLimit());
        }
        return new RefusalReason(
                "freno does not guess whether this LIMIT selects the rows, or is left from a loop. Remove it to change"
                        + " all rows that match. To change only as many rows as the LIMIT says, " + howToKeep,
                sql.tree() instanceof RowChange ? keepLimit(keys) : null);
    }

    /** A loop that deletes orphans also deletes the rows that its earlier batches have orphaned, and one job does not. */
    private String adviseRepeating(KeyFinder keys) throws SQLException {
        boolean readsOtherRows = sql.tree().descendants(Table.class).size() > (limited instanceof Query ? 2 : 1);
        return readsOtherRows && !continuesAfterKey(keys)
                ? "If the condition reads other rows that the statement changes, each run can make further rows match:"
                        + " then repeat the command until it changes no row. "
                : "";
    }

    /** Whether the statement is a copy of a certain number of rows, which only the database's client can run. */
    boolean needsClient(List<SqlTemplate> later, KeyFinder keys) throws SQLException {
        return !(sql.tree() instanceof RowChange) && !belongsToLoop(later, keys);
    }

    /** Whether repeating the script would reach all matching rows, and the {@code LIMIT} has no other evident purpose. */
    private boolean belongsToLoop(List<SqlTemplate> later, KeyFinder keys) throws SQLException {
        if (limit.values().stream().allMatch(value -> value.text().equals("1"))) {
            return false;
        }
        Span locking = limited instanceof Query query ? query.locking() : null;
        if (locking != null && locking.tokens().stream().anyMatch(token -> token.matches("LOCKED"))) {
            return true;
        }
        if (orderBy != null && rows.where() == null) {
            return false;
        }
        List<SqlStatement> following = later.stream()
                .limit(MAX_STATEMENTS_OF_LOOP)
                .flatMap(BatchLimit::parseIfChange)
                .toList();
        return following.stream().noneMatch(this::keepsCopiedRows)
                && (makesRoomForNextBatch(sql.tree())
                        || following.stream().anyMatch(this::makesRoomForNextBatch)
                        || continuesAfterKey(keys));
    }

    private static Stream<SqlStatement> parseIfChange(SqlTemplate statement) {
        try {
            return StatementKind.of(statement) == StatementKind.CHANGE ? Stream.of(statement.tree()) : Stream.empty();
        } catch (RefusedException refusedInItsOwnPlace) {
            return Stream.empty();
        }
    }

    /** Whether this statement is a copy, and a later one reads it as in {@code id NOT IN (SELECT id FROM kept)}. */
    private boolean keepsCopiedRows(SqlStatement later) {
        return sql.tree() instanceof SqlStatement.Insert copy && ExcludedRows.mayExcludeRowsOf(later, copy.target());
    }

    /** Recognises keyset pagination, as in {@code WHERE id > 5000 ORDER BY id}. */
    private boolean continuesAfterKey(KeyFinder keys) throws SQLException {
        Name column = orderBy == null ? null : orderBy.keys().get(0).value().asName();
        return column != null
                && rows.whereTerms().stream()
                        .anyMatch(term -> term.text().matches("(?is)" + Pattern.quote(column.text()) + " ?[<>].*"))
                && !rows.fromItems().isEmpty()
                && keys.findKey(rows.fromItems().get(0).table()).stream()
                        .map(sql::unquoteIdentifier)
                        .anyMatch(column.last()::equalsIgnoreCase);
    }

    /** Whether a statement keeps the rows of this batch from being selected again. */
    private boolean makesRoomForNextBatch(SqlStatement tree) {
        List<Node> filters = new ArrayList<>(rows.from());
        filters.addAll(rows.whereTerms());
        for (SqlStatement change : tree.descendants(SqlStatement.class)) {
            if ((change instanceof SqlStatement.Delete delete && readsAny(rows, delete.targets()))
                    || (change instanceof SqlStatement.Insert insert && readsAny(rows, List.of(insert.target())))
                    || (change instanceof SqlStatement.Update update
                            && !Collections.disjoint(findAssignedColumns(update), findNames(filters)))) {
                return true;
            }
        }
        return false;
    }

    private static boolean readsAny(Node query, List<Table> tables) {
        return query.descendants(Table.class).stream()
                .anyMatch(read -> tables.stream()
                        .anyMatch(table ->
                                table.name().last().equalsIgnoreCase(read.name().last())));
    }

    /** Returns the columns that an update assigns, in lower case. */
    static Set<String> findAssignedColumns(SqlStatement.Update update) {
        return toLowerCase(update.assignments().stream().flatMap(assignment -> assignment.columns().stream()));
    }

    /** Returns the columns and other names in the expressions of some nodes, in lower case. */
    static Set<String> findNames(List<? extends Node> nodes) {
        return toLowerCase(nodes.stream()
                .flatMap(node -> node.descendants(Expression.class).stream())
                .flatMap(expression -> expression.names().stream()));
    }

    private static Set<String> toLowerCase(Stream<Name> names) {
        return names.map(name -> name.last().toLowerCase(Locale.ROOT)).collect(Collectors.toCollection(HashSet::new));
    }

    /** Removes the {@code LIMIT}, along with {@code ORDER BY} and {@code FOR UPDATE SKIP LOCKED}. */
    private String removeLimit() {
        if (limited instanceof RowChange change) {
            return sql.replaceTokens(change.whereClause().end(), StatementSafetyChecks.endBeforeReturning(change), "");
        }
        // Keep the ORDER BY that determines the row which DISTINCT ON returns.
        Node kept = orderBy != null && !((Select) rows).distinctOn().isEmpty() ? orderBy : ((Query) limited).body();
        return sql.replaceTokens(kept.span().end(), limited.span().end(), "");
    }

    /** Returns a statement that changes the same rows, and that freno accepts; null if the table has no key. */
    private @Nullable String keepLimit(KeyFinder keys) throws SQLException {
        String withOffset = limit.span().tokens().get(0).matches("LIMIT")
                ? limit.text() + " OFFSET 0"
                : "OFFSET 0 ROWS " + limit.text();
        if (limited instanceof Query) {
            return limit.span().replaceWith(withOffset);
        }
        List<FromItem> items = rows.fromItems();
        String key =
                items.size() == 1 ? String.join(", ", keys.findKey(items.get(0).table())) : "";
        Span clauses = new Span(sql, rows.whereClause().start(), limit.span().start());
        return key.isEmpty()
                ? null
                : sql.replaceTokens(
                        clauses.start(),
                        limit.span().end(),
                        "WHERE (" + key + ") IN (SELECT * FROM (SELECT " + key + " FROM " + rows.fromText() + " "
                                + clauses.text() + " " + withOffset + ") AS chosen)");
    }

    /**
     * Returns whether a query has a {@code LIMIT} on the rows to change, as the body of a manual batching loop does. A
     * {@code LIMIT} that selects the rows to keep does not count: one with an offset, one inside {@code NOT IN} or an
     * outer join, or one in a scalar subquery.
     */
    private static boolean hasBatchLimit(SqlStatement part) {
        if (part instanceof RowChange change) {
            return isLimitWithoutOffset(change.limit());
        }
        if (!(part instanceof Query query) || !isLimitWithoutOffset(query.limit())) {
            return false;
        }
        Select select = findSelectBesideLimit(query);
        return select != null && selectsRowsToChange(query.span().source(), select.verbIndex());
    }

    private static boolean isLimitWithoutOffset(Query.@Nullable Limit limit) {
        return limit != null && !limit.hasOffset();
    }

    /** Returns the {@code SELECT} of a query, or the first one of its {@code UNION} that is not in parentheses. */
    private static @Nullable Select findSelectBesideLimit(Query query) {
        List<QueryBody> parts =
                query.body() instanceof QueryBody.SetOperation union ? union.operands() : List.of(query.body());
        return parts.stream()
                .filter(Select.class::isInstance)
                .map(Select.class::cast)
                .findFirst()
                .orElse(null);
    }

    private static boolean selectsRowsToChange(SqlTemplate sql, int verb) {
        int open = sql.tokens.get(verb).group();
        int outerVerb = open < 0 ? -1 : sql.enclosingQueryStart(open);
        if (!sql.tokenEquals(verb, "SELECT") || open < 0 || sql.isKeyword(outerVerb, Set.of("INSERT", "REPLACE"))) {
            return true;
        }
        RowSelection outer = sql.tree().descendants(RowSelection.class).stream()
                .filter(query -> query.verbIndex() == outerVerb)
                .findFirst()
                .orElse(null);
        if (outer == null) {
            return false; // The subquery belongs to a MERGE, or to a WITH clause that could not be inlined.
        }
        int before = open - 1;
        while (sql.tokenEquals(before, "(") || sql.tokenEquals(before, "ARRAY")) {
            before--;
        }
        boolean isMembership = (sql.tokenEquals(before, "IN") && !sql.tokenEquals(before - 1, "NOT"))
                || (sql.tokenEquals(before, "ANY") && sql.tokenEquals(before - 1, "="));
        boolean isRequired = outer.whereTerms().stream()
                .map(Expression::span)
                .anyMatch(part -> part.start() < open && open < part.end() && !sql.tokenEquals(part.start(), "NOT"));
        boolean isJoined = outer.fromItems().stream()
                .anyMatch(item -> item.span().start() == open
                        && item.isInnerJoined()
                        && (outer.fromItems().size() == 1
                                || !item.using().isEmpty()
                                || isJoinedByEquality(outer, item)));
        return ((isMembership && isRequired) || isJoined) && selectsRowsToChange(sql, outerVerb);
    }

    private static boolean isJoinedByEquality(RowSelection outer, FromItem item) {
        return ColumnEquality.findFor(outer, item).stream()
                .anyMatch(equality -> equality.left().size() == 1 || equality.startsAt(item));
    }
}
