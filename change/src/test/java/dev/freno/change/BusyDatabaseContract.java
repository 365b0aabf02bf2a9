package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.change.count.MatchingRowCounter;
import dev.freno.change.run.StepResult;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.TableRowCount.Action;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.Eventually;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests jobs on tables that an application changes between the jobs' chunks. */
abstract class BusyDatabaseContract extends CheckpointContract
        implements KeylessTableContract,
                EveryFormContract,
                ChildRowsContract,
                IndexRangeContract,
                LargeValuesContract,
                ListedKeysContract,
                LockedRowsContract,
                OpenTransactionContract,
                MigrationContract,
                PrintedValuesContract,
                ChangeRunnerContract {
    @Override
    public ConcurrentWritesFixture database() {
        return this;
    }

    void createCartsAndOrders() throws SQLException {
        executeSql(
                "CREATE TABLE carts (id INT PRIMARY KEY)",
                "CREATE TABLE orders (id INT PRIMARY KEY, cart_id INT,"
                        + " FOREIGN KEY (cart_id) REFERENCES carts (id) ON DELETE CASCADE)",
                "INSERT INTO carts SELECT n FROM numbers");
    }

    /** Regression: a cart that got an order while the job ran was deleted, and the cascade deleted the order. */
    @Test
    void deleteKeepsARowThatBecomesReferencedDuringTheJob() throws SQLException {
        createCartsAndOrders();
        ChangeJob job = createJob(new ChangeTask.Delete("carts", "id NOT IN (SELECT cart_id FROM orders)", null));
        runOneChunk(job);
        executeSql("INSERT INTO orders SELECT id, id FROM carts ORDER BY id DESC LIMIT 10");

        runToEnd(job);

        assertThat(countRows("orders")).isEqualTo(10);
        assertThat(countRows("carts")).isEqualTo(10);
    }

    /** Regression: a script's SET statements were ignored, so an UPDATE set the whole column to NULL. */
    @Test
    void setStatementIsRefusedInsteadOfIgnored() throws SQLException {
        executeSql("CREATE TABLE notes (id INT PRIMARY KEY, body VARCHAR(9))", "INSERT INTO notes VALUES (1, 'old')");
        String set = isPostgres() ? "SET search_path = other" : "SET @body = 'new'";
        ChangeTask task =
                new ChangeTask.Statements(null, List.of(set + "; UPDATE notes SET body = NULL WHERE {chunk}"));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(task)))
                .withMessageContaining(set);

        assertThat(countRows("notes WHERE body = 'old'")).isOne();
    }

    /** Regression: moving carts to an archive deleted their orders by cascade, without a copy of the orders. */
    @Test
    void moveIsRefusedIfACascadeWouldDeleteChildRows() throws SQLException {
        createCartsAndOrders();
        executeSql("CREATE TABLE old_carts (id INT)", "INSERT INTO orders VALUES (1, 900)");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(new ChangeTask.Delete("carts", "id > 500", "old_carts"))))
                .withMessageContaining("freno change --delete-from");

        assertThat(countRows("carts")).isEqualTo(1_000);
        assertThat(runToEnd(createJob(new ChangeTask.Delete("carts", "id <= 500", "old_carts")))
                        .changed())
                .isEqualTo(500);
    }

    /** Regression: the DELETE waited for a cart's row lock, and then used a snapshot that lacked the new order. */
    @Test
    void deleteKeepsARowWhoseChildIsInsertedConcurrently() throws Exception {
        createCartsAndOrders();
        ChangeJob job = createJob(new ChangeTask.Delete("carts", "id NOT IN (SELECT cart_id FROM orders)", null));
        CompletableFuture<StepResult.ChunkDone> done = new CompletableFuture<>();
        try (Connection shop = connect()) {
            shop.setAutoCommit(false);
            Sql.execute(shop, "INSERT INTO orders VALUES (1, 950)");
            new Thread(() -> {
                        try {
                            done.complete(runToEndWithRetries(job));
                        } catch (SQLException | RuntimeException failed) {
                            done.completeExceptionally(failed);
                        }
                    })
                    .start();
            Eventually.eventually("the job waits for the cart", () -> done.isDone() || isWaitingForLock());
            shop.commit();
        }

        assertThat(done.get().changed()).isEqualTo(999);
        assertThat(countRows("orders")).isOne();
    }

    private void createLogins() throws SQLException {
        executeSql(
                "CREATE TABLE logins (id INT PRIMARY KEY, who INT, note INT)",
                "INSERT INTO logins SELECT n, CASE WHEN n <= 900 THEN n % 3 ELSE n END, 0 FROM numbers");
    }

    private static final String OF_FREQUENT_USERS =
            "who IN (SELECT who FROM (SELECT who FROM logins GROUP BY who HAVING COUNT(*) > 200) frequent)";

    @Test
    void deleteThatInvalidatesItsOwnConditionMatchesThePlainStatement() throws SQLException {
        createLogins();
        ChangeTask task = new ChangeTask.Delete("logins", OF_FREQUENT_USERS, null);
        runOneChunk(createJob(task));
        executeSql("UPDATE logins SET note = 1");

        StepResult.ChunkDone done = runToEnd(createJob(task));

        assertThat(done.changed()).isEqualTo(900);
        assertThat(done.kept()).isZero();
        assertThat(countRows("freno_jobs")).as("the key list is gone").isOne();
    }

    /** Regression: another session deleted the duplicate that was to stay, and the job deleted the last copy. */
    @Test
    void deleteSkipsRowsThatStoppedMatchingAndOffersSqlToDeleteThem() throws SQLException {
        executeSql(
                "CREATE TABLE mails (id VARCHAR(20) PRIMARY KEY, n INT, address INT)",
                "INSERT INTO mails SELECT CONCAT('it''s ', n + 1000), n, n % 500 FROM numbers");
        ChangeJob job = createJob(new ChangeTask.Delete(
                "mails",
                "EXISTS (SELECT 1 FROM mails newer WHERE newer.address = mails.address AND newer.n > mails.n)",
                null));
        runOneChunk(job);
        long before = countRows("mails");
        executeSql("DELETE FROM mails WHERE n > 500");

        StepResult.ChunkDone done = runToEnd(job);

        assertThat(done.kept()).isEqualTo(before - 500).isEqualTo(countRows("mails"));
        executeSql(job.sqlToChangeSkippedRows());
        assertThat(countRows("mails")).isZero();
    }

    @Test
    void listedRowThatClearlyNoLongerMatchesIsKeptWithoutAnError() throws SQLException {
        createLogins();
        ChangeJob job =
                createJob(new ChangeTask.Delete("logins", "note = 0 AND id < (SELECT AVG(id) FROM logins)", null));
        runOneChunk(job);
        long before = countRows("logins");
        executeSql("UPDATE logins SET note = 1");

        assertThat(runToEnd(job).kept()).isZero();
        assertThat(countRows("logins")).isEqualTo(before);
    }

    /**
     * Regression: ON DELETE SET NULL made a reply look as if only the job had changed it, so the job deleted the reply
     * although another session had cleared its spam flag.
     */
    @Test
    void deleteInASelfReferencingTableKeepsRowsThatStoppedMatching() throws SQLException {
        executeSql(
                "CREATE TABLE posts (id INT PRIMARY KEY, parent INT, spam INT,"
                        + " FOREIGN KEY (parent) REFERENCES posts (id) ON DELETE SET NULL)",
                "INSERT INTO posts SELECT n, CASE WHEN n > 500 THEN n - 500 END, 1 FROM numbers ORDER BY n");
        ChangeJob job = createJob(new ChangeTask.Delete("posts", "spam = 1", null));
        runOneChunk(job);
        executeSql("UPDATE posts SET spam = 0 WHERE id > 900");

        runToEnd(job);

        assertThat(countRows("posts")).isEqualTo(100);
    }

    /** Creates 20,000 events, of which an index finds the 1,000 that match. The index's second column has NULLs. */
    private void createEvents() throws SQLException {
        executeSql(
                "CREATE TABLE events (id INT PRIMARY KEY, day INT, kind INT, times INT)",
                "INSERT INTO events SELECT a.n * 1000 + b.n, CASE WHEN a.n = 7 THEN b.n % 4 ELSE b.n + 10 END,"
                        + " CASE WHEN b.n % 3 > 0 THEN b.n % 5 END, 0 FROM numbers a, numbers b WHERE a.n <= 20",
                "CREATE INDEX by_day ON events (day, kind)",
                isPostgres() ? "ANALYZE events" : "ANALYZE TABLE events");
    }

    @Test
    void deleteAlongAnIndexFindsRowsThatMoveBehindItsCursor() throws SQLException {
        createEvents();
        ChangeJob job = createJob(new ChangeTask.Delete("events", "day < 4", null));
        runOneChunk(job);
        executeSql("UPDATE events SET day = -1 WHERE day = 3 AND id % 10 = 1");

        StepResult.ChunkDone done = runToEnd(job);

        assertThat(done.changed()).isEqualTo(1_000);
        assertThat(done.seen()).as("it has read no other rows").isEqualTo(1_000);
        assertThat(countRows("events")).isEqualTo(19_000);
    }

    @Test
    void updateOfTheIndexedFilterColumnChangesEachRowOnce() throws SQLException {
        createEvents();
        ChangeTask task = new ChangeTask.Update("events", "day = day + 1, times = times + 1", "day < 8");
        runOneChunk(createJob(task));

        StepResult.ChunkDone done = runToEnd(createJob(task));

        assertThat(done.seen()).isEqualTo(1_000);
        assertThat(countRows("events WHERE times = 1")).isEqualTo(1_000);
        assertThat(countRows("events WHERE times > 1")).isZero();
    }

    /** Regression: when the application changed the key of processed rows, the job reached and updated them again. */
    @Test
    void updateChangesNoRowTwiceWhenAnotherSessionChangesItsPrimaryKey() throws SQLException {
        executeSql(
                "CREATE TABLE tasks (state VARCHAR(9), id INT, times INT, PRIMARY KEY (state, id))",
                "INSERT INTO tasks SELECT CASE WHEN n < 900 THEN 'new' ELSE 'sent' END, n, 0 FROM numbers");
        ChangeJob job = createJob(new ChangeTask.Update("tasks", "times = times + 1", "true"));
        runOneChunk(job);
        executeSql("UPDATE tasks SET state = 'open' WHERE times = 1");

        runToEnd(job);

        assertThat(countRows("tasks WHERE times = 1")).isEqualTo(1_000);
    }

    /** Regression: the manual's example with two DELETE statements reported 0 rows after deleting 432 orders. */
    @Test
    void jobOnSeveralTablesReportsARowCountPerTable() throws SQLException {
        createCartsAndOrders();
        executeSql("INSERT INTO orders VALUES (1, 1)");
        ChangeTask task = new ChangeTask.Statements(
                null,
                List.of(
                        "DELETE FROM orders WHERE cart_id IN (SELECT id FROM carts WHERE id < 50 AND {chunk})",
                        "DELETE FROM carts WHERE id < 50 AND {chunk}"));
        List<TableRowCount> counts =
                List.of(new TableRowCount("orders", Action.DELETED, 1), new TableRowCount("carts", Action.DELETED, 49));

        assertThat(createJob(task).dryRun().tables()).isEqualTo(counts);
        assertThat(runToEnd(createJob(task)).tables()).isEqualTo(counts);
    }

    /** Regression: the row count included rows inserted beyond the job's last key, so a correct backfill failed. */
    @Test
    void rowCountExcludesRowsInsertedBeyondTheJobsLastKey() throws SQLException {
        createCounters();
        ChangeJob job = createJob(INCREMENT);
        long changed = runOneChunk(job).changed();
        executeSql("INSERT INTO counters SELECT n + 1000, 0 FROM numbers");
        MatchingRowCounter count = job.startRowCount();

        assertThat(runToEnd(job).changed())
                .isEqualTo(changed + count.countRows())
                .isEqualTo(1_000);
    }

    @Test
    void rowsOfACopyAndOfAnUpdateWithAJoinAreCounted() throws SQLException {
        createCounters();
        executeSql("CREATE TABLE copies (id INT, one INT)");
        String update = isPostgres()
                ? "UPDATE counters c SET n = p.one FROM copies p WHERE p.id = c.id AND c.{chunk}"
                : "UPDATE counters c JOIN copies p ON p.id = c.id SET c.n = p.one WHERE c.{chunk}";
        String copy = "INSERT INTO copies SELECT id, 1 FROM counters WHERE id <= 700 AND {chunk}";

        for (String statement : List.of(copy, copy.replace("700", "600"), update)) {
            ChangeJob job = createJob(new ChangeTask.Statements("counters", List.of(statement)));
            long changed = runOneChunk(job).changed();
            MatchingRowCounter count = job.startRowCount();

            assertThat(runToEnd(job).changed()).isEqualTo(changed + count.countRows());
        }
    }

    @Test
    void moveStopsWithoutDataLossWhenAChildRowIsAddedDuringTheJob() throws SQLException {
        createCartsAndOrders();
        executeSql("CREATE TABLE old_carts (id INT)");
        ChangeJob job = createJob(new ChangeTask.Delete("carts", "true", "old_carts"));
        runOneChunk(job);
        executeSql("INSERT INTO orders VALUES (1, 900)");

        assertThatIllegalStateException().isThrownBy(() -> runToEnd(job)).withMessageContaining("without a copy");

        assertThat(countRows("orders")).isOne();
        assertThat(countRows("carts") + countRows("old_carts")).isEqualTo(1_000);
    }

    /** Regression: the INSERT and the DELETE of a move selected different rows, so rows were lost or duplicated. */
    @Test
    void moveWithARandomConditionCopiesExactlyTheRowsThatItDeletes() throws SQLException {
        createCounters();
        executeSql("CREATE TABLE old_counters (id INT, n INT)");

        StepResult.ChunkDone done = runToEnd(createJob(
                new ChangeTask.Delete("counters", (isPostgres() ? "random()" : "rand()") + " < 0.5", "old_counters")));

        assertThat(done.changed()).isBetween(350L, 650L).isEqualTo(1_000 - countRows("counters"));
        assertThat(countRows("(SELECT id FROM counters UNION SELECT id FROM old_counters) all_ids"))
                .isEqualTo(1_000);
    }

    /** Regression: a move archived a generated column as NULL, and rounded 1.2345 to 1.23. */
    @Test
    void moveCopiesGeneratedColumnsAndRefusesToRoundValues() throws SQLException {
        executeSql(
                "CREATE TABLE prices (id INT PRIMARY KEY, net DECIMAL(9, 4), twice INT GENERATED ALWAYS AS (id * 2) STORED)",
                "CREATE TABLE rounded (id INT, net DECIMAL(9, 2))",
                "CREATE TABLE old_prices (id INT, NET DECIMAL(9, 4), twice INT)",
                "INSERT INTO prices (id, net) VALUES (4, 1.2345)");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(new ChangeTask.Delete("prices", "true", "rounded"))))
                .withMessageContaining("net of rounded would round");
        runToEnd(createJob(new ChangeTask.Delete("prices", "true", "old_prices")));

        assertThat(countRows("old_prices WHERE twice = 8 AND net = 1.2345")).isOne();
    }

    /** Regression: without SELECT on the archive, its types were not checked, and a move rounded 1.2345 to 1.2. */
    @Test
    void moveRefusesToRoundValuesInAnArchiveThatTheAccountCannotRead() throws SQLException {
        // On PostgreSQL, "line" is also the name of a built-in type.
        executeSql(
                "CREATE TABLE prices (id INT PRIMARY KEY, net DECIMAL(10, 4), sold TIME(3))",
                "CREATE TABLE rounded (id INT, net DECIMAL(10, 1), sold TIME(3))",
                "CREATE TABLE seconds (id INT, net DECIMAL(10, 4), sold TIME(0))",
                "CREATE TABLE line (id BIGINT, net DECIMAL(12, 5), sold TIME(6))",
                "INSERT INTO prices VALUES (1, 1.2345, '10:00:00.123')",
                "GRANT SELECT, DELETE ON prices TO busy_job",
                "GRANT INSERT ON rounded TO busy_job",
                "GRANT INSERT ON seconds TO busy_job",
                "GRANT INSERT ON line TO busy_job");
        if (!isPostgres()) {
            // A move needs some right on the whole database, to see all foreign keys.
            executeSql("GRANT UPDATE ON busy.* TO busy_job");
        }

        assertThatIllegalArgumentException()
                .isThrownBy(() -> movePricesAsJobAccount("rounded"))
                .withMessageContaining("net of rounded would round");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> movePricesAsJobAccount("seconds"))
                .withMessageContaining("sold of seconds would round");
        movePricesAsJobAccount("line");

        assertThat(countRows("line WHERE net = 1.2345 AND sold = '10:00:00.123'"))
                .isOne();
    }

    /** Regression: only the decimal places were compared, and only between the common types of numbers and times. */
    @Test
    void moveRefusesEachArchiveTypeThatMayChangeAValue() throws SQLException {
        String ofThisServer = isPostgres()
                ? "NUMERIC(9, 4)[] > NUMERIC(9, 1)[]; INTERVAL > INTERVAL(0); TIMESTAMP > TIME; BIGINT > REAL"
                : "DOUBLE > DOUBLE(9, 2); VARCHAR(9) > DECIMAL(9, 1); DATETIME > TIME; BIGINT > FLOAT; DATE > YEAR";
        String ofAllServers = "DECIMAL(30, 2) > DOUBLE PRECISION; DOUBLE PRECISION > DECIMAL(30, 15)";

        for (String types : (ofThisServer + "; " + ofAllServers).split("; ", -1)) {
            assertThatIllegalArgumentException()
                    .as(types)
                    .isThrownBy(() -> moveBetweenTypes(types))
                    .withMessageContaining("net of kept would round");
        }
    }

    /** Regression: any type was accepted for text, and any unusual type for another unusual type. */
    @Test
    void moveRefusesArchiveTypesThatTrimPadOrNormalizeAValue() throws SQLException {
        String ofThisServer = isPostgres()
                ? "INTERVAL > INTERVAL DAY; TEXT > NAME; TEXT > \"char\"; TEXT > VARCHAR(3); JSON > JSONB; INET > CIDR;"
                        + " TIMETZ > TIME; TIMESTAMPTZ > TIMESTAMP; INT > OID; TEXT[] > NAME[]"
                : "FLOAT > TEXT; DOUBLE > VARCHAR(5); VARBINARY(9) > BINARY(4); BINARY(2) > BINARY(4);"
                        + " VARCHAR(9) > ENUM('A', 'B'); ENUM('a', '1') > ENUM('a'); VARCHAR(9) > YEAR; TEXT > SET('a')";

        for (String types : (ofThisServer + "; VARCHAR(9) > CHAR(9)").split("; ", -1)) {
            assertThatIllegalArgumentException()
                    .as(types)
                    .isThrownBy(() -> moveBetweenTypes(types))
                    .withMessageContaining("net of kept would round or convert");
        }
    }

    @Test
    void moveKeepsARowWhoseTrailingSpacesDoNotFitIntoTheArchive() throws SQLException {
        executeSql(
                "CREATE TABLE notes (id INT PRIMARY KEY, note VARCHAR(9))",
                "CREATE TABLE old_notes (id INT, note VARCHAR(3))",
                "INSERT INTO notes VALUES (1, 'ab     ')");

        assertThatThrownBy(() -> runToEnd(createJob(new ChangeTask.Delete("notes", "true", "old_notes"))))
                .hasMessageContaining("note");

        assertThat(countRows("notes")).isOne();
        assertThat(countRows("old_notes")).isZero();
    }

    @Test
    void moveAcceptsArchiveTypesThatHoldEveryValue() throws SQLException {
        String ofThisServer = isPostgres()
                ? "NUMERIC(9, 4)[] > NUMERIC[]; INTERVAL(0) > INTERVAL; DATE > TIMESTAMP; REAL > FLOAT8; UUID > TEXT;"
                        + " TIMESTAMPTZ(3) > TIMESTAMPTZ; VARCHAR(3) > VARCHAR(9); information_schema.cardinal_number > BIGINT"
                : "FLOAT(9, 2) > DOUBLE; ENUM('a') > TEXT; DATE > DATETIME; TIMESTAMP NULL > DATETIME; YEAR > YEAR;"
                        + " ENUM('a)') > ENUM('a)', 'b'); BINARY(4) > BLOB; INT UNSIGNED > BIGINT; TEXT > VARCHAR(9)";
        String ofAllServers =
                "INT > DOUBLE PRECISION; INT > DECIMAL(12, 2); VARCHAR(9) > TEXT; JSON > JSON; CHAR(2) > CHAR(3)";

        for (String types : (ofThisServer + "; " + ofAllServers).split("; ", -1)) {
            moveBetweenTypes(types);
            assertThat(countRows("kept")).as(types).isOne();
        }
    }

    /** @param types the type of a column, {@code >}, and the type of that column in the archive */
    private void moveBetweenTypes(String types) throws SQLException {
        String[] originalAndArchive = types.split(" > ", 2);
        executeSql(
                "DROP TABLE IF EXISTS prices, kept",
                "CREATE TABLE prices (id INT PRIMARY KEY, net " + originalAndArchive[0] + ")",
                "CREATE TABLE kept (id INT, net " + originalAndArchive[1] + ")",
                "INSERT INTO prices VALUES (1, NULL)");
        runToEnd(createJob(new ChangeTask.Delete("prices", "true", "kept")));
    }

    private void movePricesAsJobAccount(String archive) throws SQLException {
        runToEnd(createJob(new ChangeTask.Delete("prices", "true", archive), connectionsForAccount(JOB)));
    }

    /** Regression: a condition was checked only against its own statement's cascades, not those of later statements. */
    @Test
    void statementThatReadsATableWhichALaterStatementCascadesToIsRefused() throws SQLException {
        createCartsAndOrders();
        String first = "DELETE FROM numbers WHERE n IN (SELECT id FROM carts WHERE %s AND {chunk})";
        String second = "DELETE FROM carts WHERE {chunk}";
        ChangeTask wrong =
                new ChangeTask.Statements(null, List.of(first.formatted("(SELECT COUNT(*) FROM orders) > 5"), second));
        ChangeTask right = new ChangeTask.Statements(
                null, List.of(first.formatted("id NOT IN (SELECT cart_id FROM orders)"), second));

        assertThatIllegalArgumentException()
                .isThrownBy(createJob(wrong)::runNextStep)
                .withMessageContaining("the foreign key");
        assertThat(createJob(right).runNextStep()).isInstanceOf(StepResult.JobReady.class);
    }

    /**
     * Regression: stored functions were analysed only for an {@code UPDATE}. In a {@code DELETE}, the row count that a
     * function returned fell with each chunk, so matching rows were left.
     */
    @Test
    void statementsWhoseFunctionReadsTheDeletedRowsAreRefused() throws SQLException {
        createCounters();
        executeSql(
                isPostgres()
                        ? "CREATE FUNCTION how_many() RETURNS BIGINT STABLE LANGUAGE sql AS 'SELECT COUNT(*) FROM counters'"
                        : "CREATE FUNCTION how_many() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM counters)");
        ChangeTask task = new ChangeTask.Statements(
                null,
                List.of(
                        "DELETE FROM numbers WHERE n IN (SELECT id FROM counters WHERE how_many() > 500 AND {chunk})",
                        "DELETE FROM counters WHERE {chunk}"));

        assertThatIllegalArgumentException()
                .isThrownBy(createJob(task)::runNextStep)
                .withMessageContaining("order of the rows");
    }
}
