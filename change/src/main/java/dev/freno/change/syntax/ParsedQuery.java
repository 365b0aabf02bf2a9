package dev.freno.change.syntax;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.SqlTemplate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A flat view of one {@code SELECT}, {@code DELETE} or {@code UPDATE} of a statement's tree, for rewrites that cut and
 * paste tokens. All positions are token indexes, and the end of a range is exclusive.
 *
 * <p>Immutable.
 */
public final class ParsedQuery {
    private static final Set<String> MYSQL_MODIFIERS = Set.of("LOW_PRIORITY", "QUICK", "IGNORE");

    /** The type of join between a table and the preceding tables. The first table and a comma count as inner joins. */
    public enum JoinType {
        INNER,
        LEFT,
        /** A right, full or natural join. */
        OTHER
    }

    /**
     * One item of a {@code FROM} clause: a table, a subquery or a function. All positions are token indexes.
     *
     * @param joinStart the position of the preceding comma or join keywords; equal to {@code start} for the first item
     * @param start the position at which the item begins
     * @param end the position at which the item ends, and its {@code ON} or {@code USING} clause begins
     * @param conditionEnd the end of the {@code ON} or {@code USING} clause; equal to {@code end} if there is no such
     *     clause
     * @param table the table's name as written; empty for a subquery or a function
     * @param alias the alias as written; empty if there is none
     * @param qualifier the name that qualifies the item's columns: the alias, or else the table's name without the
     *     schema
     * @param isBare whether the item is only a name and an alias, without {@code ONLY}, partitions or index hints
     */
    public record FromItem(
            JoinType join,
            int joinStart,
            int start,
            int end,
            int conditionEnd,
            String table,
            String alias,
            String qualifier,
            boolean isBare) {}

    /** A range of tokens in a statement. The end is exclusive. */
    public record TokenRange(int start, int end) {}

    /**
     * An equality of two columns, such as {@code a.id = b.parent}. Each side holds the unquoted parts of a column name.
     */
    public record ColumnEquality(List<String> left, List<String> right) {}

    public final SqlTemplate sql;

    /** The token index of the query's {@code SELECT}, {@code DELETE} or {@code UPDATE} keyword. */
    public final int verb;

    /**
     * The token index of the query's {@code WHERE} keyword; equal to {@link #tail} if there is no {@code WHERE} clause.
     */
    public final int where;

    /**
     * The token index of the first clause after {@code WHERE}, such as {@code ORDER BY}; the query's end if there is
     * none.
     */
    public final int tail;

    public final int end;
    public final List<FromItem> sources;
    private final int group;
    private final RowSelection node;

    /**
     * Parses a statement, and locates the query that begins at a token.
     *
     * @throws RefusedException if the statement is not in the grammar, or if no such query begins at the token
     */
    public ParsedQuery(SqlTemplate sql, int verb) {
        this(sql.tree().descendants(RowSelection.class).stream()
                .filter(query -> verbOf(query) == verb)
                .findFirst()
                .orElseThrow(() -> RefusedException.ofStatement(
                        Reason.UNSUPPORTED_SYNTAX, "freno cannot split this form of statement", sql)));
    }

    private ParsedQuery(RowSelection node) {
        this.node = node;
        this.sql = node.span().source();
        this.verb = verbOf(node);
        this.group = sql.tokens.get(verb).group();
        this.end = group < 0 ? sql.tokens.size() : sql.findClosingParenthesis(group);
        Expression condition = node.where();
        this.tail = condition == null
                ? endOfClausesBeforeWhere(node)
                : condition.span().end();
        this.where = condition == null ? tail : condition.span().start() - 1;
        List<FromItem> items = new ArrayList<>();
        for (TableSource source : node.from()) {
            int start = source.span().start();
            addJoins(source, !items.isEmpty() && sql.tokenEquals(start - 1, ",") ? start - 1 : start, items);
        }
        this.sources = List.copyOf(items);
    }

