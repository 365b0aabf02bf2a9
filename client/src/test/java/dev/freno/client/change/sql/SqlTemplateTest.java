package dev.freno.client.change.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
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

    /** The condition of the chunk was written into the column. */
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
    void with_replacesTheChunkOutsideOfTextsAndComments(String statement, String expected) {
        assertThat(limited(POSTGRESQL, statement)).isEqualTo(expected);
        assertThat(limited(MYSQL, statement)).isEqualTo(expected);
        assertThat(limited(WITHOUT_ESCAPES, statement)).isEqualTo(expected);
    }

    /** Such a statement changed all rows at once, as often as there are chunks. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET n = 1 WHERE a -- AND {chunk}",
                "UPDATE t SET n = 1 WHERE a /* AND {chunk} */",
                "UPDATE t SET n = '{chunk}'",
                "UPDATE t SET \"{chunk}\" = 1"
            })
    void chunks_ofTextsAndComments_isFalse(String statement) {
        assertThat(new SqlTemplate(POSTGRESQL, statement).chunkPlaceholderIndexes())
                .isEmpty();
        assertThat(new SqlTemplate(MYSQL, statement).chunkPlaceholderIndexes()).isEmpty();
    }

    /** Apostrophes in what only one database knows hid the rest of the statement. */
    @Test
    void chunks_ofTextsThatOnlySomeServersKnow_dependsOnTheServer() {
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
    void of_whatDoesNotEnd_isRefused(String statement) {
        assertThatIllegalArgumentException().isThrownBy(() -> new SqlTemplate(POSTGRESQL, statement));
        assertThatIllegalArgumentException().isThrownBy(() -> new SqlTemplate(MYSQL, statement));
    }

    /** A limit in such a comment was not seen, but obeyed. */
    @Test
    void of_aCommentThatTheServerExecutes_isRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new SqlTemplate(MYSQL, "DELETE FROM t WHERE {chunk} /*!50000 LIMIT 3 */"));
    }

    /** The driver wanted a value for each operator with a question mark. */
    @Test
    void with_ofOperatorsOfPostgresql_doublesTheirQuestionMarks() {
        assertThat(limited(POSTGRESQL, "DELETE FROM t WHERE d ? 'a?' AND d ?| x AND d ?? 'b' AND {chunk}"))
                .isEqualTo("DELETE FROM t WHERE d ?? 'a?' AND d ??| x AND d ?? 'b' AND (id < ?)");
        assertThat(limited(MYSQL, "DELETE FROM t WHERE a = '?' AND {chunk}"))
                .isEqualTo("DELETE FROM t WHERE a = '?' AND (id < ?)");
    }

    @Test
    void parts_ofATextWithSeveralStatements_areAllOfThem() {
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

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "DELETE FROM `s`.`my t` WHERE {chunk} | `s`.`my t` | `s`.`my t`",
                "DELETE o FROM orders o JOIN (users u JOIN shops) USING (id) WHERE o.{chunk} | orders, users, shops | orders",
                "DELETE QUICK FROM o USING orders AS o JOIN users u WHERE o.{chunk} | orders, users | orders",
                "UPDATE LOW_PRIORITY users u, orders o SET o.a = 1, o.b = u.c WHERE o.{chunk} | users, orders | orders",
                "UPDATE t SET a = EXTRACT(YEAR FROM b), c = (SELECT d FROM u, v ORDER BY e, f) WHERE {chunk} | t, u, v | t",
                "INSERT INTO a (b, c) SELECT d, e FROM t WHERE {chunk} ON DUPLICATE KEY UPDATE b = 1, c = 2 | a, t | ^^",
            })
    void tables_areThoseThatAStatementNames(String statement, String tables, String changed) {
        SqlTemplate template = new SqlTemplate(MYSQL, statement);
        assertThat(names(template.tableReferences())).isEqualTo(tables);
        assertThat(names(template.changedTables())).isEqualTo(changed);
    }

    private static String names(Collection<SqlTemplate.TableReference> tables) {
        return tables.stream().map(SqlTemplate.TableReference::table).collect(Collectors.joining(", "));
    }

    @Test
    void tables_ofPostgresql_areThoseThatAStatementNames() {
        SqlTemplate moving = new SqlTemplate(
                POSTGRESQL,
                "WITH gone AS (DELETE FROM ONLY t WHERE a IS DISTINCT FROM b AND {chunk} RETURNING *) INSERT INTO u SELECT * FROM gone");
        assertThat(names(moving.tableReferences())).isEqualTo("t, u, gone");
        assertThat(names(moving.changedTables())).isEqualTo("t");
        SqlTemplate merging = new SqlTemplate(
                POSTGRESQL, "MERGE INTO t USING u ON t.{chunk} WHEN MATCHED THEN UPDATE SET a = 1, b = 2");
        assertThat(names(merging.tableReferences())).isEqualTo("t, u");
        assertThat(names(merging.changedTables())).isEqualTo("t");
    }
}
