package dev.freno.client.change.sql;

import dev.freno.client.change.sql.RefusedException.Reason;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Splits SQL into tokens, following one server's rules for strings, quoted identifiers and comments.
 *
 * <p>Immutable.
 */
public final class SqlTokenizer {
    private static final String WORD = "[\\w$\\x{80}-\\x{10FFFF}]++";
    private static final String QUOTED = "\"(?:[^\"]|\"\")*+\"|`(?:[^`]|``)*+`";
    private static final String PLAIN = "'(?:[^']|'')*+'";
    private static final String ESCAPED = "'(?:[^'\\\\]|''|\\\\.)*+'";

    /**
     * The pattern for one token. Strings are tried before words, because {@code E'…'} begins like a word. {@code ??} is
     * one token, because JDBC escapes PostgreSQL's {@code ?} operator that way.
     */
    private static final String TOKEN = "(?s)(?<blank>\\s++|%s)|(?<text>%s)|(?<chunk>(?<alias>(?:(?:" + WORD + "|"
            + QUOTED + ")\\.)*+)\\{chunk})|(?<name>" + QUOTED + ")|(?<word>" + WORD + ")|\\?\\?|.";

    private static final String POSTGRESQL_TEXT = "[Ee]" + ESCAPED + "|(?<tag>\\$(?:[\\p{L}_]\\w*+)?\\$).*?\\k<tag>|";

    /** Matches the MySQL comments that can be skipped. Version comments, which begin with {@code !}, are executed. */
    private static final String MYSQL_BLANK = "--(?=[\\s\\p{Cntrl}]|\\z)[^\\n]*+|#[^\\n]*+|/\\*(?!M?!).*?\\*/";

    /**
     * One token of a statement: a word, a quoted identifier, a string, a symbol, or the placeholder {@code {chunk}}.
     *
     * @param text the token as written; for {@code {chunk}}, including its alias prefix
     * @param start the offset at which the token begins in the statement
     * @param end the offset at which the token ends. A comma-separated list of literals is one token, which has the
     *     text of the first literal and ends after the last literal
     * @param group the index of the opening parenthesis that encloses the token; -1 if there is none
     */
    public record Token(Kind kind, String text, int start, int end, int group) {
        /** The type of a token. {@code NAME} is a quoted identifier, and {@code TEXT} is a string literal. */
        public enum Kind {
            WORD,
            NAME,
            TEXT,
            SIGN,
            CHUNK
        }

        /** Returns whether this token is the given keyword or symbol, ignoring case. */
        public boolean matches(String word) {
            return (kind == Kind.WORD || kind == Kind.SIGN) && text.equalsIgnoreCase(word);
        }

        /**
         * Returns the alias prefix of a {@code {chunk}} placeholder, such as {@code o.} in {@code o.{chunk}}; can be
         * empty.
         */
        public String tableAliasPrefix() {
            return text.substring(0, text.length() - SqlTemplate.CHUNK.length());
        }

        /** Returns whether this token is a string literal or a number. */
        public boolean isLiteral() {
            return kind == Kind.TEXT || (kind == Kind.WORD && Character.isDigit(text.charAt(0)));
        }
    }

    public final boolean isPostgres;
    private final Pattern token;

    /**
     * Creates a tokenizer with the quoting rules of one server.
     *
     * @param hasEscapes whether a backslash in a string begins an escape sequence
     * @param hasQuotedTexts whether double quotes enclose a string instead of an identifier
     */
    public SqlTokenizer(boolean isPostgres, boolean hasEscapes, boolean hasQuotedTexts) {
        this.isPostgres = isPostgres;
        String text = hasEscapes ? ESCAPED : PLAIN;
        this.token = Pattern.compile(
                isPostgres
                        ? TOKEN.formatted("--[^\\n\\r]*+", POSTGRESQL_TEXT + text)
                        : TOKEN.formatted(MYSQL_BLANK, hasQuotedTexts ? text + "|" + text.replace('\'', '"') : text));
    }