    private static int verbOf(RowSelection query) {
        With with = query instanceof SqlStatement statement ? statement.with() : null;
        return with == null ? query.span().start() : with.span().end();
    }

    private static int endOfClausesBeforeWhere(RowSelection query) {
        List<? extends Node> leading = query instanceof SqlStatement.Update update
                ? update.assignments()
                : query instanceof QueryBody.Select select ? select.items() : List.of();
        return Stream.concat(leading.stream(), query.from().stream())
                .mapToInt(part -> part.span().end())
                .max()
                .orElse(query.span().end());
    }

    /** Returns all queries of a statement, including subqueries, in the order in which they begin. */
    public static List<ParsedQuery> findAllQueries(SqlTemplate statement) {
        return statement.tree().descendants(RowSelection.class).stream()
                .map(ParsedQuery::new)
                .filter(query -> !query.startsWithKeyword("TABLE"))
                .sorted(Comparator.comparingInt(query -> query.verb))
                .toList();
    }

    /** Returns the names, as written, of the tables in which a statement updates or deletes rows. */
    public static List<String> findChangedTables(SqlTemplate statement) {
        List<String> tables = new ArrayList<>();
        for (SqlStatement part : statement.tree().descendants(SqlStatement.class)) {
            if (part instanceof SqlStatement.Merge merge) {
                tables.add(merge.target().name().text());
            } else if (part instanceof SqlStatement.Delete delete) {
                delete.targets().forEach(target -> tables.add(target.name().text()));
            } else if (part instanceof SqlStatement.Update update) {
                List<TableSource.Factor> factors = update.factors();
                for (TableSource.Factor factor : statement.isPostgres() ? factors.subList(0, 1) : factors) {
                    boolean isAssigned = statement.isPostgres()
                            || factors.size() == 1
                            || update.assignments().stream()
                                    .anyMatch(assignment -> assignment
                                            .columns()
                                            .get(0)
                                            .qualifier()
                                            .equalsIgnoreCase(factor.qualifier()));
                    if (isAssigned && factor instanceof TableSource.Table table) {
                        tables.add(table.name().text());
                    }
                }
            }
        }
        return tables;
    }

    private static @Nullable Name nameOf(TableSource source) {
        return source instanceof TableSource.Table table
                ? table.name()
                : source instanceof TableSource.CteReference cte ? cte.name() : null;
    }

    private boolean isAtTopLevel(int token) {
        return sql.tokens.get(token).group() == group;
    }

    /**
     * Returns the index of the first of these keywords in a token range, ignoring nested parentheses. Returns the end
     * of the range if no keyword is found.
     */
    public int findKeyword(int from, int to, String... keywords) {
        return Math.min(to, sql.findKeyword(from, group, Set.of(keywords)));
    }

    public boolean startsWithKeyword(String verbName) {
        return sql.tokenEquals(verb, verbName);
    }

    public boolean hasWhere() {
        return where < tail;
    }

    /** Returns the text of the query's {@code WHERE} condition; empty if there is none. */
    public String whereCondition() {
        return sql.textOfTokenRange(where + 1, tail);
    }

    /** Returns the token index after the query's first keyword and MySQL's modifiers, such as {@code DELETE IGNORE}. */
    public int tokenIndexAfterModifiers() {
        int position = verb + 1;
        while (!sql.isPostgres() && sql.isKeyword(position, MYSQL_MODIFIERS)) {
            position++;
        }
        return position;
    }

    /** Returns the token range of the assignments in the {@code SET} clause of an {@code UPDATE}. */
    public TokenRange assignments() {
        int set = findKeyword(verb, where, "SET");
        return new TokenRange(set + 1, findKeyword(set, where, "FROM"));
    }

