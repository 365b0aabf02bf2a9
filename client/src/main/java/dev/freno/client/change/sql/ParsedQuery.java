package dev.freno.client.change.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Locates the clauses of one {@code SELECT}, {@code DELETE} or {@code UPDATE} within a tokenized statement. All
 * positions are token indexes, and the end of a range is exclusive. The syntax is not validated here, but by the
 * database.
 *
 * <p>Immutable.
 */
public final class ParsedQuery {
    private static final Set<String> JOIN_WORDS = Set.of("NATURAL", "LEFT", "RIGHT", "FULL", "INNER", "CROSS", "OUTER");
    private static final Set<String> MYSQL_MODIFIERS = Set.of("LOW_PRIORITY", "QUICK", "IGNORE");
    private static final Set<String> NOT_ALIASES = Set.of("USE", "FORCE", "IGNORE", "PARTITION", "TABLESAMPLE", "FOR");
    private static final Set<String> LAST_CLAUSES =
            Set.of("HAVING", "LIMIT", "FETCH", "UNION", "EXCEPT", "INTERSECT", "RETURNING");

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

    public ParsedQuery(SqlTemplate sql, int verb) {
        this.sql = sql;
        this.verb = verb;
        this.group = sql.tokens.get(verb).group();
        this.end = group < 0 ? sql.tokens.size() : sql.findClosingParenthesis(group);
        this.tail = IntStream.range(verb + 1, end)
                .filter(i -> isAtTopLevel(i) && startsClauseAfterWhere(i))
                .findFirst()
                .orElse(end);
        this.where = findKeyword(verb, tail, "WHERE");
        this.sources = List.copyOf(parseFromItems());
    }

    /** Returns all queries of a statement, including subqueries, in the order in which they begin. */
    public static List<ParsedQuery> findAllQueries(SqlTemplate statement) {
        return IntStream.range(0, statement.tokens.size())
                .filter(i -> statement.beginsQuery(i) && statement.isKeyword(i, Set.of("SELECT", "DELETE", "UPDATE")))
                .mapToObj(i -> new ParsedQuery(statement, i))
                .toList();
    }

    private boolean isAtTopLevel(int token) {
        return sql.tokens.get(token).group() == group;
    }