    /**
     * Creates a tokenizer that follows a connection's {@code sql_mode} or {@code standard_conforming_strings} setting.
     */
    public static SqlTokenizer of(Connection connection) throws SQLException {
        if (connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
            boolean hasEscapes = Sql.queryString(connection, "SHOW standard_conforming_strings")
                    .equals("off");
            return new SqlTokenizer(true, hasEscapes, false);
        }
        String mode = Sql.queryString(connection, "SELECT @@sql_mode");
        return new SqlTokenizer(false, !mode.contains("NO_BACKSLASH_ESCAPES"), !mode.contains("ANSI_QUOTES"));
    }

    /**
     * Splits a statement into tokens, dropping whitespace and comments.
     *
     * @throws RefusedException if a string, a comment or a parenthesis is not closed
     */
    public List<Token> tokenize(String sql) {
        List<Token> tokens = new ArrayList<>();
        Matcher next = token.matcher(sql);
        int group = -1;
        for (int at = 0; at < sql.length(); ) {
            if (isPostgres && sql.startsWith("/*", at)) {
                at = endOfComment(sql, at);
                continue;
            }
            next.region(at, sql.length()).useTransparentBounds(true).lookingAt();
            at = next.end();
            if (next.group("blank") != null) {
                continue;
            }
            String text = next.group();
            if (text.equals(")")) {
                if (group < 0) {
                    throw new RefusedException(
                            Reason.MALFORMED_INPUT, "a parenthesis is closed that was not opened: " + sql);
                }
                group = tokens.get(group).group();
            }
            Token word = new Token(kind(next), text, next.start(), next.end(), group);
            if (continuesLiteralList(tokens, word)) {
                // Remove the comma, and merge this literal into the token of the previous literal.
                tokens.remove(tokens.size() - 1);
                Token first = tokens.remove(tokens.size() - 1);
                tokens.add(new Token(first.kind(), first.text(), first.start(), word.end(), group));
            } else {
                tokens.add(word);
            }
            if (text.equals("(")) {
                group = tokens.size() - 1;
            }
            if ((text.length() == 1 && "'\"`".contains(text)) || sql.startsWith("/*", next.start())) {
                throw new RefusedException(
                        Reason.MALFORMED_INPUT,
                        (text.equals("/")
                                        ? "this comment does not end, or is an executable comment (/*! … */): "
                                        : "this quote does not end: ")
                                + sql.substring(next.start()));
            }
        }
        if (group >= 0) {
            throw new RefusedException(Reason.MALFORMED_INPUT, "a parenthesis is not closed: " + sql);
        }
        return List.copyOf(tokens);
    }

    private static Token.Kind kind(Matcher found) {
        return Stream.of(Token.Kind.TEXT, Token.Kind.CHUNK, Token.Kind.NAME, Token.Kind.WORD)
                .filter(kind -> found.group(kind.name().toLowerCase(Locale.ROOT)) != null)
                .findFirst()
                .orElse(Token.Kind.SIGN);
    }

    /** Returns the offset after a PostgreSQL block comment, which can contain nested comments. */
    private static int endOfComment(String sql, int start) {
        int depth = 0;
        for (int at = start; at < sql.length() - 1; at++) {
            if (sql.startsWith("/*", at)) {
                depth++;
                at++;
            } else if (sql.startsWith("*/", at)) {
                depth--;
                at++;
            }
            if (depth == 0) {
                return at + 1;
            }
        }
        throw new RefusedException(Reason.MALFORMED_INPUT, "this comment does not end: " + sql.substring(start));
    }

    /**
     * Returns whether a token continues a comma-separated list of literals. Such a list is merged into one token,
     * because an {@code IN} list can have thousands of values.
     */
    private static boolean continuesLiteralList(List<Token> before, Token token) {
        int comma = before.size() - 1;
        return comma > 0
                && token.isLiteral()
                && before.get(comma).matches(",")
                && before.get(comma - 1).isLiteral();
    }
}
