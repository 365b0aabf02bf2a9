package dev.freno.client.change.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The clauses of one {@code SELECT}, {@code DELETE} or {@code UPDATE} within a statement. All positions are indexes of
 * the statement's tokens, and the end of a range is not included. This class does not validate the syntax: the
 * database does.
 *
 * <p>Immutable.
 */
public final class Query {
    private static final Set<String> JOIN_WORDS = Set.of("NATURAL", "LEFT", "RIGHT", "FULL", "INNER", "CROSS", "OUTER");
    private static final Set<String> MYSQL_MODIFIERS = Set.of("LOW_PRIORITY", "QUICK", "IGNORE");
    private static final Set<String> NOT_ALIASES = Set.of("USE", "FORCE", "IGNORE", "PARTITION", "TABLESAMPLE", "FOR");
    private static final Set<String> LAST_CLAUSES =
            Set.of("HAVING", "LIMIT", "FETCH", "UNION", "EXCEPT", "INTERSECT", "RETURNING");

    /** How a source is joined to the sources before it. The first source and a comma count as inner joins. */
    public enum Join {
        INNER,
        LEFT,
        /** A right, full or natural join. */
        OTHER
    }

    /**
     * A table, subquery or function that a query reads.
     *
     * @param joinStart where the comma or the words of the join begin; the same as {@code start} for the first source
     * @param start where the source begins
     * @param end where the source ends, and its {@code ON} or {@code USING} begins
     * @param conditionEnd where its {@code ON} or {@code USING} ends; the same as {@code end} if it has neither
     * @param table the name as it is written; empty for a subquery or a function
     * @param alias as it is written; empty if there is none
     * @param qualifier what qualifies its columns, as it is written: the alias, or else the name without the schema
     * @param isBare whether it consists of a name and an alias alone, without {@code ONLY}, partitions or index hints
     */
    public record Source(
            Join join,
            int joinStart,
            int start,
            int end,
            int conditionEnd,
            String table,
            String alias,
            String qualifier,
            boolean isBare) {}

    /** A range of tokens. */
    public record Span(int start, int end) {}

    /** A condition such as {@code a.id = b.parent}, with the parts of both names and without quotes. */
    public record Equality(List<String> left, List<String> right) {}

    public final Template sql;

    /** The position of {@code SELECT}, {@code DELETE} or {@code UPDATE}. */
    public final int verb;

    /** The position of {@code WHERE}; the same as {@link #tail} if there is none. */
    public final int where;

    /** Where the clauses after the condition begin, such as {@code ORDER BY}; the same as {@link #end} if none do. */
    public final int tail;

    public final int end;
    public final List<Source> sources;
    private final int group;

    public Query(Template sql, int verb) {
        this.sql = sql;
        this.verb = verb;
        this.group = sql.tokens.get(verb).group();
        this.end = group < 0 ? sql.tokens.size() : sql.closing(group);
        this.tail = IntStream.range(verb + 1, end)
                .filter(i -> isOwn(i) && beginsTail(i))
                .findFirst()
                .orElse(end);
        this.where = find(verb, tail, "WHERE");
        this.sources = List.copyOf(readSources());
    }

    /** All queries of a statement, including its subqueries, in the order of their verbs. */
    public static List<Query> allOf(Template statement) {
        return IntStream.range(0, statement.tokens.size())
                .filter(i -> statement.isVerb(i) && statement.isKeyword(i, Set.of("SELECT", "DELETE", "UPDATE")))
                .mapToObj(i -> new Query(statement, i))
                .toList();
    }

    private boolean isOwn(int token) {
        return sql.tokens.get(token).group() == group;
    }

    private boolean beginsTail(int i) {
        return sql.isKeyword(i, LAST_CLAUSES)
                || (sql.isKeyword(i, Set.of("GROUP", "ORDER")) && sql.is(i + 1, "BY"))
                || (sql.isKeyword(i, Set.of("OFFSET")) && sql.isPostgres())
                || (sql.is(i, "WINDOW") && sql.is(i + 2, "AS"))
                || (sql.is(i, "FOR") && sql.isKeyword(i + 1, Set.of("UPDATE", "SHARE", "NO", "KEY")))
                || (sql.is(i, "LOCK") && sql.is(i + 1, "IN"))
                || (sql.is(i, "ON") && sql.isKeyword(i + 1, Set.of("CONFLICT", "DUPLICATE")) && !sql.is(i + 2, "."));
    }

    /** The first of these keywords in a range of this query, outside of parentheses; else the end of the range. */
    public int find(int from, int to, String... keywords) {
        return Math.min(to, sql.find(from, group, Set.of(keywords)));
    }

    public boolean is(String verbName) {
        return sql.is(verb, verbName);
    }

    public boolean hasWhere() {
        return where < tail;
    }