    private boolean startsClauseAfterWhere(int i) {
        return sql.isKeyword(i, LAST_CLAUSES)
                || (sql.isKeyword(i, Set.of("GROUP", "ORDER")) && sql.tokenEquals(i + 1, "BY"))
                || (sql.isKeyword(i, Set.of("OFFSET")) && sql.isPostgres())
                || (sql.tokenEquals(i, "WINDOW") && sql.tokenEquals(i + 2, "AS"))
                || (sql.tokenEquals(i, "FOR") && sql.isKeyword(i + 1, Set.of("UPDATE", "SHARE", "NO", "KEY")))
                || (sql.tokenEquals(i, "LOCK") && sql.tokenEquals(i + 1, "IN"))
                || (sql.tokenEquals(i, "ON")
                        && sql.isKeyword(i + 1, Set.of("CONFLICT", "DUPLICATE"))
                        && !sql.tokenEquals(i + 2, "."));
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

    /**
     * Returns the token index of the {@code USING} in {@code DELETE … USING} (not of a join), or else the index of
     * {@code WHERE}.
     */
    private int findUsingKeywordOfDelete() {
        int using = findKeyword(verb, where, "USING");
        return using < findKeyword(verb, where, "JOIN") ? using : where;
    }

    private List<FromItem> parseFromItems() {
        List<FromItem> found = new ArrayList<>();
        int from = findKeyword(verb, where, "FROM");
        if (startsWithKeyword("UPDATE")) {
            parseFromItems(tokenIndexAfterModifiers(), findKeyword(verb, where, "SET"), found);
            parseFromItems(from + 1, where, found);
        } else if (startsWithKeyword("DELETE") && findUsingKeywordOfDelete() < where) {
            if (sql.isPostgres()) {
                parseFromItems(from + 1, findUsingKeywordOfDelete(), found);
            }
            parseFromItems(findUsingKeywordOfDelete() + 1, where, found);
        } else {
            parseFromItems(from + 1, where, found);
        }
        return found;
    }

    private void parseFromItems(int from, int to, List<FromItem> found) {
        int joinStart = from;
        int start = from;
        for (int i = from; i <= to && start < to; i++) {
            boolean isJoin = i < to && isAtTopLevel(i) && sql.isKeyword(i, Set.of("JOIN", "STRAIGHT_JOIN"));
            if (i == to || isJoin || (isAtTopLevel(i) && sql.tokenEquals(i, ","))) {
                int next = i;
                while (isJoin && sql.isKeyword(next - 1, JOIN_WORDS)) {
                    next--;
                }
                found.add(parseFromItem(joinStart, start, next));
                joinStart = next;
                start = i + 1;
            }
        }
    }

    private FromItem parseFromItem(int joinStart, int start, int conditionEnd) {
        int sourceEnd = findKeyword(start, conditionEnd, "ON", "USING");
        int nameStart = sql.isKeyword(start, Set.of("ONLY", "LATERAL")) ? start + 1 : start;
        int nameEnd = nameStart + Math.max(0, 2 * sql.qualifiedNameAt(nameStart).size() - 1);
        boolean isTable = nameEnd > nameStart && !sql.tokenEquals(nameEnd, "(");
        int afterName = sql.tokenEquals(nameEnd, "PARTITION") || sql.tokenEquals(nameEnd, "*") ? nameEnd + 1 : nameEnd;
        afterName = sql.tokenEquals(afterName, "(") ? sql.findClosingParenthesis(afterName) + 1 : afterName;
        int aliasAt = sql.tokenEquals(afterName, "AS") ? afterName + 1 : afterName;
        boolean hasAlias =
                aliasAt < sourceEnd && !sql.qualifiedNameAt(aliasAt).isEmpty() && !sql.isKeyword(aliasAt, NOT_ALIASES);
        String alias = hasAlias ? sql.textOfTokenRange(aliasAt, aliasAt + 1) : "";
        JoinType join = findKeyword(joinStart, start, "RIGHT", "FULL", "NATURAL") < start
                ? JoinType.OTHER
                : findKeyword(joinStart, start, "LEFT") < start ? JoinType.LEFT : JoinType.INNER;
        return new FromItem(
                join,
                joinStart,
                start,
                sourceEnd,
                conditionEnd,
                isTable ? sql.textOfTokenRange(nameStart, nameEnd) : "",
                alias,
                hasAlias || !isTable ? alias : sql.textOfTokenRange(nameEnd - 1, nameEnd),
                isTable
                        && nameStart == start
                        && afterName == nameEnd
                        && sourceEnd == (hasAlias ? aliasAt + 1 : nameEnd));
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
        return sql.tokenEquals(source.start(), "(") && sql.tokenEquals(source.start() + 1, "SELECT")
                ? new ParsedQuery(sql, source.start() + 1)
                : null;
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
        int from = findKeyword(verb, where, "FROM");
        TokenRange list = startsWithKeyword("UPDATE")
                ? assignments()
                : findUsingKeywordOfDelete() < where
                        ? new TokenRange(from + 1, findUsingKeywordOfDelete())
                        : new TokenRange(tokenIndexAfterModifiers(), from);
        List<FromItem> targets = new ArrayList<>();
        for (TokenRange item : splitAtCommas(list)) {
            List<String> name = sql.qualifiedNameAt(item.start());
            int qualifier = name.size() - (startsWithKeyword("UPDATE") ? 2 : 1);
            List<FromItem> named = sources.stream()
                    .filter(source -> qualifier >= 0 && isTableNameOrAlias(name.get(qualifier), source))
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
        if (from >= to) {
            return List.of();
        }
        if (sql.tokenEquals(from, "(")
                && sql.findClosingParenthesis(from) == to - 1
                && !sql.isKeyword(from + 1, Set.of("SELECT", "WITH"))) {
            return conjuncts(from + 1, to - 1);
        }
        int level = sql.tokens.get(from).group();
        List<Integer> separators = new ArrayList<>();
        boolean isInBetween = false;
        for (int i = from; i < to; i++) {
            if (sql.tokens.get(i).group() != level) {
                continue;
            }
            if (sql.isKeyword(i, Set.of("OR", "XOR", "CASE")) || (sql.tokenEquals(i, "|") && !sql.isPostgres())) {
                return List.of(new TokenRange(from, to));
            }
            if (sql.tokenEquals(i, "AND") && !isInBetween) {
                separators.add(i);
            }
            isInBetween = sql.tokenEquals(i, "BETWEEN") || (isInBetween && !sql.tokenEquals(i, "AND"));
        }
        if (separators.isEmpty()) {
            return List.of(new TokenRange(from, to));
        }
        separators.add(to);
        List<TokenRange> conjuncts = new ArrayList<>();
        int start = from;
        for (int separator : separators) {
            conjuncts.addAll(conjuncts(start, separator));
            start = separator + 1;
        }
        return conjuncts;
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
                for (int i = joined.end() + 2; i < joined.conditionEnd(); i += 2) {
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
