package dev.freno.client.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.freno.client.Wait;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link ChunkedJobContract} on PostgreSQL. */
@Tag("slow")
class ChunkedJobPostgresIT extends ChunkedJobContract {
    private PostgresCluster lab;

    @BeforeAll
    void start() throws SQLException {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
        execute("CREATE SCHEMA chunked");
        execute("CREATE TYPE chunked.size AS ENUM ('small', 'medium', 'big')");
    }

    @AfterAll
    void stop() {
        lab.close();
    }

    @Override
    Connection connectAsAdmin() throws SQLException {
        return lab.primary().connect();
    }

    @Override
    Connection connect() throws SQLException {
        Connection connection = connectAsAdmin();
        connection.setSchema("chunked");
        return connection;
    }

    /**
     * Creates the table {@code t} with the given key columns and a counter {@code times} of 0. The values are
     * expressions over {@code n}, which counts from 0.
     */
    private void fill(String columns, String key, String values, int rows) throws SQLException {
        execute("CREATE TABLE chunked.t (" + columns + ", times INT NOT NULL DEFAULT 0, PRIMARY KEY (" + key + "))");
        execute("INSERT INTO chunked.t (" + key + ") SELECT " + values + " FROM generate_series(0, " + (rows - 1)
                + ") n");
    }

    @Override
    void fillTable(int rows) throws SQLException {
        fill("id INT", "id", "n * 3", rows);
    }

    @Override
    boolean killConnection(boolean working) throws SQLException {
        String what = working ? "UPDATE t %' AND state = 'active'" : "% t %'";
        return queryLong("SELECT COUNT(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE pid <> pg_backend_pid()"
                        + " AND query LIKE '" + what)
                > 0;
    }

    @Override
    String shortLockTimeoutStatement() {
        return "SET lock_timeout = 1";
    }

    @Override
    void analyzeTable() throws SQLException {
        execute("ANALYZE chunked.t");
    }

    @Override
    long countOpenTransactions() throws SQLException {
        return queryLong(
                "SELECT COUNT(*) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND xact_start IS NOT NULL"
                        + " AND backend_type = 'client backend'");
    }

    /**
     * Regression: when the query for the key list failed halfway, the retry listed the same keys again, and their rows
     * were changed twice.
     */
    @Test
    void eachRowIsChangedOnceWhenCollectingKeysFailsHalfway() throws Exception {
        fillTable(20_000);
        execute("CREATE SEQUENCE chunked.calls");
        execute("CREATE FUNCTION chunked.is_meant(id INT) RETURNS BOOLEAN LANGUAGE plpgsql AS $$"
                + " DECLARE calls BIGINT; BEGIN EXECUTE 'SELECT nextval(''chunked.calls'')' INTO calls;"
                + " IF calls = 15000 THEN RAISE EXCEPTION 'busy' USING ERRCODE = '40001'; END IF;"
                + " RETURN TRUE; END $$");
        newJob().run("UPDATE t SET times = times + 1 WHERE is_meant(id) AND {chunk}");
        assertEachRowWasChangedOnce(20_000);
    }