    /** The condition after {@code WHERE}; empty if there is none. */
    public String condition() {
        return sql.text(where + 1, tail);
    }

    /** The position after the verb and MySQL's modifiers, such as {@code IGNORE}. */
    public int afterModifiers() {
        int position = verb + 1;
        while (!sql.isPostgres() && sql.isKeyword(position, MYSQL_MODIFIERS)) {
            position++;
        }
        return position;
    }

    /** The assignments of an {@code UPDATE}. */
    public Span assignments() {
        int set = find(verb, where, "SET");
        return new Span(set + 1, find(set, where, "FROM"));
    }

    /** The position of the {@code USING} of a {@code DELETE}, as opposed to that of a join; else {@link #where}. */
    private int using() {
        int using = find(verb, where, "USING");
        return using < find(verb, where, "JOIN") ? using : where;
    }

    private List<Source> readSources() {
        List<Source> found = new ArrayList<>();
        int from = find(verb, where, "FROM");
        if (is("UPDATE")) {
            readSources(afterModifiers(), find(verb, where, "SET"), found);
            readSources(from + 1, where, found);
        } else if (is("DELETE") && using() < where) {
            if (sql.isPostgres()) {
                readSources(from + 1, using(), found);
            }
            readSources(using() + 1, where, found);
        } else {
            readSources(from + 1, where, found);
        }
        return found;
    }

    private void readSources(int from, int to, List<Source> found) {
        int joinStart = from;
        int start = from;
        for (int i = from; i <= to && start < to; i++) {
            boolean isJoin = i < to && isOwn(i) && sql.isKeyword(i, Set.of("JOIN", "STRAIGHT_JOIN"));
            if (i == to || isJoin || (isOwn(i) && sql.is(i, ","))) {
                int next = i;
                while (isJoin && sql.isKeyword(next - 1, JOIN_WORDS)) {
                    next--;
                }
                found.add(readSource(joinStart, start, next));
                joinStart = next;
                start = i + 1;
            }
        }
    }

    private Source readSource(int joinStart, int start, int conditionEnd) {
        int sourceEnd = find(start, conditionEnd, "ON", "USING");
        int nameStart = sql.isKeyword(start, Set.of("ONLY", "LATERAL")) ? start + 1 : start;
        int nameEnd = nameStart + Math.max(0, 2 * sql.name(nameStart).size() - 1);
        boolean isTable = nameEnd > nameStart && !sql.is(nameEnd, "(");
        int afterName = sql.is(nameEnd, "PARTITION") ? nameEnd + 1 : nameEnd;
        afterName = sql.is(afterName, "(") ? sql.closing(afterName) + 1 : afterName;
        int aliasAt = sql.is(afterName, "AS") ? afterName + 1 : afterName;
        boolean hasAlias = aliasAt < sourceEnd && !sql.name(aliasAt).isEmpty() && !sql.isKeyword(aliasAt, NOT_ALIASES);
        String alias = hasAlias ? sql.text(aliasAt, aliasAt + 1) : "";
        Join join = find(joinStart, start, "RIGHT", "FULL", "NATURAL") < start
                ? Join.OTHER
                : find(joinStart, start, "LEFT") < start ? Join.LEFT : Join.INNER;
        return new Source(
                join,
                joinStart,
                start,
                sourceEnd,
                conditionEnd,
                isTable ? sql.text(nameStart, nameEnd) : "",
                alias,
                hasAlias || !isTable ? alias : sql.text(nameEnd - 1, nameEnd),
                isTable
                        && nameStart == start
                        && afterName == nameEnd
                        && sourceEnd == (hasAlias ? aliasAt + 1 : nameEnd));
    }

    /** The sources as they are written after the {@code FROM} of a {@code SELECT}. */
    public String from() {
        Source first = sources.get(0);
        int last = sources.get(sources.size() - 1).conditionEnd();
        return sql.isPostgres() && !is("SELECT") && sources.size() > 1
                ? sql.text(first.start(), first.end()) + ", "
                        + sql.text(sources.get(1).start(), last)
                : sql.text(first.start(), last);
    }

    /** The query of a source that is a subquery; null for a table or a function. */
    public @Nullable Query subquery(Source source) {
        return sql.is(source.start(), "(") && sql.is(source.start() + 1, "SELECT")
                ? new Query(sql, source.start() + 1)
                : null;
    }

    /** Whether a name without quotes qualifies the columns of a source. */
    public boolean isQualifier(String name, Source source) {
        return !source.qualifier().isEmpty() && sql.unquoted(source.qualifier()).equalsIgnoreCase(name);
    }

    /** Whether the parts of a name denote a column of a source. A name without a qualifier may denote one. */
    public boolean isColumn(List<String> name, Source source, String column) {
        return !name.isEmpty()
                && name.get(name.size() - 1).equalsIgnoreCase(column)
                && (name.size() == 1 || isQualifier(name.get(name.size() - 2), source));
    }

