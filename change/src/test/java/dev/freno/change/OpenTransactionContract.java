package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.change.run.StepResult;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.Sql;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.Eventually;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests jobs that meet a transaction of the application which stays open while a chunk runs. */
interface OpenTransactionContract {
    String INACTIVE = "NOT EXISTS (SELECT 1 FROM subs s WHERE s.usr = users.code AND s.active = 1)"
            + " AND NOT EXISTS (SELECT 1 FROM subs s JOIN payments p ON p.sub = s.id WHERE s.usr = users.code)";
    String WITHOUT_ACTIVE_SUB = "NOT EXISTS (SELECT 1 FROM subs s WHERE s.usr = users.code AND s.active = 1)";
    String REACTIVATE = "UPDATE subs SET active = 1 WHERE id = 150";
    String SUBSCRIBE = "INSERT INTO subs VALUES (1000, 150, 1)";
    String PAY = "INSERT INTO payments VALUES (1, 150)";

    ConcurrentWritesFixture database();

    default void createUsers(String keyColumn, String onDelete) throws SQLException {
        database()
                .executeSql(
                        "DROP TABLE IF EXISTS payments, subs, users, old_users",
                        "CREATE TABLE users (" + keyColumn + ", code INT UNIQUE, closed INT)",
                        "CREATE TABLE old_users (id INT, code INT, closed INT)",
                        "CREATE TABLE subs (id INT PRIMARY KEY, usr INT, active INT, FOREIGN KEY (usr) REFERENCES users (code) ON DELETE "
                                + onDelete + ")",
                        "CREATE TABLE payments (id INT PRIMARY KEY, sub INT, FOREIGN KEY (sub) REFERENCES subs (id) ON DELETE CASCADE)",
                        "INSERT INTO users SELECT n, n, 0 FROM numbers WHERE n <= 200",
                        "INSERT INTO subs SELECT id, id, 0 FROM users");
    }

    private static ChangeTask statements(String... sql) {
        return new ChangeTask.Statements("users", List.of(sql));
    }

    /** Runs a job to its end, and commits the application's statements as soon as the job waits for them. */
    default void runAgainst(ChangeJob job, String... application) throws Exception {
        CompletableFuture<StepResult.ChunkDone> done = new CompletableFuture<>();
        try (Connection shop = database().connect()) {
            shop.setAutoCommit(false);
            for (String sql : application) {
                Sql.execute(shop, sql);
            }
            new Thread(() -> {
                        try {
                            done.complete(ConcurrentWritesFixture.runToEndWithRetries(job));
                        } catch (SQLException | RuntimeException failed) {
                            done.completeExceptionally(failed);
                        }
                    })
                    .start();
            Eventually.eventually(
                    "the job waits for the transaction",
                    () -> done.isDone() || database().isWaitingForLock());
            shop.commit();
        }
        done.get();
    }

    private void assertKeepsTheUser(String keyColumn, ChangeTask task, String... races) throws Exception {
        for (String race : races) {
            createUsers(keyColumn, "CASCADE");

            runAgainst(database().createJob(task), race);

            assertThat(database().countRows("users WHERE id = 150"))
                    .as("%s against %s", task, race)
                    .isOne();
            assertThat(database().countRows("users"))
                    .as("%s against %s", task, race)
                    .isOne();
        }
    }

    @Test
    default void deleteKeepsARowThatAnOpenTransactionUsesAgain() throws Exception {
        assertKeepsTheUser(
                "id INT PRIMARY KEY", new ChangeTask.Delete("users", WITHOUT_ACTIVE_SUB, null), REACTIVATE, SUBSCRIBE);
    }

    @Test
    default void deleteWithAKeyListKeepsARowThatAnOpenTransactionUsesAgain() throws Exception {
        assertKeepsTheUser("id INT PRIMARY KEY", new ChangeTask.Delete("users", INACTIVE, null), REACTIVATE, PAY);
    }

    @Test
    default void deleteWithAJoinKeepsARowThatAnOpenTransactionUsesAgain() throws Exception {
        String join = database().isPostgres()
                ? "DELETE FROM users USING subs s WHERE s.usr = users.code AND s.active = 0 AND users.{chunk}"
                : "DELETE users FROM users JOIN subs s ON s.usr = users.code WHERE s.active = 0 AND users.{chunk}";
        assertKeepsTheUser("id INT PRIMARY KEY", statements(join), REACTIVATE);
    }

    @Test
    default void deleteFromATableWithoutAKeyKeepsARowThatAnOpenTransactionUsesAgain() throws Exception {
        assertKeepsTheUser("id INT", new ChangeTask.Delete("users", WITHOUT_ACTIVE_SUB, null), REACTIVATE);
    }

    @Test
    default void deleteOfChildrenFirstKeepsARowThatAnOpenTransactionUsesAgain() throws Exception {
        database().executeSql("CREATE TABLE pins (usr INT)");
        createUsers("id INT PRIMARY KEY", "CASCADE");
        ChangeTask task =
                new ChangeTask.Delete("users", "NOT EXISTS (SELECT 1 FROM pins WHERE pins.usr = users.id)", null);

        runAgainst(database().createJob(task, database()::connect, true), "INSERT INTO pins VALUES (150)", REACTIVATE);

        assertThat(database().countRows("subs WHERE active = 1")).isOne();
        assertThat(database().countRows("users")).isOne();
    }

    @Test
    default void otherFormsOfDeleteKeepARowThatAnOpenTransactionUsesAgain() throws Exception {
        String where = " WHERE " + WITHOUT_ACTIVE_SUB + " AND {chunk}";
        List<String> forms = database().isPostgres()
                ? List.of("DELETE FROM ONLY users" + where, "DELETE FROM users" + where + " RETURNING id")
                : List.of("DELETE FROM users" + where + " ORDER BY id");
        for (String form : forms) {
            assertKeepsTheUser("id INT PRIMARY KEY", statements(form), SUBSCRIBE);
        }
    }

