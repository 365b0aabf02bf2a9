package dev.freno.client.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.client.FakeFreno;
import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import dev.freno.client.Wait;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests {@link ChunkedJob} on real tables. Each row must be changed exactly once, for any key and after any failure.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ChunkedJobContract {
    static final String ONCE_MORE = "UPDATE t SET times = times + 1 WHERE {chunk}";

    private FakeFreno freno;

    /** Connects as the database administrator. */
    abstract Connection connectAsAdmin() throws SQLException;

    /** Connects to the schema {@code chunked}. */
    abstract Connection connect() throws SQLException;

    /** Creates the table {@code t} with the ids 0, 3, 6, …, and with the counter column {@code times} set to 0. */
    abstract void fillTable(int rows) throws SQLException;

    /**
     * Kills one connection to the schema, and returns whether there was one. If {@code working} is true, only a
     * connection that is updating {@code t} qualifies.
     */
    abstract boolean killConnection(boolean working) throws SQLException;

    /** Returns a statement that sets the session's lock timeout to a very short time. */
    abstract String shortLockTimeoutStatement();

    /** Counts the open transactions on the test database. */
    abstract long countOpenTransactions() throws SQLException;

    @BeforeAll
    void startFreno() {
        freno = FakeFreno.start();
    }

    @BeforeEach
    void dropTables() throws SQLException {
        freno.respondWith(FakeFreno.OK);
        execute("DROP TABLE IF EXISTS chunked.t, chunked.old, chunked.freno_jobs");
    }

    @AfterAll
    void stopFreno() {
        freno.close();
    }

    void execute(String sql) throws SQLException {
        try (Connection connection = connectAsAdmin();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    long queryLong(String sql) throws SQLException {
        return Long.parseLong(queryText(sql));
    }

    String queryText(String sql) throws SQLException {
        try (Connection connection = connectAsAdmin();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            assertThat(row.next()).isTrue();
            return row.getString(1);
        }
    }

    /** Returns a throttler with a new client, which has no cached permission from an earlier test. */
    Throttler throttler() {
        return Freno.at(freno.address()).withTimeout(Duration.ofMinutes(1)).throttler("archiver", "mysql/main1");
    }

    ChunkedJob newJob() {
        return ChunkedJob.on("t", this::connect, throttler()).withChunkTime(Duration.ofMillis(20));
    }

    void assertEachRowWasChangedOnce(int rows) throws SQLException {
        assertThat(queryText("SELECT CONCAT(COUNT(*), ' ', MIN(times), ' ', MAX(times)) FROM chunked.t"))
                .isEqualTo(rows + " 1 1");
    }

    @Test
    void chunksShrinkToFitALowRate() throws Exception {
        fillTable(12);
        Progress done = newJob().withMaxRate(10).run(ONCE_MORE);
        assertThat(done.chunks()).isGreaterThan(2);
        assertEachRowWasChangedOnce(12);
    }

    @Test
    void abortedJobResumesFromItsCheckpoint() throws Exception {
        fillTable(5000);
        for (int abort = 1; abort <= 3; abort++) {
            int chunks = 3 * abort;
            assertThatIllegalStateException()
                    .isThrownBy(() -> newJob().withName("once")
                            .withListener(progress -> {
                                if (progress.chunks() == chunks) {
                                    throw new IllegalStateException("the process ends here");
                                }
                            })
                            .run(ONCE_MORE));
        }

        assertThat(newJob().withName("once").run(ONCE_MORE).chunks()).isGreaterThan(9);
        Progress again = newJob().withName("once").run(ONCE_MORE);
        assertThat(again.finished()).isTrue();
        assertThat(again.changed())
                .as("it reported what the first run had done")
                .isZero();

        assertEachRowWasChangedOnce(5000);
    }

    @Test
    void eachRowIsChangedOnceWhileConnectionsAreKilled() throws Exception {
        fillTable(10_000);
        CompletableFuture<Progress> done;
        try (Connection other = connect();
                Statement lock = other.createStatement()) {
            other.setAutoCommit(false);
            lock.execute("SELECT * FROM t WHERE id = 15000 FOR UPDATE");
            done = runInBackground(newJob().withName("killed"));
            Wait.until("a chunk that is killed at work", () -> tryToKillConnection(true));
            other.rollback();
        }
        for (int kills = 1; kills < 5 && !done.isDone(); ) {
            TimeUnit.MILLISECONDS.sleep(30);
            kills += tryToKillConnection(false) ? 1 : 0;
        }

        assertThat(done.get().finished()).isTrue();
        assertEachRowWasChangedOnce(10_000);
    }

    /** Returns whether a connection was killed. The connection may close by itself before the kill arrives. */
    private boolean tryToKillConnection(boolean working) {
        try {
            return killConnection(working);
        } catch (SQLException gone) {
            return false;
        }
    }

    @Test
    void twoConcurrentRunsChangeEachRowOnce() throws Exception {
        fillTable(5000);
        CompletableFuture<Progress> one = runInBackground(newJob().withName("shared"));
        CompletableFuture<Progress> other = runInBackground(newJob().withName("shared"));

        assertThat(one.get().finished()).isTrue();
        assertThat(other.get().finished()).isTrue();
        assertEachRowWasChangedOnce(5000);
    }

    /** Runs an update on the freshly filled table {@code t}, and asserts that each of its rows is changed once. */
    void assertChangesEachRowOnce(int rows) throws Exception {
        Progress done = newJob().run(ONCE_MORE);

        assertEachRowWasChangedOnce(rows);
        assertThat(done.finished()).isTrue();
        assertThat(done.seen()).isEqualTo(rows);
        assertThat(done.changed()).isEqualTo(rows);
        assertThat(done.chunks()).isGreaterThan(1);
    }

    private static CompletableFuture<Progress> runInBackground(ChunkedJob job) {
        return runInBackground(job, ONCE_MORE);
    }

    static CompletableFuture<Progress> runInBackground(ChunkedJob job, String... statements) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return job.run(statements);
                    } catch (SQLException | InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                },
                task -> new Thread(task).start());
    }

    /** Creates the table {@code t} with three times the given number of rows, and with consecutive ids. */
    private void fillWithConsecutiveIds(int rows) throws SQLException {
        fillTable(rows);
        execute("INSERT INTO chunked.t (id) SELECT id + 1 FROM chunked.t UNION ALL SELECT id + 2 FROM chunked.t");
    }

    /** With dense keys, the job computes most chunk boundaries without a query, and some of them fall into the gap. */
    @Test
    void eachRowIsChangedOnceWhenDenseKeysHaveAGap() throws Exception {
        fillWithConsecutiveIds(3_000);
        execute("DELETE FROM chunked.t WHERE id BETWEEN 2700 AND 3899");

        Progress done = newJob().runInChunksOf(70, ONCE_MORE);
        Progress again = newJob().runInChunksOf(70, "UPDATE t SET times = times - 1 WHERE {chunk}");

        assertThat(List.of(done.changed(), again.changed())).containsOnly(7_800L);
        assertThat(again.chunks()).isGreaterThan(10);
        assertThat(queryText("SELECT CONCAT(MIN(times), ' ', MAX(times)) FROM chunked.t"))
                .isEqualTo("0 0");
    }

    /** Regression: a job gave up after another session had held a row lock for a minute. */
    @Test
    void jobRetriesLockTimeoutsUntilTheRowIsUnlocked() throws Exception {
        fillTable(1000);
        AtomicInteger tries = new AtomicInteger();
        ConnectionSource impatient = () -> {
            Connection connection = connect();
            try (Statement statement = connection.createStatement()) {
                statement.execute(shortLockTimeoutStatement());
            }
            return countingFailures(Connection.class, connection, tries);
        };
        CompletableFuture<Progress> done;
        try (Connection other = connect();
                Statement lock = other.createStatement()) {
            other.setAutoCommit(false);
            lock.execute("SELECT * FROM t WHERE id = 1500 FOR UPDATE");
            done = runInBackground(ChunkedJob.on("t", impatient, throttler()).withName("locked"));
            Wait.until("more failures than a job may have", () -> tries.get() > 12);
            other.rollback();
        }

        assertThat(done.get().finished()).isTrue();
        assertEachRowWasChangedOnce(1000);
    }

    /** Wraps a connection or one of its prepared statements, and counts the calls that fail. */
    private static <T> T countingFailures(Class<T> type, T target, AtomicInteger failures) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(target, arguments);
                        return result instanceof PreparedStatement statement
                                ? countingFailures(PreparedStatement.class, statement, failures)
                                : result;
                    } catch (InvocationTargetException failed) {
                        failures.incrementAndGet();
                        throw failed.getCause();
                    }
                }));
    }

    @Test
    void trialRunCountsRowsAndChangesNothing() throws Exception {
        fillTable(3000);

        Trial trial = newJob().tryOut("DELETE FROM t WHERE id >= 3000 AND {chunk}");

        assertThat(trial.changed()).as("those in the middle").isBetween(100L, 1000L);
        assertThat(trial.rows()).isBetween(200L, 2000L);
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t")).isEqualTo(3000);
    }

    @Test
    void trialRunWarnsAboutAFullTableScan() throws Exception {
        fillWithConsecutiveIds(10_000);
        analyzeTable();
        execute("CREATE TABLE chunked.old AS SELECT id AS other FROM chunked.t");

        assertThat(newJob().tryOut(ONCE_MORE).warnings()).isEmpty();
        assertThat(newJob().tryOut("UPDATE t SET times = (SELECT COUNT(*) FROM old WHERE other = t.id) WHERE {chunk}")
                        .warnings())
                .isNotEmpty();
    }

    /** Updates the optimizer statistics of the table {@code t}. */
    abstract void analyzeTable() throws SQLException;

    @Test
    void insertFollowedByDeleteMovesRows() throws Exception {
        fillTable(3000);
        execute("CREATE TABLE chunked.old AS SELECT * FROM chunked.t WHERE id < 0");

        Progress done = newJob().run(
                        "INSERT INTO old SELECT * FROM t WHERE id % 2 = 0 AND {chunk}",
                        "DELETE FROM t WHERE id % 2 = 0 AND {chunk}");

        assertThat(done.changed()).isEqualTo(1500);
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.old WHERE id % 2 = 0"))
                .isEqualTo(1500);
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t WHERE id % 2 = 1")).isEqualTo(1500);
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t")).isEqualTo(1500);
    }

    /** Regression: the key column was ambiguous in a join, and {@code {chunk}} could not take a table alias. */
    @Test
    void chunkPlaceholderInAJoinAcceptsATableAlias() throws Exception {
        fillTable(2_000);
        execute("CREATE TABLE chunked.old AS SELECT id FROM chunked.t WHERE id < 0");
        String copy = "INSERT INTO old SELECT a.id FROM t a JOIN t b ON b.id = a.id WHERE ";
        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> newJob().run(copy + "{chunk}"))
                .withMessageContaining("write o.{chunk}, with the table's alias");
        assertThat(newJob().run(copy + "a.{chunk}").changed()).isEqualTo(2_000);
        assertThat(queryLong("SELECT COUNT(DISTINCT id) FROM chunked.old")).isEqualTo(2_000);
    }

    /**
     * Regression: on MySQL and MariaDB, the clock advanced between the two statements of a move, so a row that had just
     * become old enough was deleted without a copy.
     */
    @Test
    void statementsOfOneChunkSeeTheSameCurrentTimestamp() throws Exception {
        fillTable(500);
        execute("ALTER TABLE chunked.t ADD one TIMESTAMP(6) NULL, ADD other TIMESTAMP(6) NULL");

        newJob().run(
                        "UPDATE t SET one = CURRENT_TIMESTAMP(6) WHERE {chunk}",
                        "UPDATE t SET other = CURRENT_TIMESTAMP(6) WHERE {chunk}");

        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t WHERE one = other"))
                .isEqualTo(500);
        assertThat(queryLong("SELECT COUNT(DISTINCT one) FROM chunked.t"))
                .as("chunks with their own time")
                .isGreaterThan(1);
    }

    @Test
    void throttledJobHoldsNoOpenTransaction() throws Exception {
        fillTable(1000);
        freno.respondWith(FakeFreno.BEHIND);
        ConnectionSource pool = () -> {
            Connection connection = connect();
            connection.setAutoCommit(false);
            return connection;
        };
        CompletableFuture<Progress> done =
                runInBackground(ChunkedJob.on("t", pool, throttler()).withName("held"));
        Wait.until("a question that waits", () -> freno.longPollCount() > 0);

        assertThat(countOpenTransactions()).isZero();
        assertThat(queryLong("SELECT MAX(times) FROM chunked.t")).isZero();

        freno.respondWith(FakeFreno.OK);
        assertThat(done.get().finished()).isTrue();
    }

    @Test
    void invalidStatementFailsWithoutRetriesOrChanges() throws SQLException {
        fillTable(10);
        AtomicInteger tries = new AtomicInteger();
        ConnectionSource counted = () -> {
            tries.incrementAndGet();
            return connect();
        };

        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> ChunkedJob.on("t", counted, throttler()).run("UPDATE t SET none = 1 WHERE {chunk}"))
                .withMessageContaining("none");
        assertThat(tries).hasValue(1);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> newJob().run("DELETE FROM t"))
                .withMessageContaining("{chunk}");
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t")).isEqualTo(10);
    }

    /** Regression: each chunk of such a statement changed the whole table in one transaction. */
    @Test
    void statementThatReachesOutsideItsChunkIsRefusedBeforeAnyChange() throws SQLException {
        fillTable(5000);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> newJob().run("UPDATE t SET times = times + 1 WHERE id >= 0 OR times = 0 AND {chunk}"))
                .withMessageContaining("WHERE (id >= 0 OR times = 0) AND {chunk}");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> newJob().run("UPDATE t SET times = CASE WHEN {chunk} THEN 1 ELSE 2 END"))
                .withMessageContaining("outside of the chunk");

        assertThat(queryLong("SELECT MAX(times) FROM chunked.t")).isZero();
    }

    /** Regression: a table name that needs quotes caused a syntax error. */
    void assertWorksOnQuotedTable(String name, String quoted) throws Exception {
        execute("CREATE TABLE " + quoted + " AS SELECT * FROM chunked.t");
        try {
            execute("ALTER TABLE " + quoted + " ADD PRIMARY KEY (id)");

            Progress done = ChunkedJob.on(name, this::connect, throttler())
                    .run("UPDATE " + quoted + " SET times = times + 1 WHERE {chunk}");

            assertThat(done.changed()).isEqualTo(500);
            assertThat(queryLong("SELECT SUM(times) FROM " + quoted)).isEqualTo(500);
        } finally {
            execute("DROP TABLE " + quoted);
        }
    }

    @Test
    void reusingAJobNameForAnotherStatementIsRefused() throws Exception {
        fillTable(10);
        newJob().withName("x").run(ONCE_MORE);

        assertThatIllegalStateException()
                .isThrownBy(() -> newJob().withName("x").run("DELETE FROM t WHERE {chunk}"))
                .withMessageContaining(ONCE_MORE);
    }

    @Test
    void jobOnAnEmptyTableFinishes() throws Exception {
        fillTable(1);
        execute("DELETE FROM chunked.t");

        assertThat(newJob().withName("x").run(ONCE_MORE).finished()).isTrue();
    }

    /** Regression: the job deleted the last copy of a row after another session had deleted the copy to be kept. */
    @Test
    void jobKeepsRowsAndFailsIfItCannotVerifyThatTheyStillMatch() throws Exception {
        fillTable(600);
        ChunkedJob job = newJob().withListener(progress -> {
            try {
                execute("DELETE FROM chunked.t WHERE id >= 900");
            } catch (SQLException failed) {
                throw new AssertionError(failed);
            }
        });

        assertThatIllegalStateException()
                .isThrownBy(
                        () -> job.run(
                                "DELETE FROM t WHERE id + 900 IN (SELECT id FROM (SELECT id FROM t LIMIT 999) copies) AND {chunk}"))
                .withMessageContainingAll("has left out 200 of its rows", "DELETE FROM t WHERE");

        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t")).isEqualTo(200);
    }
}
