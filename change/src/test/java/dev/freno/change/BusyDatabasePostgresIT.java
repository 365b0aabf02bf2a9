package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.change.run.StepResult;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.ResumeMode;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link BusyDatabaseContract} on PostgreSQL. */
@Tag("slow")
class BusyDatabasePostgresIT extends BusyDatabaseContract {
    private PostgresCluster lab;

    @BeforeAll
    void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
        server().execute("CREATE ROLE busy_job LOGIN PASSWORD 'secret'");
    }

    @AfterAll
    void stop() {
        lab.close();
    }

    @Override
    DatabaseServer server() {
        return lab.primary();
    }

    @Override
    void resetSchema() {
        server().execute(
                        "DROP SCHEMA IF EXISTS busy CASCADE",
                        "CREATE SCHEMA busy",
                        "GRANT USAGE ON SCHEMA busy TO PUBLIC");
    }

    @Override
    Connection selectSchema(Connection connection) throws SQLException {
        connection.setSchema("busy");
        return connection;
    }

    /** Regression: the server refused to send a key or an example row with Latin-1 bytes, so the job failed. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE docs SET data = (data || '{\"a\": 1}') - 'b' WHERE true",
                "INSERT INTO seen SELECT id, '2020-01-01' FROM docs ON CONFLICT DO NOTHING"
            })
    void idempotentJobWithTypesOfPostgresContinuesWithoutAQuestion(String sql) throws SQLException {
        executeSql(
                "CREATE TABLE docs (id int PRIMARY KEY, data jsonb)",
                "INSERT INTO docs SELECT n, '{\"b\": 2}' FROM numbers",
                "CREATE TABLE seen (id int, day date, PRIMARY KEY (id, day))");
        runOneChunk(createCommand(ResumeMode.AUTOMATIC, sql));

        assertThat(runToEnd(createCommand(ResumeMode.AUTOMATIC, sql)).changed()).isEqualTo(1_000);
    }

    @Test
    void textThatIsNotUtf8WorksInAnSqlAsciiDatabase() throws SQLException {
        server().execute("CREATE DATABASE bytes OWNER busy_job ENCODING 'SQL_ASCII' LOCALE 'C' TEMPLATE template0");
        JobConnectionFactory sessions = () -> DriverManager.getConnection(
                "jdbc:postgresql://" + server().address() + "/bytes?sslmode=disable", JOB.name(), JOB.password());
        try (Connection connection = sessions.open()) {
            Sql.execute(connection, "CREATE TABLE files (name text PRIMARY KEY, part int, n int DEFAULT 0)");
            Sql.execute(
                    connection,
                    "INSERT INTO files SELECT convert_from(prefix, 'SQL_ASCII') || i, i FROM generate_series(1, 90) i,"
                            + " unnest('{\\\\xe9,\\\\xc3a9,\\\\xef9fa9,\\\\x5c22}'::bytea[]) prefix");
            Sql.execute(connection, "CREATE TABLE parts (LIKE files, PRIMARY KEY (name, part))");
            ChangeTask increment = new ChangeTask.Update("files", "n = n + 1", "part > 0");

            assertThat(createJob(increment, sessions).dryRun().examples())
                    .contains("name = convert_from(E'\\\\xef9fa93930', 'SQL_ASCII')");
            runToEnd(createJob(increment, sessions));
            runToEnd(createJob(new ChangeTask.Delete("files", "n = 1", "parts"), sessions));
            runToEnd(createJob(new ChangeTask.Delete("parts", "part > 10", "files"), sessions));

            assertThat(Sql.queryString(connection, "SELECT count(*) FROM files WHERE n = 1"))
                    .isEqualTo("320");
            assertThat(Sql.queryString(connection, "SELECT count(*) FROM parts"))
                    .isEqualTo("40");
        }
    }

    private void createUsersWithDeferredKeys() throws SQLException {
        executeSql(
                "CREATE TABLE teams (id int PRIMARY KEY)",
                "CREATE TABLE sessions (id int PRIMARY KEY)",
                "CREATE TABLE users (id int PRIMARY KEY, login int UNIQUE DEFERRABLE INITIALLY DEFERRED)",
                "CREATE TABLE memberships (id int PRIMARY KEY, team int REFERENCES teams ON DELETE CASCADE,"
                        + " member int CONSTRAINT member_fk REFERENCES users DEFERRABLE INITIALLY DEFERRED)",
                "INSERT INTO teams VALUES (1)",
                "INSERT INTO users SELECT n, n FROM numbers WHERE n <= 50",
                "INSERT INTO memberships SELECT id, 1, id FROM users");
    }

    /** Regression: a dry run only rolled back, and so promised changes that a deferred constraint rejects at the commit. */
    @Test
    void dryRunChecksDeferredConstraints() throws SQLException {
        createUsersWithDeferredKeys();
        executeSql(
                "CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no such team''; END'",
                "CREATE CONSTRAINT TRIGGER checked AFTER UPDATE ON memberships INITIALLY DEFERRED"
                        + " FOR EACH ROW EXECUTE FUNCTION reject()");
        ChangeTask purge = new ChangeTask.Delete("users", "id < 10", null);
        ChangeTask copy = new ChangeTask.Statements(
                "numbers", List.of("INSERT INTO users SELECT -n, n FROM numbers WHERE {chunk}"));
        ChangeTask update = new ChangeTask.Update("memberships", "team = NULL", "id < 10");

        assertThatThrownBy(() -> createJob(purge).dryRun()).hasMessageContaining("member_fk");
        assertThatThrownBy(() -> createJob(purge).dryRun(List.of("sessions"))).hasMessageContaining("member_fk");
        assertThatThrownBy(() -> createJob(copy).dryRun()).hasMessageContaining("users_login_key");
        assertThatThrownBy(() -> createJob(update).dryRun()).hasMessageContaining("no such team");
    }

    @Test
    void dryRunPassesADeferredKeyIfTheChildrenWouldBeDeletedFirst() throws SQLException {
        createUsersWithDeferredKeys();
        executeSql(
                "CREATE TABLE comments (id int PRIMARY KEY, parent int REFERENCES comments INITIALLY DEFERRED)",
                "INSERT INTO comments SELECT n, NULLIF(n - 1, 0) FROM numbers");
        ChangeTask purge = new ChangeTask.Delete("users", "id < 10", null);

        assertThat(createJob(purge, this::connect, true).dryRun().changed()).isEqualTo(9);
        assertThat(createJob(purge).dryRun(List.of("memberships")).changed()).isEqualTo(9);
        assertThat(createJob(purge).dryRun(List.of("teams")).warnings())
                .anyMatch(warning -> warning.contains("earlier statements") && warning.contains("member_fk"));
        assertThat(createJob(new ChangeTask.Delete("comments", "id > 0", null))
                        .dryRun()
                        .changed())
                .isPositive();
        assertThat(countRows("users")).isEqualTo(50);
    }

    /** Regression: the purge followed the random key, and so wrote each page of the table about twenty times. */
    @Test
    void purgeWithARandomKeyDeletesTheOldestRowsFirstAlsoAfterARunAlongTheKey() throws SQLException {
        executeSql(
                "CREATE TABLE requests (id uuid PRIMARY KEY, day date)",
                "INSERT INTO requests SELECT md5(n::text)::uuid, date '2020-01-01' + n / 10 FROM numbers ORDER BY n",
                "ANALYZE requests");
        ChangeTask purge = new ChangeTask.Delete("requests", "day < date '2020-01-01' + 90", null);
        try (ChangeJob withoutIndex = createJob(purge)) {
            assertThat(runOneChunk(withoutIndex).lastKey()).isNotEmpty();
        }
        executeSql("CREATE INDEX ON requests (day)");

        ChangeJob resumed = createJob(purge);
        runOneChunk(resumed);
        runOneChunk(resumed);
        assertThat(countRows("requests WHERE day < date '2020-01-01' + 10")).isZero();

        assertThat(runToEnd(resumed).changed()).isEqualTo(899);
        assertThat(countRows("requests")).isEqualTo(101);
    }

    /** Regression: the rate counted only the inserted sums, so the job deleted its rows at full speed. */
    @ParameterizedTest
    @CsvSource({"on, 50", "off, 100"})
    void rateCountsTheRowsThatAWithQueryDeletes(String trackCounts, long countedRows) throws SQLException {
        executeSql("CREATE TABLE totals (digit int PRIMARY KEY, total bigint NOT NULL)");
        String sumUp = "WITH gone AS (DELETE FROM numbers WHERE n % 2 = 0 AND {chunk} RETURNING n % 10 AS digit)"
                + " INSERT INTO totals SELECT digit, count(*) FROM gone GROUP BY digit"
                + " ON CONFLICT (digit) DO UPDATE SET total = totals.total + excluded.total";
        ChangeJob job = createJob(new ChangeTask.Statements("numbers", List.of(sumUp)), () -> {
            Connection connection = connect();
            Sql.execute(connection, "SET track_counts = " + trackCounts);
            return connection;
        });
        RowRateLimit oneRowASecond = new RowRateLimit(1, 0);

        oneRowASecond.recordStep(job, runOneChunk(job), 0);
        oneRowASecond.recordStep(job, runOneChunk(job), 0);

        assertThat(oneRowASecond.remainingPause(0)).hasSeconds(2 * countedRows);
    }

    /** Regression: along the index of its condition, the move numbered the rows in another order than it had asked for. */
    @Test
    void moveWithOrderByFollowsTheKey() throws SQLException {
        executeSql(
                "CREATE TABLE requests (id uuid PRIMARY KEY, age int)",
                "CREATE TABLE old_requests (place serial, id uuid)",
                "INSERT INTO requests SELECT md5(n::text)::uuid, n FROM generate_series(1, 5000) n",
                "CREATE INDEX ON requests (age)",
                "ANALYZE requests");

        runToEnd(createJob(new ChangeTask.Statements(
                "requests",
                List.of(
                        "INSERT INTO old_requests (id) SELECT id FROM requests WHERE age <= 250 AND {chunk} ORDER BY id",
                        "DELETE FROM requests WHERE age <= 250 AND {chunk}"))));

        assertThat(countRows("old_requests a JOIN old_requests b ON a.place + 1 = b.place AND a.id < b.id"))
                .isEqualTo(249);
    }

    /**
     * Regression: after a purge by the superuser had created freno_jobs, backups and jobs of the application's role
     * failed with "permission denied".
     */
    @Test
    void checkpointTableCreatedByAnotherRoleIsUsable() throws SQLException {
        createCounters();
        executeSql("ALTER TABLE counters OWNER TO busy_job");
        runOneChunk(createJob(INCREMENT));

        runToEnd(createJob(INCREMENT, connectionsForAccount(JOB)));

        assertThat(countRows("counters WHERE n = 1")).isEqualTo(1_000);
    }

    /**
     * Regression: one tenant's run resumed the checkpoint of another tenant, whose next run then updated its first rows
     * again.
     */
    @Test
    void tenantsUnderRowLevelSecurityGetSeparateCheckpoints() throws SQLException {
        createCounters();
        executeSql(
                "GRANT ALL ON counters TO busy_job",
                "GRANT CREATE ON SCHEMA busy TO busy_job",
                "ALTER TABLE counters ENABLE ROW LEVEL SECURITY",
                "CREATE POLICY tenants ON counters USING (id % 2 = current_setting('app.tenant')::int)");
        runOneChunk(createJob(INCREMENT, asTenant(0)));

        runToEnd(createJob(INCREMENT, asTenant(1)));
        runToEnd(createJob(INCREMENT, asTenant(0)));

        assertThat(countRows("counters WHERE n = 1")).isEqualTo(1_000);
    }

    private JobConnectionFactory asTenant(int tenant) {
        return () -> {
            Connection connection = connectionsForAccount(JOB).open();
            Sql.execute(connection, "SET app.tenant = " + tenant);
            return connection;
        };
    }

    /** Regression: each run copied the rows again, deleted none, and reported the rows as moved. */
    @Test
    void deleteAndMoveReportRowsThatRowLevelSecurityKeeps() throws SQLException {
        createCounters();
        executeSql(
                "CREATE TABLE old_counters (LIKE counters)",
                "GRANT ALL ON counters, old_counters TO busy_job",
                "ALTER TABLE counters ENABLE ROW LEVEL SECURITY",
                "CREATE POLICY reading ON counters FOR SELECT USING (true)");

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(
                        new ChangeTask.Delete("counters", "true", "old_counters"), connectionsForAccount(JOB))))
                .withMessageContaining("100 rows of counters were copied, but 0 deleted");
        assertThat(runToEnd(createJob(new ChangeTask.Delete("counters", "id <= 7", null), connectionsForAccount(JOB)))
                        .kept())
                .isEqualTo(7);

        assertThat(countRows("old_counters")).isZero();
    }

    /** Regression: only the trigger's own body was searched for the table name, not the functions that it calls. */
    @Test
    void moveIsRefusedIfATriggerDeletesRowsThroughAFunction() throws SQLException {
        createCounters();
        executeSql(
                "CREATE TABLE old_counters (LIKE counters)",
                "CREATE FUNCTION drop_next(n INT) RETURNS void LANGUAGE sql AS 'DELETE FROM counters WHERE id = $1 + 500'",
                "CREATE FUNCTION gone() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM drop_next(OLD.id); RETURN NULL; END'",
                "CREATE TRIGGER gone AFTER DELETE ON counters FOR EACH ROW EXECUTE FUNCTION gone()");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(new ChangeTask.Delete("counters", "true", "old_counters"))))
                .withMessageContaining("the trigger gone");
    }

    /** The trigger fails like one that updates a counter which the application updates all the time. */
    @Test
    void deleteThatKeepsFailingInRepeatableReadLocksItsRowsInstead() throws Exception {
        createUsers("id INT PRIMARY KEY", "CASCADE");
        executeSql(
                "CREATE FUNCTION conflict() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
                        + " IF current_setting('transaction_isolation') <> 'read committed' THEN RAISE serialization_failure; END IF; RETURN NULL; END $$",
                "CREATE TRIGGER conflict AFTER DELETE ON users FOR EACH ROW EXECUTE FUNCTION conflict()");

        runAgainst(createJob(new ChangeTask.Delete("users", WITHOUT_ACTIVE_SUB, null)), REACTIVATE);

        assertThat(countRows("freno_jobs")).as("it needs no key list").isOne();
        assertThat(countRows("users")).isOne();
        assertThat(countRows("subs WHERE active = 1")).isOne();
    }

    /** Creates the users, with a trigger that keeps a user who is on hold. Only the users 149 and 150 are closed. */
    private void createUsersWithHolds(String keyColumn) throws SQLException {
        createUsers(keyColumn, "CASCADE");
        executeSql(
                "DROP TABLE IF EXISTS holds",
                "CREATE TABLE holds (usr INT)",
                "UPDATE users SET closed = 1 WHERE id IN (149, 150)",
                "CREATE OR REPLACE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN"
                        + " IF EXISTS (SELECT 1 FROM holds WHERE usr = OLD.id) THEN RETURN NULL; END IF; RETURN OLD; END'",
                "CREATE TRIGGER keep BEFORE DELETE ON users FOR EACH ROW EXECUTE FUNCTION keep()",
                "GRANT SELECT, DELETE ON users, subs, holds, numbers TO busy_job");
    }

    /** Regression: the trigger read the snapshot from before the wait, and so let the job delete a user on hold. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "id INT PRIMARY KEY | false | DELETE FROM users WHERE id IN (SELECT n FROM numbers) AND {chunk}",
                "id INT PRIMARY KEY | true | DELETE FROM users WHERE id IN (SELECT n FROM numbers) AND {chunk}",
                "id INT PRIMARY KEY | true | DELETE FROM users WHERE closed = 1 AND {chunk}",
                "id INT | false | DELETE FROM users WHERE id IN (SELECT n FROM numbers) AND {chunk}",
                "id INT PRIMARY KEY | false | DELETE FROM users WHERE id > (SELECT avg(id) FROM users) AND {chunk}",
                "id INT PRIMARY KEY | false | DELETE FROM users USING numbers WHERE n = id AND users.{chunk}",
                "id INT PRIMARY KEY | false | DELETE FROM holds WHERE usr IN (SELECT -id FROM users WHERE {chunk});"
                        + " DELETE FROM users WHERE {chunk}",
            })
    void triggerSeesARowThatIsCommittedWhileTheChunkWaits(String keyColumn, boolean lacksUpdateRight, String sql)
            throws Exception {
        createUsersWithHolds(keyColumn);
        ChangeTask task = new ChangeTask.Statements("users", List.of(sql));

        runAgainst(
                createJob(task, lacksUpdateRight ? connectionsForAccount(JOB) : this::connect),
                "SELECT 1 FROM users WHERE id = 150 FOR SHARE",
                "INSERT INTO holds VALUES (150)");

        assertThat(countRows("users WHERE id = 149")).isZero();
        assertThat(countRows("users WHERE id = 150")).isOne();
    }

    @Test
    void triggerThatTakesALockAndThenLooksSeesTheCommittedRow() throws Exception {
        createUsersWithHolds("id INT PRIMARY KEY");
        executeSql(
                "CREATE FUNCTION await() RETURNS trigger LANGUAGE plpgsql"
                        + " AS 'BEGIN PERFORM pg_advisory_xact_lock(OLD.id); RETURN OLD; END'",
                "CREATE TRIGGER await BEFORE DELETE ON users FOR EACH ROW EXECUTE FUNCTION await()");

        runAgainst(
                createJob(new ChangeTask.Delete("users", WITHOUT_ACTIVE_SUB, null)),
                "SELECT pg_advisory_xact_lock(150)",
                "INSERT INTO holds VALUES (150)");

        assertThat(countRows("users")).isOne();
    }

    /** The role that may not lock the subscriptions must stay in REPEATABLE READ to notice the change. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deleteWithATriggerKeepsARowThatAnOpenTransactionUsesAgain(boolean lacksUpdateRight) throws Exception {
        for (String race : List.of(REACTIVATE, SUBSCRIBE, PAY)) {
            createUsersWithHolds("id INT PRIMARY KEY");
            executeSql(
                    "GRANT SELECT ON payments TO busy_job",
                    "ALTER TABLE subs ADD renews INT REFERENCES subs ON DELETE CASCADE",
                    "UPDATE subs SET renews = id WHERE id = 149");

            runAgainst(
                    createJob(
                            new ChangeTask.Delete("users", race.equals(PAY) ? INACTIVE : WITHOUT_ACTIVE_SUB, null),
                            lacksUpdateRight ? connectionsForAccount(JOB) : this::connect),
                    race);

            assertThat(countRows("users WHERE id = 150")).as(race).isOne();
            assertThat(countRows("users")).as(race).isOne();
        }
    }

    /** Each partition has a row with the same ctid, and only one of them may be in a chunk. */
    @Test
    void partitionedTableWithoutPrimaryKeyIsMovedInSmallChunks() throws SQLException {
        executeSql(
                "CREATE TABLE samples (part INT, n INT) PARTITION BY LIST (part)",
                "CREATE TABLE samples_0 PARTITION OF samples FOR VALUES IN (0)",
                "CREATE TABLE samples_1 PARTITION OF samples DEFAULT",
                "CREATE TABLE old_samples (part INT, n INT)",
                "INSERT INTO samples SELECT n % 2, n FROM numbers",
                "ANALYZE samples");
        ChangeJob job = createJob(new ChangeTask.Delete("samples", "n % 3 > 0", "old_samples"));

        long moved = 0;
        for (boolean isLast = false; !isLast; moved = countRows("old_samples")) {
            isLast = runOneChunk(job).isLast();
            assertThat(countRows("old_samples") - moved).isLessThanOrEqualTo(CHUNK_ROWS);
        }

        assertThat(countRows("samples")).isEqualTo(333).isEqualTo(countRows("samples WHERE n % 3 = 0"));
        assertThat(moved).isEqualTo(667).isEqualTo(countRows("(SELECT DISTINCT n FROM old_samples) rows"));
    }

    @Test
    void deleteWithoutPrimaryKeyEndsAndReportsRowsThatATriggerKeeps() throws SQLException {
        executeSql(
                "CREATE TABLE samples AS SELECT n FROM numbers WHERE n <= 200",
                "CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql"
                        + " AS 'BEGIN IF OLD.n <= 3 THEN RETURN NULL; END IF; RETURN OLD; END'",
                "CREATE TRIGGER keep BEFORE DELETE ON samples FOR EACH ROW EXECUTE FUNCTION keep()");

        assertThat(runToEnd(createJob(new ChangeTask.Delete("samples", "true", null)))
                        .kept())
                .isEqualTo(3);

        assertThat(countRows("samples")).isEqualTo(3);
    }

    /**
     * Regression: only the triggers of the partitioned table were examined, so a tenant that a partition's trigger kept
     * lost most of its orders.
     */
    @Test
    void childrenFirstIsRefusedIfAPartitionTriggerCanCancelTheDelete() throws SQLException {
        executeSql(
                "CREATE TABLE tenants (id INT PRIMARY KEY) PARTITION BY LIST (id)",
                "CREATE TABLE all_tenants PARTITION OF tenants DEFAULT",
                "CREATE TABLE orders (tenant INT REFERENCES tenants ON DELETE CASCADE)",
                "CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
                "CREATE TRIGGER keep BEFORE DELETE ON all_tenants FOR EACH ROW EXECUTE FUNCTION keep()",
                "INSERT INTO tenants VALUES (1)",
                "INSERT INTO orders SELECT 1 FROM numbers");

        try (ChangeJob job = createChildrenFirstJob("tenants", "true")) {
            assertThatIllegalArgumentException().isThrownBy(() -> runToEnd(job)).withMessageContaining("trigger keep");
        }

        assertThat(countRows("orders")).isEqualTo(1_000);
    }

    /** Regression: the RETURN NEW for inserts was taken for a way to cancel a delete. */
    @Test
    void childrenFirstAcceptsACountingTriggerThatAlsoServesInserts() throws SQLException {
        executeSql(
                "CREATE TABLE tenants (id INT PRIMARY KEY)",
                "CREATE TABLE orders (tenant INT REFERENCES tenants ON DELETE CASCADE)",
                "CREATE TABLE counters AS SELECT 1000 AS n",
                "INSERT INTO tenants VALUES (1)",
                "INSERT INTO orders SELECT 1 FROM numbers",
                """
                CREATE FUNCTION keep_count() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                  IF TG_OP = 'DELETE' THEN UPDATE counters SET n = n - 1; RETURN OLD; END IF;
                  UPDATE counters SET n = n + 1; RETURN NEW;
                END $$""",
                "CREATE TRIGGER keep_count BEFORE INSERT OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION keep_count()");

        try (ChangeJob job = createChildrenFirstJob("tenants", "true")) {
            runToEnd(job);
        }

        assertThat(List.of(countRows("tenants"), countRows("orders"), countRows("counters WHERE n = 0")))
                .containsExactly(0L, 0L, 1L);
    }

    /**
     * Regression: the counter was updated by a function that the trigger calls. The tenant stopped matching after half
     * of its orders were deleted.
     */
    @Test
    void childrenFirstIsRefusedIfATriggerUpdatesAColumnOfTheCondition() throws SQLException {
        executeSql(
                "CREATE TABLE tenants (id INT PRIMARY KEY, placed INT)",
                "CREATE TABLE orders (tenant INT REFERENCES tenants ON DELETE CASCADE)",
                "CREATE FUNCTION count_down(INT) RETURNS void LANGUAGE sql"
                        + " AS 'UPDATE tenants SET placed = placed - 1 WHERE id = $1'",
                "CREATE FUNCTION gone() RETURNS trigger LANGUAGE plpgsql"
                        + " AS 'BEGIN PERFORM count_down(OLD.tenant); RETURN NULL; END'",
                "CREATE TRIGGER gone AFTER DELETE ON orders FOR EACH ROW EXECUTE FUNCTION gone()",
                "INSERT INTO tenants VALUES (1, 1000)",
                "INSERT INTO orders SELECT 1 FROM numbers");

        try (ChangeJob job = createChildrenFirstJob("tenants", "placed > 500")) {
            assertThatIllegalArgumentException().isThrownBy(() -> runToEnd(job)).withMessageContaining("half deleted");
        }

        assertThat(countRows("orders")).isEqualTo(1_000);
    }

    /** A primary key does not cover inheriting tables. Rows were changed because a row with their key matched. */
    @Test
    void keyListJobStopsWhenAnInheritingTableHasADuplicateKey() throws SQLException {
        createCounters();
        executeSql("CREATE TABLE more_counters () INHERITS (counters)", "INSERT INTO more_counters VALUES (1, 7)");
        String belowAverage = "n < (SELECT AVG(n) FROM counters) AND id < 9";

        for (ChangeTask task : List.of(
                new ChangeTask.Delete("counters", belowAverage, null),
                new ChangeTask.Update("counters", "n = -1", belowAverage))) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> runToEnd(createJob(task)))
                    .withMessageContaining("same key");
        }

        assertThat(countRows("more_counters WHERE n = 7")).isOne();
    }

    /** Regression: once the listed rows had stopped matching, the move also took an unlisted row with the same key. */
    @Test
    void moveFromAKeyListKeepsTheRowOfAnInheritingTableThatNeverMatched() throws SQLException {
        createCounters();
        executeSql(
                "CREATE TABLE old_counters (LIKE counters)",
                "CREATE TABLE more_counters () INHERITS (counters)",
                "INSERT INTO more_counters VALUES (5000, 7)");
        ChangeTask move =
                new ChangeTask.Delete("counters", "n < 7 AND (SELECT count(*) FROM counters) > 1000", "old_counters");
        runToEnd(createJob(move));
        assertThat(countRows("old_counters")).isEqualTo(1_000);

        executeSql("INSERT INTO counters SELECT * FROM old_counters", "UPDATE more_counters SET id = 990");
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(move)))
                .withMessageContaining("same key");
        assertThat(countRows("more_counters")).isOne();
    }

    /** Regression: two rows with the same key were listed for different chunks, and both chunks updated both rows. */
    @Test
    void updateAlongAnIndexChangesDuplicateKeysOfInheritingTablesOnce() throws SQLException {
        executeSql(
                "CREATE TABLE counters (id INT PRIMARY KEY, n INT, day INT)",
                "CREATE TABLE more_counters () INHERITS (counters)",
                "INSERT INTO counters SELECT n, 0, n FROM numbers",
                "INSERT INTO more_counters VALUES (100, 0, 100)",
                "CREATE INDEX ON counters (day)",
                "CREATE INDEX ON more_counters (day)",
                "ANALYZE counters, more_counters");
        ChangeJob job = createJob(new ChangeTask.Update("counters", "n = n + 1", "day <= 150"), () -> {
            Connection connection = connect();
            Sql.execute(connection, "SET enable_seqscan = off");
            return connection;
        });

        for (StepResult step = job.runNextStep();
                !(step instanceof StepResult.ChunkDone done && done.isLast());
                step = job.runNextStep()) {
            if (step instanceof StepResult.Failed failed && failed.failure().kind() != SqlFailure.Kind.BUSY) {
                throw failed.failure().cause();
            }
        }

        assertThat(countRows("counters WHERE n = 1")).isEqualTo(151);
    }

    /**
     * Regression: rows of the inheriting table were deleted, although their copies lacked that table's extra column.
     */
    @Test
    void moveIsRefusedIfAnInheritingTableHasExtraColumns() throws SQLException {
        executeSql(
                "CREATE TABLE events (day INT)",
                "CREATE TABLE old_events (day INT)",
                "CREATE TABLE payments (amount INT) INHERITS (events)",
                "INSERT INTO payments VALUES (1, 50)");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(new ChangeTask.Delete("events", "true", "old_events"))))
                .withMessageContaining("payments.amount");
    }

    @Test
    void copyForWhichTheServerReportsNoRowsResumesAtItsCheckpoint() throws SQLException {
        createCounters();
        executeSql(
                "CREATE TABLE history (LIKE counters)",
                "CREATE TABLE history_part () INHERITS (history)",
                "CREATE FUNCTION route() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO history_part VALUES (NEW.*); RETURN NULL; END'",
                "CREATE TRIGGER route BEFORE INSERT ON history FOR EACH ROW EXECUTE FUNCTION route()");
        ChangeTask task = new ChangeTask.Statements(
                "counters", List.of("INSERT INTO history SELECT * FROM counters WHERE {chunk}"));
        assertThat(runOneChunk(createJob(task)).changed()).isZero();

        runToEnd(createJob(task));

        assertThat(countRows("history")).isEqualTo(1_000);
    }

    /** A table that is rewritten after a snapshot was taken looks empty in that snapshot. */
    @Test
    void deleteIsRepeatedIfATableOfItsConditionIsRewrittenWhileItWaits() throws Exception {
        createCounters();
        ChangeJob job = createJob(new ChangeTask.Delete(
                "counters", "NOT EXISTS (SELECT 1 FROM numbers WHERE numbers.n = counters.id)", null));
        runOneChunk(job);

        runAgainst(job, "ALTER TABLE numbers ALTER n TYPE BIGINT");

        assertThat(countRows("counters")).isEqualTo(1_000);
    }

    /** Makes a delete of more than the given number of rows fail as if it had hit the statement timeout. */
    private void timeOutAbove(int rows) throws SQLException {
        executeSql(
                "CREATE FUNCTION time_out() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF (SELECT count(*) FROM gone) > "
                        + rows + " THEN RAISE query_canceled; END IF; RETURN NULL; END $$",
                "CREATE TRIGGER time_out AFTER DELETE ON numbers REFERENCING OLD TABLE AS gone"
                        + " FOR EACH STATEMENT EXECUTE FUNCTION time_out()");
    }

    /** Regression: a dry run repeated its 100 rows with ever longer timeouts, and a job only halved them. */
    @Test
    void chunkShrinksAfterATimeoutWithoutAskingForMoreTime() throws SQLException {
        timeOutAbove(20);
        ChangeTask purge = new ChangeTask.Delete("numbers", "n <= 300", null);

        assertThat(createAdaptiveJob(purge).dryRun().changed()).isEqualTo(10);
        assertThat(runToEnd(createAdaptiveJob(purge)).changed()).isEqualTo(300);
    }

    @Test
    void timeoutOfOneRowNamesAForeignKeyWithoutAnIndexBelowACascade() throws SQLException {
        executeSql(
                "CREATE TABLE orders (id INT PRIMARY KEY REFERENCES numbers ON DELETE CASCADE)",
                "CREATE TABLE items (id INT PRIMARY KEY, order_id INT REFERENCES orders ON DELETE CASCADE)");
        timeOutAbove(0);
        ChangeJob job = createAdaptiveJob(new ChangeTask.Delete("numbers", "n <= 300", null));

        assertThatThrownBy(() -> runToEnd(job)).hasFieldOrPropertyWithValue("SQLState", "57014");

        assertThat(notices.get(notices.size() - 1))
                .contains("even the smallest chunk", "items (order_id) refers to ", "orders without an index");
    }

    /** The server counts no row whose trigger returns NULL, although the trigger has written. */
    @Test
    void updateWhoseTriggerHasWrittenResumesAlthoughItsRowCountIsZero() throws SQLException {
        executeSql(
                "CREATE TABLE flags (id INT PRIMARY KEY, flag INT)",
                "INSERT INTO flags SELECT n, 0 FROM numbers WHERE n <= 300",
                "CREATE TABLE requests (id INT)",
                "CREATE FUNCTION request() RETURNS trigger LANGUAGE plpgsql"
                        + " AS $$ BEGIN INSERT INTO requests VALUES (NEW.id); RETURN NULL; END $$",
                "CREATE TRIGGER request BEFORE UPDATE ON flags FOR EACH ROW EXECUTE FUNCTION request()");
        ChangeTask task = new ChangeTask.Update("flags", "flag = 1", "true");
        assertThat(runOneChunk(createJob(task)).changed()).isZero();

        runToEnd(createJob(task));

        assertThat(countRows("requests")).isEqualTo(300);
    }

    /** Regression: the resumed job updated the rows without a name endlessly, because their slug stays NULL. */
    @Test
    void updateOfAKeylessTableEndsWithANewKeyAlthoughRowsStillMatch() throws SQLException {
        executeSql("CREATE TABLE tags AS SELECT n AS id, CASE WHEN n % 3 = 0 THEN 'A' END AS name, NULL::text AS slug"
                + " FROM generate_series(1, 600) n");
        ChangeTask task = new ChangeTask.Update("tags", "slug = lower(name)", "slug IS NULL");
        runOneChunk(createJob(task));
        executeSql("ALTER TABLE tags ADD PRIMARY KEY (id)");

        ChangeJob resumed = createJob(task);
        for (int chunks = 0; !runOneChunk(resumed).isLast(); chunks++) {
            assertThat(chunks).isLessThan(10);
        }

        assertThat(countRows("tags WHERE slug = 'a'")).isEqualTo(200);
    }

    @Test
    void updateOfAKeylessTableContinuesAfterTheTableHasGainedAKey() throws SQLException {
        executeSql("CREATE TABLE flags AS SELECT n AS id, 0 AS flag FROM numbers");
        ChangeTask task = new ChangeTask.Update("flags", "flag = 1", "flag = 0");
        runOneChunk(createJob(task));
        executeSql("ALTER TABLE flags ADD PRIMARY KEY (id)");

        runToEnd(createJob(task));

        assertThat(countRows("flags WHERE flag = 0")).isZero();
    }
}