    /** Adds a chain of joins from left to right. Joins that are nested on the right side count as one item. */
    private void addJoins(TableSource source, int joinStart, List<FromItem> items) {
        Deque<TableSource.Join> joins = new ArrayDeque<>();
        TableSource first = source;
        while (first instanceof TableSource.Join join) {
            joins.push(join);
            first = join.left();
        }
        items.add(toFromItem(first, JoinType.INNER, joinStart, first.span().end()));
        for (TableSource.Join join : joins) {
            JoinType type =
                    switch (join.type()) {
                        case INNER -> JoinType.INNER;
                        case LEFT -> JoinType.LEFT;
                        case RIGHT, FULL -> JoinType.OTHER;
                    };
            boolean isPlain = !join.isNatural() && !(join.right() instanceof TableSource.Join);
            items.add(toFromItem(
                    join.right(),
                    isPlain ? type : JoinType.OTHER,
                    join.left().span().end(),
                    join.span().end()));
        }
    }

    private FromItem toFromItem(TableSource source, JoinType join, int joinStart, int conditionEnd) {
        Span span = source.span();
        Name name = nameOf(source);
        TableSource.Alias alias = source instanceof TableSource.Factor factor
                ? factor.alias()
                : source instanceof TableSource.Group joins ? joins.alias() : null;
        String aliasText = alias == null ? "" : alias.name().text();
        if (name == null || sql.tokenEquals(span.start() + 1, "(")) {
            return new FromItem(
                    join, joinStart, span.start(), span.end(), conditionEnd, "", aliasText, aliasText, false);
        }
        int nameEnd = name.span().end();
        int bareEnd = alias == null ? nameEnd : nameEnd + (sql.tokenEquals(nameEnd, "AS") ? 2 : 1);
        return new FromItem(
                join,
                joinStart,
                span.start(),
                span.end(),
                conditionEnd,
                name.text(),
                aliasText,
                alias == null ? sql.textOfTokenRange(nameEnd - 1, nameEnd) : aliasText,
                name.span().start() == span.start() && span.end() == bareEnd);
    }

    /** Returns the query's tables and joins as text that can follow {@code FROM} in a {@code SELECT}. */
    public String fromClause() {
        FromItem first = sources.get(0);
        int last = sources.get(sources.size() - 1).conditionEnd();
        return sql.isPostgres() && !startsWithKeyword("SELECT") && sources.size() > 1
                ? sql.textOfTokenRange(first.start(), first.end()) + ", "
                        + sql.textOfTokenRange(sources.get(1).start(), last)
                : sql.textOfTokenRange(first.start(), last);
    }

    /** Returns the subquery of a derived table in the {@code FROM} clause; null for a plain table or a function. */
    public @Nullable ParsedQuery subquery(FromItem source) {
        return node.descendants(QueryBody.Select.class).stream()
                .filter(select -> sql.tokenEquals(source.start(), "(")
                        && select.span().start() == source.start() + 1
                        && sql.tokenEquals(source.start() + 1, "SELECT"))
                .findFirst()
                .map(ParsedQuery::new)
                .orElse(null);
    }

    /**
     * Returns whether an unquoted name is the alias or table name that qualifies the columns of a {@code FROM} item.
     */
    public boolean isTableNameOrAlias(String name, FromItem source) {
        return !source.qualifier().isEmpty()
                && sql.unquoteIdentifier(source.qualifier()).equalsIgnoreCase(name);
    }

    /** Returns whether a possibly qualified name can refer to the given column of a {@code FROM} item. */
    public boolean refersToColumn(List<String> name, FromItem source, String column) {
        return !name.isEmpty()
                && name.get(name.size() - 1).equalsIgnoreCase(column)
                && (name.size() == 1 || isTableNameOrAlias(name.get(name.size() - 2), source));
    }

