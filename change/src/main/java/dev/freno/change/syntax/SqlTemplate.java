package dev.freno.change.syntax;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTokenizer.Token;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A tokenized SQL statement, which can contain the placeholder {@code {chunk}} for the condition that limits the
 * statement to one chunk. Inside a string, a quoted identifier or a comment, {@code {chunk}} is ordinary text. All
 * positions are indexes into {@link #tokens}.
 * <p>A statement carries its {@link #tree}, so code that passes the statement on, instead of its text, never causes
 * another parse.
 *
 * <p>Immutable.
 */
public final class SqlTemplate {
    public static final String CHUNK = "{chunk}";

    private static final Set<String> VERBS = Set.of("SELECT", "INSERT", "REPLACE", "UPDATE", "DELETE", "MERGE");

    /**
     * After these keywords, {@code UPDATE} does not begin a new query, as in {@code FOR UPDATE} or {@code DO UPDATE}.
     */
    private static final Set<String> BEFORE_CHANGE = Set.of("FOR", "KEY", "DO", "THEN");

    private static final Set<String> AFTER_SET = Set.of("FROM", "WHERE", "ORDER", "LIMIT", "RETURNING", "WHEN");

    public final SqlTokenizer syntax;
    public final List<Token> tokens;
    private final String sql;

    /** The line of the script in which this text begins. */
    private final int firstLine;

    /** For each opening parenthesis, the index of the closing one. */
    private final int[] closingParentheses;

    /** For each token, the result of {@link #enclosingQueryStart}. */
    private final int[] enclosingQueries;

    /** Null until the tree is needed: many templates are only a condition, or a statement such as {@code SET}. */
    private volatile @Nullable SqlStatement tree;

    public SqlTemplate(SqlTokenizer syntax, String sql) {
        this(syntax, sql, 1);
    }

    /** Tokenizes a statement that begins in the given line of its script. */
    public SqlTemplate(SqlTokenizer syntax, String sql, int firstLine) {
        this.syntax = syntax;
        this.sql = sql;
        this.firstLine = firstLine;
        this.tokens = syntax.tokenize(sql);
        this.closingParentheses = new int[tokens.size()];
        this.enclosingQueries = new int[tokens.size()];
        int query = -1;
        for (int i = 0; i < tokens.size(); i++) {
            if (tokenEquals(i, ")")) {
                int open = tokenEquals(i - 1, "(") ? i - 1 : tokens.get(i - 1).group();
                closingParentheses[open] = i;
                query = enclosingQueries[open];
            }
            enclosingQueries[i] = query;
            query = beginsQuery(i) ? i : query;
        }
    }

    /**
     * Returns the parsed statement.
     *
     * @throws RefusedException with the line of the first token for which the grammar has no place
     */
    public SqlStatement tree() {
        SqlStatement parsed = tree;
        if (parsed == null) {
            parsed = SqlParser.parse(this);
            tree = parsed;
        }
        return parsed;
    }

    /** Returns the line of the script in which a token begins. The index after the last token counts as that token. */
    public int lineOf(int token) {
        int offset = tokens.isEmpty()
                ? 0
                : tokens.get(Math.min(token, tokens.size() - 1)).start();
        return firstLine - 1 + SqlTokenizer.lineAt(sql, offset);
    }

    /**
     * Tokenizes a statement with the quoting rules of this connection.
     *
     * @throws RefusedException if a string, a comment or a parenthesis is not closed
     */
    public static SqlTemplate of(Connection connection, String sql) throws SQLException {
        return new SqlTemplate(SqlTokenizer.of(connection), sql);
    }

    /** Tokenizes another statement with the same quoting rules as this statement. */
    public SqlTemplate of(String other) {
        return new SqlTemplate(syntax, other);
    }

    /** Returns this statement as a session with other quoting rules reads it, as after a change of {@code sql_mode}. */
    public SqlTemplate withRulesOf(SqlTokenizer session) {
        return syntax.hasSameRulesAs(session) ? this : new SqlTemplate(session, sql, firstLine);
    }

    /** Returns this statement in a form of which any part can be given to the JDBC driver; see {@link #replacePlaceholders}. */
    public SqlTemplate escapedForDriver() {
        String escaped = replacePlaceholders(alias -> alias + CHUNK);
        return escaped.equals(sql) ? this : new SqlTemplate(syntax, escaped, firstLine);
    }

    /**
     * Checks the value of an option such as {@code --where}, before the value becomes part of a statement.
     *
     * @throws RefusedException if the text is empty, or contains a semicolon or a {@code {chunk}} placeholder
     */
    public void requireSingleExpression() {
        if (tokens.isEmpty()) {
            throw new RefusedException(Reason.MALFORMED_INPUT, "the condition is empty. For all rows, write true");
        }
        if (tokens.stream().anyMatch(token -> token.matches(";"))) {
            throw new RefusedException(Reason.MALFORMED_INPUT, "a condition has no semicolon: " + sql);
        }
        if (!chunkPlaceholderIndexes().isEmpty()) {
            throw new RefusedException(
                    Reason.MALFORMED_INPUT, "leave out " + CHUNK + ", which is added to the condition: " + sql);
        }
    }

    /** Returns the token indexes of all {@code {chunk}} placeholders in the statement. */
    public List<Integer> chunkPlaceholderIndexes() {
        return IntStream.range(0, tokens.size())
                .filter(i -> tokens.get(i).kind() == Token.Kind.CHUNK)
                .boxed()
                .toList();
    }

    /**
     * Returns the SQL for a prepared statement, with each {@code {chunk}} placeholder replaced by a condition.
     *
     * @param condition receives the placeholder's alias prefix, such as {@code o.} or an empty string, and returns the
     *     condition, which may contain {@code ?} parameters
     */
    public String replacePlaceholders(Function<String, String> condition) {
        StringBuilder result = new StringBuilder();
        int at = 0;
        for (Token token : tokens) {
            // Escape PostgreSQL's ? operator as ??, so that the JDBC driver does not treat the operator as a parameter.
            boolean isOperator = syntax.isPostgres && token.matches("?");
            if (!syntax.isPostgres && token.matches("-") && sql.startsWith("-", token.end())) {
                // MySQL reads 1--1 as a subtraction, but the JDBC driver takes the two signs for a comment.
                result.append(sql, at, token.end()).append(' ');
                at = token.end();
            } else if (token.kind() == Token.Kind.CHUNK || isOperator) {
                result.append(sql, at, token.start())
                        .append(isOperator ? "??" : condition.apply(token.tableAliasPrefix()));
                at = token.end();
            }
        }
        return result.append(sql.substring(at)).toString();
    }

    /** Splits this text at semicolons into separate statements, dropping empty statements. */
    public List<SqlTemplate> splitStatements() {
        List<SqlTemplate> parts = new ArrayList<>();
        int start = 0;
        int line = firstLine;
        for (Token end : tokens.stream().filter(token -> token.matches(";")).toList()) {
            String part = sql.substring(start, end.start());
            parts.add(new SqlTemplate(syntax, part, line));
            line += SqlTokenizer.lineAt(part, part.length()) - 1;
            start = end.end();
        }
        parts.add(start == 0 ? this : new SqlTemplate(syntax, sql.substring(start), line));
        return parts.stream().filter(part -> !part.tokens.isEmpty()).toList();
    }

    /**
     * Returns the index of the next of these keywords directly inside the parentheses that open at token {@code group}.
     * Returns the number of tokens if there is no such keyword.
     */
    public int findKeyword(int from, int group, Set<String> words) {
        return IntStream.range(Math.max(0, from), tokens.size())
                .filter(i -> tokens.get(i).group() == group && isKeyword(i, words))
                .findFirst()
                .orElse(tokens.size());
    }

    /** Returns the index of the next of these keywords outside of all parentheses, or else the number of tokens. */
    public int findKeyword(int from, String... words) {
        return findKeyword(from, -1, Set.of(words));
    }

    /**
     * Returns whether a token is one of these keywords. The words in {@code IS DISTINCT FROM} do not count as keywords.
     */
    public boolean isKeyword(int i, Set<String> words) {
        return i >= 0
                && i < tokens.size()
                && tokens.get(i).kind() == Token.Kind.WORD
                && words.contains(tokens.get(i).text().toUpperCase(Locale.ROOT))
                && !tokenEquals(i - 1, ".")
                && !tokenEquals(i - 1, "@")
                && !(tokenEquals(i, "FROM") && tokenEquals(i - 1, "DISTINCT"))
                && !(tokenEquals(i, "DISTINCT") && tokenEquals(i + 1, "FROM"));
    }

    /** Returns whether the statement contains one of these keywords anywhere, including in subqueries. */
    public boolean containsKeyword(Set<String> words) {
        return IntStream.range(0, tokens.size()).anyMatch(i -> isKeyword(i, words));
    }

    public boolean tokenEquals(int i, String word) {
        return i >= 0 && i < tokens.size() && tokens.get(i).matches(word);
    }

    /** Returns whether a token qualifies the next name, as {@code o} does in {@code o.id}. */
    public boolean isQualifier(int i) {
        return tokenEquals(i + 1, ".");
    }

    /** Returns whether a token has a qualifier, as {@code id} has in {@code o.id}. */
    public boolean isQualified(int i) {
        return tokenEquals(i - 1, ".");
    }

    /** Returns the unquoted parts of the qualified name that begins at a token; empty if no name begins there. */
    public List<String> qualifiedNameAt(int from) {
        List<String> name = new ArrayList<>();
        for (int i = from; i >= 0 && i < tokens.size() && (i == from || tokenEquals(i - 1, ".")); i += 2) {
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

    /** Returns the original SQL text of a range of tokens. The end of the range is exclusive. */
    public String textOfTokenRange(int from, int to) {
        return from >= to
                ? ""
                : sql.substring(tokens.get(from).start(), tokens.get(to - 1).end());
    }

    public boolean isPostgres() {
        return syntax.isPostgres;
    }

    /** Returns the token index of the closing parenthesis that matches an opening parenthesis. */
    public int findClosingParenthesis(int open) {
        return closingParentheses[open];
    }

    /** Returns the statement's text with a range of tokens replaced. Earlier tokens keep their indexes. */
    public String replaceTokens(int from, int to, String replacement) {
        String before = from == 0 ? "" : sql.substring(0, tokens.get(from - 1).end());
        String after = to == tokens.size() ? "" : sql.substring(tokens.get(to).start());
        return joinWithSpace(joinWithSpace(before, replacement), after);
    }

    private static String joinWithSpace(String left, String right) {
        boolean needsNoSpace =
                left.isEmpty() || right.isEmpty() || left.endsWith("(") || ").,".indexOf(right.charAt(0)) >= 0;
        return left + (needsNoSpace ? "" : " ") + right;
    }

    /** Returns this statement without comments, and with each run of whitespace collapsed to one space. */
    public SqlTemplate withoutCommentsAndIndent() {
        String compact = syntax.compact(sql);
        return compact.equals(sql) ? this : new SqlTemplate(syntax, compact, lineOf(0));
    }

    /** Normalizes a range of tokens for comparison: without whitespace, and with unquoted words in upper case. */
    public List<String> normalizedTokens(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> tokens.get(i).kind() == Token.Kind.WORD
                                && !tokens.get(i).isLiteral()
                        ? textOfTokenRange(i, i + 1).toUpperCase(Locale.ROOT)
                        : textOfTokenRange(i, i + 1))
                .toList();
    }

    /** Removes the quotes from a single identifier. */
    public String unquoteIdentifier(String name) {
        List<String> parts = of(name).qualifiedNameAt(0);
        return parts.isEmpty() ? name : parts.get(0);
    }

    private boolean isDirectlyInsideParentheses(int i, int group) {
        return tokens.get(i).group() == group;
    }

    /**
     * Returns whether a token is a keyword that begins a query, such as {@code SELECT} or {@code UPDATE}. The
     * {@code UPDATE} in {@code FOR UPDATE} and the function {@code REPLACE()} do not count.
     */
    public boolean beginsQuery(int i) {
        boolean isFunction = tokenEquals(i + 1, "(") && !tokenEquals(i, "SELECT");
        return isKeyword(i, VERBS) && !isFunction && !isKeyword(i - 1, BEFORE_CHANGE);
    }

    /** Returns the index of the keyword that begins the innermost query around a token; -1 if there is none. */
    public int enclosingQueryStart(int word) {
        return enclosingQueries[word];
    }

    /** Returns the token indexes of the columns that are assigned in a {@code SET} clause. */
    public List<Integer> assignedColumnIndexes() {
        List<Integer> assigned = new ArrayList<>();
        for (int set = 1; set < tokens.size(); set++) {
            int group = tokens.get(set).group();
            boolean isName =
                    isKeyword(set, Set.of("SET")) && !tokenEquals(set - 1, "CHARACTER") && !tokenEquals(set - 2, "DO");
            int end = isName ? findKeyword(set, group, AFTER_SET) : set;
            for (int i = set + 1; i < end && tokens.get(i).group() >= group; i++) {
                if (isDirectlyInsideParentheses(i, group) && (tokenEquals(i, "=") || tokenEquals(i, ","))) {
                    isName = tokenEquals(i, ",");
                } else if (isName
                        && !tokenEquals(i - 1, ".")
                        && !qualifiedNameAt(i).isEmpty()) {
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