    /**
     * Regression: with both statements in one string, the DELETE saw rows written after the INSERT, and deleted them
     * without a copy.
     */
    @Test
    void twoStatementsInOneStringRunUnderRepeatableRead() throws Exception {
        fillTable(10);
        execute("CREATE TABLE chunked.old (level TEXT)");

        newJob().run("INSERT INTO old SELECT current_setting('transaction_isolation') FROM t WHERE {chunk};"
                + " DELETE FROM t WHERE times = 0 AND {chunk}");

        assertThat(queryLong("SELECT COUNT(*) FROM chunked.old WHERE level = 'repeatable read'"))
                .isEqualTo(10);
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t")).isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "id BIGINT | id | 9223372036854775807 - n * 7::bigint",
                "id INT | id | n - 700",
                "id UUID | id | md5(n::text)::uuid",
                "id NUMERIC(12,3) | id | n / 8.0",
                "id FLOAT8 | id | CASE WHEN n = 7 THEN 'NaN' ELSE 1 / (n + 3.0) END",
                "id TEXT | id | CONCAT((ARRAY['Ä', 'a,', '%', '''', ' ß '])[n % 5 + 1], n)",
                "id VARCHAR(20) COLLATE \"de-x-icu\" | id | CONCAT((ARRAY['a', 'A', 'ä'])[n % 3 + 1], n / 3)",
                "id CHAR(9) | id | n",
                "id BYTEA | id | sha256(n::text::bytea)",
                "id TIMESTAMPTZ | id | '2024-10-27 00:30:00.000001+02'::timestamptz + n * interval '17 s'",
                "id TIMESTAMP | id | '2024-10-27 00:30:00.000001'::timestamp + n * interval '17 s'",
                "id DATE | id | '0001-12-01 BC'::date + n",
                "id INET | id | '10.0.0.0'::inet + n",
                "size chunked.size, id INT | size, id | (ARRAY['small', 'medium', 'big'])[n % 3 + 1]::chunked.size, n",
                "tenant INT, id INT | tenant, id | CASE WHEN n < 1200 THEN 1 ELSE n END, n",
                "a UUID, b BOOLEAN, \"The C\" INT | a, b, \"The C\" | md5((n % 3)::text)::uuid, n % 2 = 0, n",
            })
    void eachRowIsChangedOnceForEveryKeyType(String columns, String key, String values) throws Exception {
        fill(columns, key, values, 1500);
        assertChangesEachRowOnce(1500);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '\'',
            value = {
                "order, chunked.\"order\"",
                "my-table, chunked.\"my-table\"",
                "chunked.sp ace, chunked.\"sp ace\"",
                "\"Or der\", chunked.\"Or der\"",
                "Orders, chunked.orders",
                "Größe, chunked.\"größe\"",
                "chunked.\"quo\"\"te\", chunked.\"quo\"\"te\"",
            })
    void eachRowIsChangedOnceInATableWithAQuotedName(String name, String quoted) throws Exception {
        fillTable(500);
        assertWorksOnQuotedTable(name, quoted);
    }

    @Test
    void eachRowIsChangedOnceInAPartitionedTableWithAQuotedName() throws Exception {
        execute("CREATE TABLE chunked.\"The T\" (id INT, day DATE, times INT DEFAULT 0,"
                + " PRIMARY KEY (id, day) INCLUDE (times)) PARTITION BY RANGE (day)");
        execute(
                "CREATE TABLE chunked.t PARTITION OF chunked.\"The T\" FOR VALUES FROM ('2024-01-01') TO ('2025-01-01')");
        execute("CREATE TABLE chunked.old PARTITION OF chunked.\"The T\" DEFAULT");
        execute("INSERT INTO chunked.\"The T\" SELECT n, '2023-12-01'::date + n % 60 FROM generate_series(1, 1500) n");
        execute("ANALYZE chunked.t, chunked.old");

        Progress done = ChunkedJob.on("chunked.\"The T\"", this::connectAsAdmin, throttler())
                .run("UPDATE chunked.\"The T\" SET times = times + 1 WHERE {chunk}");

        assertThat(done.seen()).isEqualTo(1500);
        assertThat(done.about()).isEqualTo(1500);
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.\"The T\" WHERE times = 1"))
                .isEqualTo(1500);
    }

    @Test
    void deleteReturningIntoAnInsertMovesRows() throws Exception {
        fillTable(3000);
        execute("CREATE TABLE chunked.old (LIKE chunked.t)");

        newJob().run(
                        "WITH gone AS (DELETE FROM t WHERE id % 2 = 0 AND {chunk} RETURNING *) INSERT INTO old SELECT * FROM gone");

        assertThat(queryLong("SELECT COUNT(*) FROM chunked.old WHERE id % 2 = 0"))
                .isEqualTo(1500);
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t WHERE id % 2 = 1")).isEqualTo(1500);
    }

    /**
     * Regression: the job created freno_jobs, and logical replication stopped because the subscribers lacked that
     * table.
     */
    @Test
    void checkpointTableIsNotCreatedUnderAPublicationForAllTables() throws Exception {
        fillTable(10);
        execute("CREATE PUBLICATION everything FOR ALL TABLES");
        try {
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> newJob().withName("once").run(ONCE_MORE))
                    .withMessageContainingAll("subscribers of the publication everything", "CREATE TABLE");
        } finally {
            execute("DROP PUBLICATION everything");
        }
        assertThat(queryLong("SELECT COUNT(*) FROM pg_class WHERE relname = 'freno_jobs'"))
                .isZero();
        assertThat(newJob().withName("once").run(ONCE_MORE).changed()).isEqualTo(10);
    }

    private boolean isPaused() {
        return connections("wait_event = 'advisory'") > 0;
    }

    private boolean hasNoOtherSessions() {
        return connections("backend_type = 'client backend' AND pid <> pg_backend_pid()") == 0;
    }

    private long connections(String condition) {
        try {
            return queryLong("SELECT COUNT(*) FROM pg_stat_activity WHERE " + condition);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    /** A row that the application writes between the two statements of a chunk must not be deleted without a copy. */
    @Test
    void moveLosesNoRowWrittenBetweenItsCopyAndDelete() throws Exception {
        fillTable(300);
        execute("CREATE TABLE chunked.old (LIKE chunked.t)");
        execute("CREATE FUNCTION chunked.pause() RETURNS trigger LANGUAGE plpgsql AS"
                + " 'BEGIN PERFORM pg_advisory_xact_lock(7); RETURN NULL; END'");
        execute("CREATE TRIGGER pause AFTER INSERT ON chunked.old EXECUTE FUNCTION chunked.pause()");
        CompletableFuture<Progress> done;
        try (Connection holder = connectAsAdmin()) {
            holder.createStatement().execute("SELECT pg_advisory_lock(7)");
            done = runInBackground(
                    newJob().withChunkTime(Duration.ofSeconds(5)),
                    "INSERT INTO old SELECT * FROM t WHERE {chunk}",
                    "DELETE FROM t WHERE {chunk}");
            Wait.until("a chunk between its statements", this::isPaused);
            execute("INSERT INTO chunked.t (id) VALUES (1)");
            // An UPDATE of a row that has been copied waits for the lock of the job.
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> execute("SET lock_timeout = 1; UPDATE chunked.t SET times = 7 WHERE id = 30"))
                    .withMessageContaining("lock timeout");
        }
        done.get();

        assertThat(queryLong("SELECT COUNT(*) FROM (TABLE chunked.t UNION ALL TABLE chunked.old) both_of_them"))
                .isEqualTo(301);
    }

    /** If the server cannot use the index for the chunk's key range, each chunk reads all preceding rows. */
    @Test
    void jobOnACompositeKeyReadsEachRowOnlyAFewTimes() throws Exception {
        fill("tenant INT, id INT", "tenant, id", "1, n", 10_000);
        execute("ANALYZE chunked.t");

        newJob().runInChunksOf(500, ONCE_MORE);

        // A backend reports its read statistics when it exits, which is after the job has returned.
        Wait.until("the end of the job's connection", this::hasNoOtherSessions);
        assertThat(queryLong("SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 't'"))
                .isBetween(10_000L, 50_000L);
    }

    /**
     * Regression: PostgreSQL estimated a chunk at a third of the table from the first key column alone, and read all
     * matching rows instead of the chunk's key range.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "tenant INT, id INT | tenant, id | n % 3, n",
                "a INT, b INT, c INT | a, b, c | 1, n / 3, n",
                "a INT, b INT, c INT | a, b, c | n / 30000, 1, n"
            })
    void jobOnAKeyWithFewLeadingValuesReadsEachRowOnlyAFewTimes(String columns, String key, String row)
            throws Exception {
        fill(columns, key, row, 60_000);
        execute("CREATE INDEX ON chunked.t (times)");
        execute("ANALYZE chunked.t");

        newJob().runInChunksOf(1_000, "DELETE FROM t WHERE times = 0 AND {chunk}");

        Wait.until("the end of the job's connection", this::hasNoOtherSessions);
        assertThat(queryLong("SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 't'"))
                .isBetween(60_000L, 300_000L);
    }

    /**
     * Regression: an inheriting table repeated a key, and the job failed with the false message that other sessions had
     * added rows.
     */
    @Test
    void eachRowIsChangedOnceWhenInheritedRowsShareAKey() throws Exception {
        fillTable(10);
        execute("CREATE TABLE chunked.old () INHERITS (chunked.t)");
        execute("INSERT INTO chunked.old (id) SELECT n % 5 FROM generate_series(1, 3000) n");

        assertThat(newJob().run(ONCE_MORE).changed()).isEqualTo(3010);
        assertEachRowWasChangedOnce(3010);
    }

    /** Regression: a table whose partitions are partitioned again was estimated to be empty. */
    @Test
    void rowEstimateIncludesSubpartitions() throws Exception {
        execute("CREATE TABLE chunked.t (a INT, b INT, PRIMARY KEY (a, b)) PARTITION BY LIST (a)");
        execute("CREATE TABLE chunked.old PARTITION OF chunked.t DEFAULT PARTITION BY LIST (b)");
        execute("CREATE TABLE chunked.oldest PARTITION OF chunked.old DEFAULT");
        execute("INSERT INTO chunked.t SELECT n, n FROM generate_series(1, 1500) n");
        execute("ANALYZE chunked.oldest");
        assertThat(newJob().run("DELETE FROM t WHERE {chunk}").about()).isEqualTo(1500);
    }

    /** The JDBC driver reads {@code ?} as a parameter marker. Users once had to write {@code ??}, which still works. */
    @ParameterizedTest
    @ValueSource(strings = {"?", "??"})
    void jsonbQuestionMarkOperatorWorksEscapedOrNot(String operator) throws Exception {
        fillTable(10);
        assertThat(newJob().run("DELETE FROM t WHERE '{\"a\": 1}'::jsonb " + operator + " 'a' AND {chunk}")
                        .changed())
                .isEqualTo(10);
    }

    /** Only the SQLSTATE distinguishes a commit that the server rejected from a commit whose outcome is unknown. */
    @Test
    void deferredConstraintViolationAtCommitIsReported() throws Exception {
        fillTable(10);
        execute("CREATE TABLE chunked.old (id INT REFERENCES chunked.t DEFERRABLE INITIALLY DEFERRED)");
        execute("INSERT INTO chunked.old VALUES (3)");

        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> newJob().run("DELETE FROM t WHERE {chunk}"))
                .withMessageContaining("foreign key");
        assertThat(queryLong("SELECT COUNT(*) FROM chunked.t")).isEqualTo(10);
    }
}
