package dev.freno.change.syntax;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SqlTemplateTest {
    private static final SqlTokenizer POSTGRESQL = new SqlTokenizer(true, false, false);
    private static final SqlTokenizer MYSQL = new SqlTokenizer(false, true, true);
    private static final SqlTokenizer WITHOUT_ESCAPES = new SqlTokenizer(false, false, false);

    private static String limited(SqlTokenizer syntax, String statement) {
        return new SqlTemplate(syntax, statement).replacePlaceholders(alias -> "(" + alias + "id < ?)");
    }

    /**
     * Regression: {@code {chunk}} was replaced inside a string literal, so the chunk's condition was stored in a
     * column.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "UPDATE t SET n = 'by {chunk}' WHERE {chunk} | UPDATE t SET n = 'by {chunk}' WHERE (id < ?)",
                "UPDATE t SET n = 'it''s {chunk}' WHERE o.{chunk} | UPDATE t SET n = 'it''s {chunk}' WHERE (o.id < ?)",
                "DELETE FROM t /* {chunk} */ WHERE `my o`.{chunk} | DELETE FROM t /* {chunk} */ WHERE (`my o`.id < ?)",
                "DELETE FROM t WHERE s.`a``b`.{chunk} AND a | DELETE FROM t WHERE (s.`a``b`.id < ?) AND a",
            })
    void chunkPlaceholderIsReplacedOnlyOutsideStringsAndComments(String statement, String expected) {
        assertThat(limited(POSTGRESQL, statement)).isEqualTo(expected);
        assertThat(limited(MYSQL, statement)).isEqualTo(expected);
        assertThat(limited(WITHOUT_ESCAPES, statement)).isEqualTo(expected);
    }

    /** Regression: a statement with {@code {chunk}} only in a string or comment changed all rows in every chunk. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET n = 1 WHERE a -- AND {chunk}",
                "UPDATE t SET n = 1 WHERE a /* AND {chunk} */",
                "UPDATE t SET n = '{chunk}'",
                "UPDATE t SET \"{chunk}\" = 1"
            })
    void chunkPlaceholderInAStringOrCommentDoesNotCount(String statement) {
        assertThat(new SqlTemplate(POSTGRESQL, statement).chunkPlaceholderIndexes())
                .isEmpty();
        assertThat(new SqlTemplate(MYSQL, statement).chunkPlaceholderIndexes()).isEmpty();
    }

    /**
     * Regression: an apostrophe in a dialect-specific comment or string was read as the start of a string literal,
     * which hid the rest of the statement.
     */
    @Test
    void stringsAndCommentsAreRecognizedPerDialect() {
        assertThat(new SqlTemplate(MYSQL, "DELETE FROM t WHERE a # it's {chunk}\n AND {chunk} # that's all")
                        .chunkPlaceholderIndexes())
                .hasSize(1);
        assertThat(new SqlTemplate(MYSQL, "DELETE FROM t WHERE a--1 AND {chunk}").chunkPlaceholderIndexes())
                .hasSize(1);
        assertThat(new SqlTemplate(MYSQL, "DELETE FROM t WHERE a = 'it\\'s' AND {chunk} AND b = 'x'")
                        .chunkPlaceholderIndexes())
                .hasSize(1);
        assertThat(new SqlTemplate(WITHOUT_ESCAPES, "DELETE FROM t WHERE a = 'C:\\' AND {chunk}")
                        .chunkPlaceholderIndexes())
                .hasSize(1);
        for (String text : List.of("$$don't$$", "$x$ $$ '$x$", "E'it\\'s'", "/* a /* b */ ' */ 1")) {
            assertThat(new SqlTemplate(POSTGRESQL, "DELETE FROM t WHERE a = " + text + " OR b = '{chunk}' AND {chunk}")
                            .chunkPlaceholderIndexes())
                    .hasSize(1);
        }
        assertThat(new SqlTemplate(POSTGRESQL, "DELETE FROM t WHERE a # 1 = 1 AND {chunk}").chunkPlaceholderIndexes())
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM t WHERE a = 'it''s AND {chunk}",
                "DELETE FROM t WHERE (a AND {chunk}",
                "DELETE FROM t WHERE a) AND {chunk}",
                "DELETE FROM t /* a WHERE {chunk}"
            })
    void unterminatedSqlIsRefused(String statement) {
        assertThatIllegalArgumentException().isThrownBy(() -> new SqlTemplate(POSTGRESQL, statement));
        assertThatIllegalArgumentException().isThrownBy(() -> new SqlTemplate(MYSQL, statement));
    }

    /** Regression: freno ignored a LIMIT in an executable comment, but the server applied it. */
    @Test
    void executableMySqlCommentIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new SqlTemplate(MYSQL, "DELETE FROM t WHERE {chunk} /*!50000 LIMIT 3 */"));
    }

    /** Regression: the JDBC driver read the question mark of an operator as a parameter marker. */
    @Test
    void questionMarksOfPostgresOperatorsAreEscapedForJdbc() {
        assertThat(limited(POSTGRESQL, "DELETE FROM t WHERE d ? 'a?' AND d ?| x AND d ?? 'b' AND {chunk}"))
                .isEqualTo("DELETE FROM t WHERE d ?? 'a?' AND d ??| x AND d ?? 'b' AND (id < ?)");
        assertThat(limited(MYSQL, "DELETE FROM t WHERE a = '?' AND {chunk}"))
                .isEqualTo("DELETE FROM t WHERE a = '?' AND (id < ?)");
    }

    @Test
    void scriptIsSplitAtSemicolonsOutsideStringsAndComments() {
        List<String> parts = new ArrayList<>();
        new SqlTemplate(
                        POSTGRESQL,
                        "INSERT INTO a SELECT ';' FROM t WHERE {chunk}; -- and then;\n DELETE FROM t WHERE {chunk};")
                .splitStatements()
                .forEach(part -> parts.add(part.toString().strip()));
        assertThat(parts)
                .containsExactly(
                        "INSERT INTO a SELECT ';' FROM t WHERE {chunk}", "-- and then;\n DELETE FROM t WHERE {chunk}");
    }
}
