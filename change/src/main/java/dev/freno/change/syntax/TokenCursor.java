package dev.freno.change.syntax;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The position of the parsers in a statement's tokens. Not thread-safe. */
final class TokenCursor {
    private static final int QUOTED_TOKENS = 4;

    /**
     * Words that all three servers reserve, and that end an expression or a table. Unquoted, they are neither a column
     * nor an alias.
     */
    private static final Set<String> RESERVED = words("""
            ALL AND AS ASC CASE COLLATE CROSS DESC DISTINCT ELSE EXCEPT FETCH FOR FROM GROUP HAVING IN INNER INTERSECT
            INTO IS JOIN LEFT LIKE LIMIT NATURAL NOT ON OR ORDER OUTER RIGHT SELECT TABLE THEN UNION UNIQUE USING WHEN WHERE
            WITH""");

    private static final Set<String> RESERVED_IN_POSTGRESQL =
            words("DO END FULL ILIKE LATERAL OFFSET ONLY RETURNING SIMILAR TABLESAMPLE WINDOW");

    private static final Set<String> RESERVED_IN_MYSQL =
            words("BETWEEN DIV FORCE IGNORE LOCK PARTITION PROCEDURE REGEXP RLIKE SET STRAIGHT_JOIN USE XOR");

    final SqlTemplate sql;
    final boolean isPostgres;
    private int position;

    TokenCursor(SqlTemplate sql) {
        this.sql = sql;
        this.isPostgres = sql.isPostgres();
    }

    static Set<String> words(String separatedBySpaces) {
        return Set.of(separatedBySpaces.split("\\s+", -1));
    }

    int position() {
        return position;
    }

    void moveTo(int token) {
        position = token;
    }

    void advance() {
        position++;
    }

    boolean isAtEnd() {
        return position >= sql.tokens.size();
    }

    /** Returns whether the next tokens are these keywords or symbols. */
    boolean isAt(String... words) {
        for (int i = 0; i < words.length; i++) {
            if (!sql.tokenEquals(position + i, words[i])) {
                return false;
            }
        }
        return true;
    }

    boolean isAtAny(Set<String> words) {
        return words.contains(word(0));
    }

    /** Returns the keyword or symbol that is some tokens ahead, in upper case; empty for any other token. */
    String word(int ahead) {
        Token.Kind kind = kind(ahead);
        return kind == Token.Kind.WORD || kind == Token.Kind.SIGN
                ? sql.tokens.get(position + ahead).text().toUpperCase(Locale.ROOT)
                : "";
    }

    /** Returns the kind of the token that is some tokens ahead; null outside of the statement. */
    Token.@Nullable Kind kind(int ahead) {
        int at = position + ahead;
        return at < 0 || at >= sql.tokens.size() ? null : sql.tokens.get(at).kind();
    }

    /** Returns whether there is no whitespace between the previous token and the current token. */
    boolean touchesPreviousToken() {
        return !isAtEnd()
                && sql.tokens.get(position - 1).end()
                        == sql.tokens.get(position).start();
    }

    /** Consumes the next tokens if they are these keywords or symbols. */
    boolean accept(String... words) {
        boolean isFound = isAt(words);
        position += isFound ? words.length : 0;
        return isFound;
    }

    boolean acceptAny(Set<String> words) {
        boolean isFound = isAtAny(words);
        position += isFound ? 1 : 0;
        return isFound;
    }

    void expect(String... words) {
        for (String word : words) {
            if (!accept(word)) {
                throw unexpected();
            }
        }
    }

    void expectAny(Set<String> words) {
        if (!acceptAny(words)) {
            throw unexpected();
        }
    }

    /** Moves past the parentheses that open at the current token. */
    void skipParentheses() {
        expect("(");
        position = sql.findClosingParenthesis(position - 1) + 1;
    }

    Span spanFrom(int start) {
        return new Span(sql, start, position);
    }

    boolean isAtIdentifier() {
        return isIdentifier(0);
    }

    private boolean isIdentifier(int ahead) {
        return kind(ahead) == Token.Kind.NAME || kind(ahead) == Token.Kind.WORD;
    }

