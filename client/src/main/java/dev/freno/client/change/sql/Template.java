package dev.freno.client.change.sql;

import dev.freno.client.change.sql.SqlTokenizer.Token;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A tokenized statement, in which {@code {chunk}} can stand for the condition that limits it to the rows of one chunk.
 * Within a string, a quoted name or a comment, {@code {chunk}} is ordinary text. A position is an index of {@link
 * #tokens}.
 *
 * <p>Immutable.
 */
public final class Template {
    public static final String CHUNK = "{chunk}";

    private static final Set<String> VERBS = Set.of("SELECT", "INSERT", "REPLACE", "UPDATE", "DELETE", "MERGE");
    private static final Set<String> BEFORE_TABLES = Set.of("FROM", "JOIN", "STRAIGHT_JOIN", "USING", "UPDATE", "INTO");

    /** A comma belongs to the last of these words before it. */
    private static final Set<String> CLAUSES =
            Set.of("FROM", "JOIN", "USING", "UPDATE", "SELECT", "SET", "WHERE", "BY", "LIMIT", "RETURNING");

    /** An {@code UPDATE} behind one of these is a part of another query. */
    private static final Set<String> BEFORE_CHANGE = Set.of("FOR", "KEY", "DO", "THEN");

    private static final Set<String> AFTER_SET = Set.of("FROM", "WHERE", "ORDER", "LIMIT", "RETURNING", "WHEN");

    public final SqlTokenizer syntax;
    public final List<Token> tokens;
    private final String sql;

    public Template(SqlTokenizer syntax, String sql) {
        this.syntax = syntax;
        this.sql = sql;
        this.tokens = syntax.tokens(sql);
    }

    /**
     * Tokenizes a statement with the quoting rules of this connection.
     *
     * @throws IllegalArgumentException if a string, a comment or a pair of parentheses does not end
     */
    public static Template of(Connection connection, String sql) throws SQLException {
        return new Template(SqlTokenizer.of(connection), sql);
    }

    /** Another statement for the same server. */
    public Template of(String other) {
        return new Template(syntax, other);
    }

    /**
     * A condition that can be put between parentheses, whatever it ends with.
     *
     * @throws IllegalArgumentException if it is more than a condition, or has a {@code {chunk}}
     */
    public static String condition(Connection connection, String where) throws SQLException {
        Template condition = of(connection, where);
        if (condition.tokens.isEmpty()) {
            throw new IllegalArgumentException("the condition is empty. For all rows, write true");
        }
        if (condition.tokens.stream().anyMatch(token -> token.is(";"))) {
            throw new IllegalArgumentException("a condition has no semicolon: " + where);
        }
        if (!condition.chunks().isEmpty()) {
            throw new IllegalArgumentException("leave out " + CHUNK + ", which is added to the condition: " + where);
        }
        Token last = condition.tokens.get(condition.tokens.size() - 1);
        boolean endsWithComment = !where.substring(last.end()).isBlank();
        return condition.with(alias -> "") + (endsWithComment ? "\n" : "");
    }

    /** The positions of {@code {chunk}}. */
    public List<Integer> chunks() {
        return IntStream.range(0, tokens.size())
                .filter(i -> tokens.get(i).kind() == Token.Kind.CHUNK)
                .boxed()
                .toList();
    }

    /**
     * The SQL for a prepared statement.
     *
     * @param condition gets the prefix of a {@code {chunk}}, such as {@code o.} or an empty one, and returns the
     *     condition that replaces it, in which question marks are parameters
     */
    public String with(Function<String, String> condition) {
        StringBuilder result = new StringBuilder();
        int at = 0;
        for (Token token : tokens) {
            // The driver replaces a question mark by a value, and two by an operator with one.
            boolean isOperator = syntax.isPostgres && token.is("?");
            if (token.kind() == Token.Kind.CHUNK || isOperator) {
                result.append(sql, at, token.start()).append(isOperator ? "??" : condition.apply(token.alias()));
                at = token.end();
            }
        }
        return result.append(sql.substring(at)).toString();
    }

    /** The statements of a text that has several. */
    public List<Template> parts() {
        List<Template> parts = new ArrayList<>();
        int start = 0;
        for (Token end : tokens.stream().filter(token -> token.is(";")).toList()) {
            parts.add(of(sql.substring(start, end.start())));
            start = end.end();
        }
        parts.add(of(sql.substring(start)));
        return parts.stream().filter(part -> !part.tokens.isEmpty()).toList();
    }

    /** The position of the next of these keywords within one pair of parentheses; else the number of tokens. */
    public int find(int from, int group, Set<String> words) {
        return IntStream.range(Math.max(0, from), tokens.size())
                .filter(i -> tokens.get(i).group() == group && isKeyword(i, words))
                .findFirst()
                .orElse(tokens.size());
    }

    /** The position of the next of these keywords outside of all parentheses; else the number of tokens. */
    public int find(int from, String... words) {
        return find(from, -1, Set.of(words));
    }

    /** Whether a token is one of these keywords. The words of {@code IS DISTINCT FROM} do not count as keywords. */
    public boolean isKeyword(int i, Set<String> words) {
        return i >= 0
                && i < tokens.size()
                && tokens.get(i).kind() == Token.Kind.WORD
                && words.contains(tokens.get(i).text().toUpperCase(Locale.ROOT))
                && !is(i - 1, ".")
                && !is(i - 1, "@")
                && !(is(i, "FROM") && is(i - 1, "DISTINCT"))
                && !(is(i, "DISTINCT") && is(i + 1, "FROM"));
    }

    /** Whether the statement has one of these keywords, even in a subquery. */
    public boolean has(Set<String> words) {
        return IntStream.range(0, tokens.size()).anyMatch(i -> isKeyword(i, words));
    }

    public boolean is(int i, String word) {
        return i >= 0 && i < tokens.size() && tokens.get(i).is(word);
    }

    /** The parts of the full name that begins here, without quotes; empty if there is none. */
    public List<String> name(int from) {
        List<String> name = new ArrayList<>();
        for (int i = from; i >= 0 && i < tokens.size() && (i == from || is(i - 1, ".")); i += 2) {
            String part = tokens.get(i).text();
            if (tokens.get(i).kind() == Token.Kind.NAME) {
                String quote = part.substring(0, 1);
                name.add(part.substring(1, part.length() - 1).replace(quote + quote, quote));
            } else if (tokens.get(i).kind() == Token.Kind.WORD) {
                name.add(part);
            }
        }
        return name;
    }

    /** The text of a range of tokens, whose end is not included. */
    public String text(int from, int to) {
        return from >= to
                ? ""
                : sql.substring(tokens.get(from).start(), tokens.get(to - 1).end());
    }

    public boolean isPostgres() {
        return syntax.isPostgres;
    }

    /** The position of the parenthesis that closes the one at this position. */
    public int closing(int open) {
        int close = open + 1;
        while (tokens.get(close).group() >= open) {
            close++;
        }
        return close;
    }

    /** The statement with a range of tokens replaced. The tokens before the range keep their positions. */
    public String replace(int from, int to, String replacement) {
        String before = from == 0 ? "" : sql.substring(0, tokens.get(from - 1).end());
        String after = to == tokens.size() ? "" : sql.substring(tokens.get(to).start());
        return joined(joined(before, replacement), after);
    }

    private static String joined(String left, String right) {
        boolean needsNoSpace =
                left.isEmpty() || right.isEmpty() || left.endsWith("(") || ").,".indexOf(right.charAt(0)) >= 0;
        return left + (needsNoSpace ? "" : " ") + right;
    }

    /** The same statement without comments, and with one space for each gap between its tokens. */
    public Template compact() {
        StringBuilder compact = new StringBuilder();
        for (int i = 0; i < tokens.size(); i++) {
            Token token = tokens.get(i);
            if (i > 0 && tokens.get(i - 1).end() < token.start()) {
                // PostgreSQL concatenates two strings only if a line ends between them.
                boolean continuesString =
                        token.kind() == Token.Kind.TEXT && tokens.get(i - 1).kind() == Token.Kind.TEXT;
                compact.append(continuesString ? '\n' : ' ');
            }
            compact.append(sql, token.start(), token.end());
        }
        return of(compact.toString());
    }

    /** The tokens of a range in a form that can be compared: without spaces, and with bare words in upper case. */
    public List<String> words(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> tokens.get(i).kind() == Token.Kind.WORD
                                && !tokens.get(i).isValue()
                        ? text(i, i + 1).toUpperCase(Locale.ROOT)
                        : text(i, i + 1))
                .toList();
    }

    /** A name of one part without its quotes. */
    public String unquoted(String name) {
        List<String> parts = of(name).name(0);
        return parts.isEmpty() ? name : parts.get(0);
    }

    /**
     * A reference to a table in a statement.
     *
     * @param table the name as it is written
     * @param at the position of the name
     * @param query the position of the verb of its query
     * @param name the last part of the name, without quotes
     * @param next the word after the name, which is the alias if there is one
     */
    public record Use(String table, int at, int query, String name, String next) {}

    public List<Use> tables() {
        List<Use> tables = new ArrayList<>();
        for (int i = 1; i < tokens.size(); i++) {
            List<String> name = name(i);
            int next = i + 2 * name.size() - 1;
            boolean isFunction = is(next, "(") && !is(i - 1, "INTO");
            boolean isAlias = is(next, "USING") && !is(next + 1, "(") && !syntax.isPostgres;
            if (!name.isEmpty()
                    && !isFunction
                    && !isAlias
                    && !isKeyword(i, Set.of("SELECT", "WITH"))
                    && !isModifier(i)
                    && isPlaceOfTable(i)) {
                List<String> alias = name(is(next, "AS") ? next + 1 : next);
                String last = name.get(name.size() - 1);
                tables.add(new Use(text(i, next), i, query(i), last, alias.isEmpty() ? "" : alias.get(0)));
            }
        }
        return tables;
    }

    private boolean isPlaceOfTable(int i) {
        if (i < 1 || is(i - 1, "(") || isModifier(i - 1)) {
            return i > 0 && !is(i - 2, "USING") && isPlaceOfTable(i - 1);
        }
        int group = tokens.get(i).group();
        int before = i - 1;
        while (is(i - 1, ",") && before > group && !(isIn(before, group) && isKeyword(before, CLAUSES))) {
            before--;
        }
        int query = query(i);
        return isKeyword(before, BEFORE_TABLES)
                && !(is(before, "UPDATE") && isKeyword(before - 1, BEFORE_CHANGE))
                && (query < 0 || isIn(query, group) || isPlaceOfTable(group));
    }

    private boolean isModifier(int i) {
        return isKeyword(
                i, syntax.isPostgres ? Set.of("ONLY", "LATERAL") : Set.of("LOW_PRIORITY", "IGNORE", "LATERAL"));
    }

    private boolean isIn(int i, int group) {
        return tokens.get(i).group() == group;
    }

    /** Whether a query begins here, as opposed to {@code FOR UPDATE} or the function {@code REPLACE}. */
    public boolean isVerb(int i) {
        boolean isFunction = is(i + 1, "(") && !is(i, "SELECT");
        return isKeyword(i, VERBS) && !isFunction && !isKeyword(i - 1, BEFORE_CHANGE);
    }

    /** The position of the verb of the innermost query that contains a token; -1 if there is none. */
    public int query(int word) {
        int group = tokens.get(word).group();
        for (int i = word - 1; i >= 0; i--) {
            if (i == group) {
                group = tokens.get(i).group();
            } else if (isIn(i, group) && isVerb(i)) {
                return i;
            }
        }
        return -1;
    }

    /** The table with this name or alias in the innermost query that has one; without a name, all of its tables. */
    public List<Use> named(int word, String name) {
        List<Use> tables = tables();
        for (int query = query(word); query >= 0; query = query(query)) {
            int verb = query;
            List<Use> here = tables.stream().filter(use -> use.query() == verb).toList();
            Stream<Use> aliases = here.stream().filter(use -> use.next().equalsIgnoreCase(name));
            Stream<Use> names = here.stream().filter(use -> use.name().equalsIgnoreCase(name));
            List<Use> found = Stream.concat(aliases, names).limit(1).toList();
            if (name.isEmpty() ? !here.isEmpty() : !found.isEmpty()) {
                return name.isEmpty() ? here : found;
            }
        }
        return List.of();
    }

    /** The tables whose rows are changed or deleted. What an {@code INSERT} adds does not count. */
    public Set<Use> changed() {
        Set<Use> changed = new LinkedHashSet<>();
        for (Use first : tables()) {
            int verb = first.query();
            List<Use> all = tables().stream().filter(use -> use.query() == verb).toList();
            if (!first.equals(all.get(0)) || !isKeyword(verb, Set.of("UPDATE", "DELETE", "MERGE"))) {
                continue;
            }
            if (syntax.isPostgres || all.size() == 1) {
                changed.add(first);
            } else if (is(verb, "UPDATE")) {
                assigned().stream()
                        .filter(column -> is(column + 1, "."))
                        .forEach(column -> changed.addAll(
                                named(first.at(), name(column).get(name(column).size() - 2))));
            } else {
                IntStream.range(verb + 1, first.at())
                        .filter(i -> !is(i - 1, ".") && !name(i).isEmpty())
                        .forEach(i -> changed.addAll(named(first.at(), name(i).get(name(i).size() - 1))));
            }
        }
        return changed;
    }

    /** The positions of the columns that a {@code SET} assigns. */
    public List<Integer> assigned() {
        List<Integer> assigned = new ArrayList<>();
        for (int set = 1; set < tokens.size(); set++) {
            int group = tokens.get(set).group();
            boolean isName = isKeyword(set, Set.of("SET")) && !is(set - 1, "CHARACTER") && !is(set - 2, "DO");
            int end = isName ? find(set, group, AFTER_SET) : set;
            for (int i = set + 1; i < end && tokens.get(i).group() >= group; i++) {
                if (isIn(i, group) && (is(i, "=") || is(i, ","))) {
                    isName = is(i, ",");
                } else if (isName && !is(i - 1, ".") && !name(i).isEmpty()) {
                    assigned.add(i);
                }
            }
        }
        return assigned;
    }

    @Override
    public String toString() {
        return sql;
    }
}