    /**
     * Returns the tables whose rows a {@code DELETE} or {@code UPDATE} changes; empty if a target cannot be identified.
     */
    public List<FromItem> changedTables() {
        if (sql.isPostgres() || sources.size() <= 1) {
            return sources.stream().limit(1).toList();
        }
        List<FromItem> targets = new ArrayList<>();
        List<String> qualifiers = node instanceof SqlStatement.Delete delete
                ? delete.targets().stream().map(TableSource.Table::qualifier).toList()
                : node instanceof SqlStatement.Update update
                        ? update.assignments().stream()
                                .map(assignment -> assignment.columns().get(0).qualifier())
                                .toList()
                        : List.of();
        for (String qualifier : qualifiers) {
            List<FromItem> named = sources.stream()
                    .filter(source -> isTableNameOrAlias(qualifier, source))
                    .toList();
            if (named.size() != 1) {
                return List.of();
            }
            targets.addAll(named);
        }
        return targets.stream().distinct().toList();
    }

    /** Splits a comma-separated list of tokens into its items, ignoring commas in nested parentheses. */
    public List<TokenRange> splitAtCommas(TokenRange list) {
        List<TokenRange> items = new ArrayList<>();
        int start = list.start();
        for (int i = start; i <= list.end(); i++) {
            if (i == list.end() || (isAtTopLevel(i) && sql.tokenEquals(i, ","))) {
                items.add(new TokenRange(start, i));
                start = i + 1;
            }
        }
        return items;
    }

    /** Splits a condition at its top-level {@code AND} operators. Every matching row satisfies each of the parts. */
    public List<TokenRange> conjuncts(int from, int to) {
        return Conjuncts.split(new Span(sql, from, to)).stream()
                .map(term -> new TokenRange(term.start(), term.end()))
                .toList();
    }

    /**
     * Returns the column equalities that hold in every result row to which the given table contributes: those in the
     * {@code WHERE} clause, in inner joins, and in the table's own join. Each equality is returned in both directions.
     */
    public List<ColumnEquality> columnEqualities(FromItem source) {
        List<TokenRange> conditions = new ArrayList<>(conjuncts(where + 1, tail));
        List<ColumnEquality> equalities = new ArrayList<>();
        for (FromItem joined : sources) {
            boolean holds =
                    joined.join() == JoinType.INNER || (joined.join() == JoinType.LEFT && joined.equals(source));
            if (holds && sql.tokenEquals(joined.end(), "ON")) {
                conditions.addAll(conjuncts(joined.end() + 1, joined.conditionEnd()));
            } else if (holds
                    && joined.end() < joined.conditionEnd()
                    && !joined.qualifier().isEmpty()) {
                // JOIN … USING (a, b) implies one equality for each listed column.
                for (int i = joined.end() + 2; i < sql.findClosingParenthesis(joined.end() + 1); i += 2) {
                    List<String> column = sql.qualifiedNameAt(i);
                    addSymmetricEquality(
                            equalities, List.of(sql.unquoteIdentifier(joined.qualifier()), column.get(0)), column);
                }
            }
        }
        for (TokenRange condition : conditions) {
            List<String> left = sql.qualifiedNameAt(condition.start());
            int sign = condition.start() + 2 * left.size() - 1;
            List<String> right = sql.qualifiedNameAt(sign + 1);
            if (!left.isEmpty()
                    && sql.tokenEquals(sign, "=")
                    && !right.isEmpty()
                    && sign + 2 * right.size() == condition.end()) {
                addSymmetricEquality(equalities, left, right);
            }
        }
        return equalities;
    }

    private static void addSymmetricEquality(List<ColumnEquality> equalities, List<String> left, List<String> right) {
        equalities.add(new ColumnEquality(left, right));
        equalities.add(new ColumnEquality(right, left));
    }

    /**
     * Returns the whole statement, with {@code alias.{chunk}} for the given table added to this query's {@code WHERE}.
     */
    public String withChunkPlaceholder(FromItem source) {
        return withCondition(source.qualifier() + "." + SqlTemplate.CHUNK);
    }

    /** Returns the whole statement, with a condition added to this query's {@code WHERE} clause by {@code AND}. */
    public String withCondition(String added) {
        return sql.replaceTokens(where, tail, "WHERE " + (hasWhere() ? "(" + whereCondition() + ") AND " : "") + added);
    }
}
