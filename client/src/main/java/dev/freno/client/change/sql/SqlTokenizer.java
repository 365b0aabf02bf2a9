package dev.freno.client.change.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Divides SQL into tokens, with the strings, quoted names and comments of one kind of server.
 *
 * <p>Immutable.
 */
public final class SqlTokenizer {
    private static final String WORD = "[\\w$\\x{80}-\\x{10FFFF}]++";
    private static final String QUOTED = "\"(?:[^\"]|\"\")*+\"|`(?:[^`]|``)*+`";
    private static final String PLAIN = "'(?:[^']|'')*+'";
    private static final String ESCAPED = "'(?:[^'\\\\]|''|\\\\.)*+'";

    /** Strings come first, since {@code E'…'} begins like a word. JDBC writes the operator {@code ?} as {@code ??}. */
    private static final String TOKEN = "(?s)(?<blank>\\s++|%s)|(?<text>%s)|(?<chunk>(?<alias>(?:(?:" + WORD + "|"
            + QUOTED + ")\\.)*+)\\{chunk})|(?<name>" + QUOTED + ")|(?<word>" + WORD + ")|\\?\\?|.";

    private static final String POSTGRESQL_TEXT = "[Ee]" + ESCAPED + "|(?<tag>\\$(?:[\\p{L}_]\\w*+)?\\$).*?\\k<tag>|";

    /** MySQL executes a comment that begins with an exclamation mark, so such a comment is not skipped. */
    private static final String MYSQL_BLANK = "--(?=[\\s\\p{Cntrl}]|\\z)[^\\n]*+|#[^\\n]*+|/\\*(?!M?!).*?\\*/";

    /**
     * A word, name, text or sign of a statement.
     *
     * @param text as it was written; of a {@code {chunk}}, with its alias
     * @param start where it begins in the statement
     * @param end where it ends. The first value of a list stands for the whole list, and ends with its last value
     * @param group the number of the token that opens the parentheses around it; -1 if there are none
     */
    public record Token(Kind kind, String text, int start, int end, int group) {
        /** A {@code NAME} is quoted, and a {@code TEXT} is a string. */
        public enum Kind {
            WORD,
            NAME,
            TEXT,
            SIGN,
            CHUNK
        }

        /** Whether it is this keyword or sign. */
        public boolean is(String word) {
            return (kind == Kind.WORD || kind == Kind.SIGN) && text.equalsIgnoreCase(word);
        }

        /** What a {@code {chunk}} has before it: empty, or as in {@code o.}. */
        public String alias() {
            return text.substring(0, text.length() - Template.CHUNK.length());
        }

        /** Whether it is a string or a number. */
        public boolean isValue() {
            return kind == Kind.TEXT || (kind == Kind.WORD && Character.isDigit(text.charAt(0)));
        }
    }

    public final boolean isPostgres;
    private final Pattern token;

    /**
     * A tokenizer for one kind of server.
     *
     * @param hasEscapes whether a backslash in a string begins an escape
     * @param hasQuotedTexts whether strings can be in double quotes
     */
    public SqlTokenizer(boolean isPostgres, boolean hasEscapes, boolean hasQuotedTexts) {
        this.isPostgres = isPostgres;
        String text = hasEscapes ? ESCAPED : PLAIN;
        this.token = Pattern.compile(
                isPostgres
                        ? TOKEN.formatted("--[^\\n\\r]*+", POSTGRESQL_TEXT + text)
                        : TOKEN.formatted(MYSQL_BLANK, hasQuotedTexts ? text + "|" + text.replace('\'', '"') : text));
    }

    /** The tokenizer for a connection's {@code sql_mode} or {@code standard_conforming_strings}. */
    public static SqlTokenizer of(Connection connection) throws SQLException {
        if (connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
            boolean hasEscapes =
                    Sql.text(connection, "SHOW standard_conforming_strings").equals("off");
            return new SqlTokenizer(true, hasEscapes, false);
        }
        String mode = Sql.text(connection, "SELECT @@sql_mode");
        return new SqlTokenizer(false, !mode.contains("NO_BACKSLASH_ESCAPES"), !mode.contains("ANSI_QUOTES"));
    }

    /**
     * The words and signs of a statement, without blanks and comments.
     *
     * @throws IllegalArgumentException if a text, a comment or a pair of parentheses does not end
     */
    public List<Token> tokens(String sql) {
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
                    throw new IllegalArgumentException("a parenthesis is closed that was not opened: " + sql);
                }
                group = tokens.get(group).group();
            }
            Token word = new Token(kind(next), text, next.start(), next.end(), group);
            if (isListed(tokens, word)) {
                tokens.remove(tokens.size() - 1); // the comma
                Token first = tokens.remove(tokens.size() - 1);
                tokens.add(new Token(first.kind(), first.text(), first.start(), word.end(), group));
            } else {
                tokens.add(word);
            }
            if (text.equals("(")) {
                group = tokens.size() - 1;
            }
            if ((text.length() == 1 && "'\"`".contains(text)) || sql.startsWith("/*", next.start())) {
                throw new IllegalArgumentException((text.equals("/")
                                ? "this comment does not end, or is a part of the statement: "
                                : "this quote does not end: ")
                        + sql.substring(next.start()));
            }
        }
        if (group >= 0) {
            throw new IllegalArgumentException("a parenthesis is not closed: " + sql);
        }
        return List.copyOf(tokens);
    }

    private static Token.Kind kind(Matcher found) {
        return Stream.of(Token.Kind.TEXT, Token.Kind.CHUNK, Token.Kind.NAME, Token.Kind.WORD)
                .filter(kind -> found.group(kind.name().toLowerCase(Locale.ROOT)) != null)
                .findFirst()
                .orElse(Token.Kind.SIGN);
    }

    /** Block comments of PostgreSQL can be nested. */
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
        throw new IllegalArgumentException("this comment does not end: " + sql.substring(start));
    }

    /** Whether a value continues a list of values. One token stands for the list, which can have thousands. */
    private static boolean isListed(List<Token> before, Token token) {
        int comma = before.size() - 1;
        return comma > 0
                && token.isValue()
                && before.get(comma).is(",")
                && before.get(comma - 1).isValue();
    }
}