    boolean isAtNumber() {
        return kind(0) == Token.Kind.WORD
                && (isPostgres
                        ? sql.tokens.get(position).isLiteral()
                        : SqlTokenizer.isNumber(sql.tokens.get(position).text()));
    }

    boolean isAtReservedWord() {
        // MySQL accepts a reserved word that a dot and a name follow directly, as in order.id.
        return (isAtAny(RESERVED) || isAtAny(isPostgres ? RESERVED_IN_POSTGRESQL : RESERVED_IN_MYSQL))
                && !isAtQualifier();
    }

    private boolean isAtQualifier() {
        return word(1).equals(".")
                && sql.tokens.get(position).end()
                        == sql.tokens.get(position + 1).start();
    }

    /** Returns whether the current token can be an alias that has no {@code AS} before it. */
    boolean isAtAlias() {
        // These words are reserved on only one of MySQL and MariaDB, or not at all, so the next tokens decide.
        boolean beginsClause = (isAt("WINDOW") && word(2).equals("AS"))
                || (isAt("OFFSET") && (kind(1) == Token.Kind.WORD && Character.isDigit(word(1).charAt(0))))
                || isAt("RETURNING")
                || isAt("QUALIFY")
                || isAt("TABLESAMPLE")
                || isAt("MINUS", "SELECT")
                || isAt("FULL", "JOIN")
                || isAt("FULL", "OUTER")
                || isAt("SET");
        return isAtIdentifier() && !isAtReservedWord() && !isAtNumber() && !beginsClause;
    }

    /** Reads one identifier, which may be a reserved word. */
    Name readIdentifier() {
        int start = position;
        String identifier = readUnquoted();
        return new Name(spanFrom(start), List.of(identifier));
    }

    /** Reads a name with its qualifiers. Stops before the dot of {@code .*}. */
    Name readName() {
        int start = position;
        List<String> parts = new ArrayList<>(List.of(readUnquoted()));
        while (isAt(".") && isIdentifier(1)) {
            advance();
            parts.add(readUnquoted());
        }
        return new Name(spanFrom(start), List.copyOf(parts));
    }

    private String readUnquoted() {
        if (!isAtIdentifier()) {
            throw unexpected();
        }
        Token token = sql.tokens.get(position++);
        String text = token.text();
        if (token.kind() == Token.Kind.NAME) {
            String quote = text.substring(0, 1);
            return text.substring(1, text.length() - 1).replace(quote + quote, quote);
        }
        return isPostgres ? toAsciiLowerCase(text) : text;
    }

    /** PostgreSQL folds only the ASCII letters of an unquoted identifier. */
    private static String toAsciiLowerCase(String text) {
        char[] letters = text.toCharArray();
        for (int i = 0; i < letters.length; i++) {
            letters[i] = letters[i] < 0x80 ? Character.toLowerCase(letters[i]) : letters[i];
        }
        return new String(letters);
    }

    /** Reads one or more items that commas separate. */
    <T> List<T> readList(Supplier<T> item) {
        List<T> items = new ArrayList<>();
        do {
            items.add(item.get());
        } while (accept(","));
        return List.copyOf(items);
    }

    /** Reads a list of names in parentheses, which may be empty. */
    List<Name> readNamesInParentheses() {
        expect("(");
        List<Name> names = isAt(")") ? List.of() : readList(this::readName);
        expect(")");
        return names;
    }

    /** Returns the refusal for the current token, for which the grammar has no place. */
    RefusedException unexpected() {
        return isAtEnd()
                ? refusal(Reason.UNSUPPORTED_SYNTAX, "the statement ends too early")
                : refusal(
                        Reason.UNSUPPORTED_SYNTAX,
                        "freno does not know what \"" + quoteNextTokens() + "\" would do in chunks");
    }

    private String quoteNextTokens() {
        int end = Math.min(sql.tokens.size(), position + QUOTED_TOKENS);
        String text = sql.textOfTokenRange(position, end).replaceAll("\\s+", " ");
        return text.length() > 60 ? text.substring(0, 60) + " …" : end < sql.tokens.size() ? text + " …" : text;
    }

    RefusedException refusal(Reason reason, String problem) {
        return new RefusedException(reason, "line " + sql.lineOf(position) + ": " + problem);
    }
}