    /** The sources whose rows a {@code DELETE} or {@code UPDATE} changes; empty if one of them is not known. */
    public List<Source> targets() {
        if (sql.isPostgres() || sources.size() <= 1) {
            return sources.stream().limit(1).toList();
        }
        int from = find(verb, where, "FROM");
        Span list = is("UPDATE")
                ? assignments()
                : using() < where ? new Span(from + 1, using()) : new Span(afterModifiers(), from);
        List<Source> targets = new ArrayList<>();
        for (Span item : items(list)) {
            List<String> name = sql.name(item.start());
            int qualifier = name.size() - (is("UPDATE") ? 2 : 1);
            List<Source> named = sources.stream()
                    .filter(source -> qualifier >= 0 && isQualifier(name.get(qualifier), source))
                    .toList();
            if (named.size() != 1) {
                return List.of();
            }
            targets.addAll(named);
        }
        return targets.stream().distinct().toList();
    }

    /** The items of a list of this query that commas separate. */
    public List<Span> items(Span list) {
        List<Span> items = new ArrayList<>();
        int start = list.start();
        for (int i = start; i <= list.end(); i++) {
            if (i == list.end() || (isOwn(i) && sql.is(i, ","))) {
                items.add(new Span(start, i));
                start = i + 1;
            }
        }
        return items;
    }

    /** The parts of a condition that {@code AND} connects. Each of them is true for each row that matches. */
    public List<Span> conjuncts(int from, int to) {
        if (from >= to) {
            return List.of();
        }
        if (sql.is(from, "(") && sql.closing(from) == to - 1 && !sql.isKeyword(from + 1, Set.of("SELECT", "WITH"))) {
            return conjuncts(from + 1, to - 1);
        }
        int level = sql.tokens.get(from).group();
        List<Integer> separators = new ArrayList<>();
        boolean isInBetween = false;
        for (int i = from; i < to; i++) {
            if (sql.tokens.get(i).group() != level) {
                continue;
            }
            if (sql.isKeyword(i, Set.of("OR", "XOR", "CASE")) || (sql.is(i, "|") && !sql.isPostgres())) {
                return List.of(new Span(from, to));
            }
            if (sql.is(i, "AND") && !isInBetween) {
                separators.add(i);
            }
            isInBetween = sql.is(i, "BETWEEN") || (isInBetween && !sql.is(i, "AND"));
        }
        if (separators.isEmpty()) {
            return List.of(new Span(from, to));
        }
        separators.add(to);
        List<Span> conjuncts = new ArrayList<>();
        int start = from;
        for (int separator : separators) {
            conjuncts.addAll(conjuncts(start, separator));
            start = separator + 1;
        }
        return conjuncts;
    }

    /**
     * The equalities of two columns that are true for each result in which a source has a row: those of the
     * {@code WHERE}, of inner joins, and of the source's own join. Each is returned in both directions.
     */
    public List<Equality> equalities(Source source) {
        List<Span> conditions = new ArrayList<>(conjuncts(where + 1, tail));
        List<Equality> equalities = new ArrayList<>();
        for (Source joined : sources) {
            boolean holds = joined.join() == Join.INNER || (joined.join() == Join.LEFT && joined.equals(source));
            if (holds && sql.is(joined.end(), "ON")) {
                conditions.addAll(conjuncts(joined.end() + 1, joined.conditionEnd()));
            } else if (holds
                    && joined.end() < joined.conditionEnd()
                    && !joined.qualifier().isEmpty()) {
                for (int i = joined.end() + 2; i < joined.conditionEnd(); i += 2) { // USING (a, b)
                    List<String> column = sql.name(i);
                    addBothWays(equalities, List.of(sql.unquoted(joined.qualifier()), column.get(0)), column);
                }
            }
        }
        for (Span condition : conditions) {
            List<String> left = sql.name(condition.start());
            int sign = condition.start() + 2 * left.size() - 1;
            List<String> right = sql.name(sign + 1);
            if (!left.isEmpty()
                    && sql.is(sign, "=")
                    && !right.isEmpty()
                    && sign + 2 * right.size() == condition.end()) {
                addBothWays(equalities, left, right);
            }
        }
        return equalities;
    }

    private static void addBothWays(List<Equality> equalities, List<String> left, List<String> right) {
        equalities.add(new Equality(left, right));
        equalities.add(new Equality(right, left));
    }

    /** The whole statement, with this query limited to the chunk of a source. */
    public String withChunk(Source source) {
        return withCondition(source.qualifier() + "." + Template.CHUNK);
    }

    /** The whole statement, with one more condition in this query. */
    public String withCondition(String added) {
        return sql.replace(where, tail, "WHERE " + (hasWhere() ? "(" + condition() + ") AND " : "") + added);
    }
}