    @Test
    default void updateSkipsARowThatAnOpenTransactionUsesAgain() throws Exception {
        createUsers("id INT PRIMARY KEY", "CASCADE");

        runAgainst(
                database().createJob(new ChangeTask.Update("users", "closed = 1", WITHOUT_ACTIVE_SUB)),
                REACTIVATE,
                "UPDATE users SET closed = 2 WHERE id = 150");

        assertThat(database().countRows("users WHERE closed = 1")).isEqualTo(199);
    }

    @Test
    default void moveKeepsARowThatAnOpenTransactionAddsAChildTo() throws Exception {
        createUsers("id INT PRIMARY KEY", "CASCADE");
        database().executeSql("DELETE FROM subs");

        runAgainst(database().createJob(new ChangeTask.Delete("users", WITHOUT_ACTIVE_SUB, "old_users")), SUBSCRIBE);

        assertThat(database().countRows("subs")).isOne();
        assertThat(database().countRows("old_users")).isEqualTo(199);
    }

    @Test
    default void moveStopsBeforeItDeletesAChildOfAnOpenTransaction() throws Exception {
        createUsers("id INT PRIMARY KEY", "CASCADE");
        database().executeSql("DELETE FROM subs");

        assertThatThrownBy(() -> runAgainst(
                        database().createJob(new ChangeTask.Delete("users", "true", "old_users")), SUBSCRIBE))
                .hasMessageContaining("without a copy");

        assertThat(database().countRows("subs")).isOne();
    }

    @Test
    default void chunkIsRepeatedIfAChildIsAddedBetweenItsStatements() throws Exception {
        createUsers("id INT PRIMARY KEY", "RESTRICT");

        runAgainst(
                database()
                        .createJob(statements(
                                "DELETE FROM subs WHERE usr IN (SELECT code FROM users WHERE {chunk})",
                                "DELETE FROM users WHERE {chunk}")),
                SUBSCRIBE);

        assertThat(database().countRows("users")).isZero();
    }

    @Test
    default void purgePassesALockedRowThatDoesNotMatch() throws Exception {
        database()
                .executeSql(
                        "CREATE TABLE events (id INT PRIMARY KEY, old INT)",
                        "INSERT INTO events SELECT n, n % 2 FROM numbers");
        JobConnectionFactory impatient = () -> {
            Connection connection = database().connect();
            Sql.execute(
                    connection,
                    database().isPostgres() ? "SET lock_timeout = 1000" : "SET innodb_lock_wait_timeout = 1");
            return connection;
        };
        try (Connection shop = database().connect()) {
            shop.setAutoCommit(false);
            Sql.execute(shop, "UPDATE events SET old = 2 WHERE id = 50");

            ConcurrentWritesFixture.runToEndWithRetries(
                    database().createJob(new ChangeTask.Delete("events", "old = 1", null), impatient));
        }

        assertThat(database().countRows("events")).isEqualTo(500);
    }

    @Test
    default void lockTimeoutThatAHandlerSwallowsDoesNotSkipAWrite() throws Exception {
        boolean isPostgres = database().isPostgres();
        database()
                .executeSql(
                        "CREATE TABLE events (id INT PRIMARY KEY)",
                        "CREATE TABLE totals (n INT)",
                        "INSERT INTO events VALUES (1)",
                        "INSERT INTO totals VALUES (0)");
        database()
                .executeSql(
                        isPostgres
                                ? "CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE totals SET n = n + 1; RETURN NULL;"
                                        + " EXCEPTION WHEN OTHERS THEN RETURN NULL; END';"
                                        + " CREATE TRIGGER tally AFTER DELETE ON events FOR EACH ROW EXECUTE FUNCTION tally()"
                                : "CREATE TABLE items (event INT, n INT, FOREIGN KEY (event) REFERENCES events (id) ON DELETE CASCADE)");
        if (!isPostgres) {
            database().executeSql("INSERT INTO items VALUES (1, 0)");
        }
        String delete = (isPostgres ? "DELETE" : "DELETE IGNORE") + " FROM events WHERE {chunk}";
        try (Connection shop = database().connect()) {
            shop.setAutoCommit(false);
            Sql.execute(shop, isPostgres ? "UPDATE totals SET n = 10" : "UPDATE items SET n = 10");
            JobConnectionFactory impatient = new JobConnectionFactory() {
                @Override
                public Connection open() throws SQLException {
                    Connection connection = database().connect();
                    Sql.execute(
                            connection, isPostgres ? "SET lock_timeout = 1000" : "SET innodb_lock_wait_timeout = 1");
                    return connection;
                }

                @Override
                public Duration lockTimeout() {
                    return Duration.ofSeconds(1);
                }

                @Override
                public void prepareTransaction(Connection connection, TransactionPurpose purpose) throws SQLException {
                    if (purpose == TransactionPurpose.CHANGE_WITHOUT_LOCK_TIMEOUT) {
                        shop.commit();
                    }
                }
            };

            ChangeJob job = database().createJob(new ChangeTask.Statements("events", List.of(delete)), impatient);
            try {
                ConcurrentWritesFixture.runToEnd(job);
            } catch (SQLException timeout) {
                assertThat(timeout.getErrorCode())
                        .as("MySQL reports the timeout in spite of IGNORE")
                        .isEqualTo(1205);
                shop.commit();
                ConcurrentWritesFixture.runToEnd(job);
            }
        }

        assertThat(database().countRows("events")).isZero();
        assertThat(database().countRows("totals WHERE n = " + (isPostgres ? 11 : 0)))
                .isOne();
    }
}
