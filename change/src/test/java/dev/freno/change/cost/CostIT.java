package dev.freno.change.cost;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.ChangeJob;
import dev.freno.change.sql.Sql;
import dev.freno.lab.StandaloneServer;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On MariaDB. */
@Tag("slow")
class CostIT extends CostContract {
    private StandaloneServer standalone;

    @BeforeAll
    void start(TestInfo test) {
        standalone = StandaloneServer.start(test.getTags());
        standalone.server().execute("CREATE DATABASE cost");
    }

    @AfterAll
    void stop() {
        standalone.close();
    }

    @Override
    Connection connect() throws SQLException {
        Connection connection = standalone.server().connect();
        connection.setCatalog("cost");
        return connection;
    }

    @Override
    long countRowsRead() throws SQLException {
        try (Connection connection = connect()) {
            return Sql.queryRows(connection, "SHOW GLOBAL STATUS LIKE 'Handler_read%'").stream()
                    .mapToLong(row -> Long.parseLong(row.get("value")))
                    .sum();
        }
    }

    @Override
    String analyzeCommand() {
        return "ANALYZE TABLE";
    }

    @Override
    void dropAdvisedIndex() throws SQLException {
        executeSql("DROP INDEX unindexed ON links");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE v FROM visits v JOIN (SELECT mail, MIN(id) AS oldest FROM visits GROUP BY mail HAVING COUNT(*) > 1) g"
                        + " ON g.mail = v.mail AND v.id <> g.oldest WHERE true",
                "DELETE v FROM visits v LEFT JOIN (SELECT MIN(id) AS id FROM visits GROUP BY url, site) g ON g.id = v.id"
                        + " WHERE g.id IS NULL",
                "UPDATE visits v JOIN (SELECT mail, MIN(id) AS oldest FROM visits WHERE state = 'open' GROUP BY mail) g"
                        + " ON g.mail = v.mail SET v.state = 'closed', v.score = v.team WHERE v.state = 'open' AND v.id <> g.oldest",
                "UPDATE replies r LEFT JOIN (SELECT reply, COUNT(*) AS n FROM links GROUP BY reply) c ON c.reply = r.id"
                        + " SET r.kind = COALESCE(c.n, 7) WHERE true",
                "DELETE r FROM replies r JOIN links l ON l.unindexed = r.id WHERE l.id % 4 > 0",
            })
    void joinReadsAboutAsMuchAsThePlainStatement(String sql) throws SQLException {
        assertCheapWithoutWarning(sql);
    }

    /** One scan of this table reads too few rows to be noticed, but a {@code DELETE} repeats it for each row. */
    @Test
    void smallTableIsNotScannedForEachDeletedRow() throws SQLException {
        executeSql(
                "CREATE TABLE few_links (PRIMARY KEY (id)) SELECT * FROM links WHERE id <= 1500",
                "ANALYZE TABLE few_links");
        assertCheapWithoutWarning("DELETE r FROM replies r JOIN few_links l ON l.unindexed = r.id WHERE l.id % 4 > 0");
    }

    /** The join compares bytes, and would select only one spelling of each case-insensitive group. */
    @Test
    void groupIsNotSplitByAJoinWithAnotherCollation() throws SQLException {
        executeSql(
                "CREATE TABLE spellings (mail VARCHAR(20) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci, KEY (mail))",
                "INSERT INTO spellings SELECT mail FROM visits ORDER BY id",
                "ALTER TABLE visits MODIFY mail VARCHAR(20) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL");
        try {
            runAndCompareWithPlain("DELETE v FROM visits v JOIN (SELECT mail FROM spellings GROUP BY mail"
                    + " HAVING COUNT(*) > 1) g ON g.mail = v.mail JOIN visits o ON o.id = v.id + 1 WHERE v.id < 200");
        } finally {
            executeSql("ALTER TABLE visits MODIFY mail VARCHAR(20) NOT NULL");
        }
    }

    @Test
    void indexIsAdvisedOnTheColumnThatPointsToTheChangedTable() throws SQLException {
        assertAdvisedIndexHelps(
                "UPDATE replies r JOIN links l ON l.unindexed = r.id JOIN visits v ON v.id = l.id SET r.kind = 9 WHERE v.site = 1",
                "links",
                "unindexed");
    }

    @Test
    void deleteThatIsSplitByAnotherTableIsResumedAfterTheIndexIsAdded() throws SQLException {
        String sql = "DELETE r FROM replies r JOIN links l ON l.unindexed = r.id WHERE l.id > 0";
        try (ChangeJob job = startJob(sql, "reversed")) {
            assertThat(runChunks(job, 5).isLast()).isFalse();
        }
        executeSql("ALTER TABLE links ADD INDEX (unindexed)");
        try (ChangeJob job = startJob(sql, "reversed")) {
            assertThat(runChunks(job, Long.MAX_VALUE).changed()).isEqualTo(11_999);
        } finally {
            dropAdvisedIndex();
        }
        assertThat(queryColumn("SELECT id FROM replies")).containsExactly("12000");
    }

    @Test
    void deleteThatIsSplitByAnotherTableIsIdentifiedByTheUsersText() throws SQLException {
        String sql = "DELETE r FROM replies r JOIN links l ON l.unindexed = r.id WHERE true";

        assertThat(validate(sql).task().table()).isEqualTo("links");
        assertThat(validate(sql).task().userText().sql()).isEqualTo(sql);
    }
}
