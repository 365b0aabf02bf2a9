package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.freno.change.chunk.write.ChunkWriter;
import dev.freno.change.chunk.write.StatementChunkWriter;
import dev.freno.change.family.ChildTableTree;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.run.JobOptions;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.StandaloneServer;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link BusyDatabaseContract} on MariaDB. */
@Tag("slow")
class BusyDatabaseIT extends BusyDatabaseContract implements StrictModeContract {
    private StandaloneServer standalone;

    @BeforeAll
    void start(TestInfo test) {
        standalone = StandaloneServer.start(test.getTags());
    }

    @AfterAll
    void stop() {
        standalone.close();
    }

    @Override
    DatabaseServer server() {
        return standalone.server();
    }

    @Override
    void resetSchema() {
        server().execute(
                        "DROP DATABASE IF EXISTS `größe-2`",
                        "DROP DATABASE IF EXISTS busy",
                        "CREATE DATABASE busy",
                        "DROP USER IF EXISTS busy_job",
                        "CREATE USER busy_job IDENTIFIED BY 'secret'");
    }

    @Override
    Connection selectSchema(Connection connection) throws SQLException {
        connection.setCatalog("busy");
        return connection;
    }

    /** Regression: each chunk discarded the numbers that it had reserved, so the key's type was exhausted. */
    @Test
    void copyAndMoveGenerateTheSameNumbersAsThePlainStatement() throws SQLException {
        executeSql(
                "CREATE TABLE copies (id TINYINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, n INT)",
                "CREATE TABLE moved LIKE copies");
        String copy = "INSERT INTO copies (n) SELECT o.n FROM numbers o WHERE o.n % 4 = 0 AND o.{chunk}";
        List<String> move = List.of(
                "INSERT INTO moved SELECT NULL, n FROM numbers WHERE n % 5 = 0 AND {chunk}",
                "DELETE FROM numbers WHERE n % 5 = 0 AND {chunk}");

        runToEnd(createJob(new ChangeTask.Statements("numbers", List.of(copy))));
        runToEnd(createJob(new ChangeTask.Statements(null, move)));

        assertThat(List.of(countRows("copies"), countRows("copies WHERE n = 4 * id")))
                .containsOnly(250L);
        assertThat(List.of(countRows("moved"), countRows("moved WHERE n = 5 * id")))
                .containsOnly(200L);
    }

    /**
     * Regression: the catalog hid a foreign key from an account with privileges on single tables, and the cascade
     * deleted rows without a copy.
     */
    @Test
    void moveIsRefusedWhileTheAccountCannotSeeAllForeignKeys() throws SQLException {
        createCartsAndOrders();
        executeSql(
                "CREATE TABLE old_carts (id INT)",
                "INSERT INTO orders VALUES (1, 900)",
                "GRANT ALL ON carts TO busy_job",
                "GRANT ALL ON old_carts TO busy_job");
        ChangeTask move = new ChangeTask.Delete("carts", "true", "old_carts");
        String grant = "GRANT SELECT ON `busy`.* TO 'busy_job'@'%'";

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(move, connectionsForAccount(JOB))))
                .withMessageEndingWith(grant);
        executeSql(grant);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(move, connectionsForAccount(JOB))))
                .withMessageContaining("would delete rows of orders without a copy");
    }

    /** Regression: after a failed chunk, the same command ended with 0, and rows were lost or had two copies. */
    @ParameterizedTest
    @CsvSource({
        "MyISAM, InnoDB, PRIMARY KEY, ALTER TABLE numbers ENGINE=InnoDB",
        "InnoDB, MyISAM, NOT NULL, ALTER TABLE archive ENGINE=InnoDB",
        "MyISAM, MyISAM, NOT NULL, ALTER TABLE archive ENGINE=InnoDB"
    })
    void moveThatCannotRecoverFromAFailedChunkIsRefused(String source, String target, String key, String advice)
            throws SQLException {
        executeSql("ALTER TABLE numbers ENGINE=" + source, "CREATE TABLE archive (n INT " + key + ") ENGINE=" + target);
        List<String> statements = List.of(
                "INSERT INTO archive (n) SELECT n FROM numbers WHERE {chunk}", "DELETE FROM numbers WHERE {chunk}");

        for (ChangeTask move : List.of(
                new ChangeTask.Delete("numbers", "n > 0", "archive"), new ChangeTask.Statements(null, statements))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> runToEnd(createJob(move)))
                    .withMessageContainingAll("cannot roll back", advice);
        }
        assertThat(countRows("archive")).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"(n) SELECT n", "SELECT NULL, n"})
    void moveToAMyIsamTableThatGeneratesItsKeyIsRefused(String copy) throws SQLException {
        executeSql("CREATE TABLE archive (id INT AUTO_INCREMENT PRIMARY KEY, n INT) ENGINE=MyISAM");
        List<String> move = List.of(
                "INSERT INTO archive " + copy + " FROM numbers WHERE {chunk}", "DELETE FROM numbers WHERE {chunk}");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(new ChangeTask.Statements(null, move))))
                .withMessageContaining("cannot roll back");
    }

    /** Regression: freno took a key for unique across attempts, unless the first column generated it. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "extra INT AUTO_INCREMENT, PRIMARY KEY (extra) | NULL",
                "extra DATETIME(6), PRIMARY KEY (n, extra) | NOW(6)"
            })
    void moveToAMyIsamTableNeedsAKeyThatIsTheSameInEachAttempt(String definition, String value) throws SQLException {
        executeSql("CREATE TABLE archive (n INT NOT NULL, " + definition + ") ENGINE=MyISAM");
        ChangeTask move = new ChangeTask.Statements(
                null,
                List.of(
                        "INSERT INTO archive SELECT n, " + value + " FROM numbers WHERE {chunk}",
                        "DELETE FROM numbers WHERE {chunk}"));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(move)))
                .withMessageContaining("cannot roll back");

        executeSql("ALTER TABLE archive ADD UNIQUE (n)");
        runToEnd(createJob(move));
        assertThat(countRows("archive")).isEqualTo(1_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"InnoDB", "MyISAM"})
    void moveToAMyIsamTableWithAUniqueKeyRuns(String source) throws SQLException {
        executeSql("ALTER TABLE numbers ENGINE=" + source, "CREATE TABLE archive (n INT PRIMARY KEY) ENGINE=MyISAM");

        runToEnd(createJob(new ChangeTask.Delete("numbers", "n > 0", "archive")));

        assertThat(countRows("archive")).isEqualTo(1_000);
    }

    private void createChildInOtherDatabase(String action) throws SQLException {
        executeSql(
                "CREATE DATABASE `größe-2`",
                "CREATE TABLE `größe-2`.`line-items` (id INT PRIMARY KEY, cart INT,"
                        + " FOREIGN KEY (cart) REFERENCES busy.`my-carts` (id) ON DELETE " + action + ")",
                "INSERT INTO `größe-2`.`line-items` VALUES (1, 900)");
    }

    private void createMovableCarts() throws SQLException {
        executeSql(
                "CREATE TABLE `my-carts` (id INT PRIMARY KEY)",
                "INSERT INTO `my-carts` SELECT n FROM numbers",
                "CREATE TABLE old_carts (id INT)",
                "GRANT ALL ON busy.* TO busy_job",
                "GRANT PROCESS ON *.* TO busy_job");
    }

    /** Regression: a cascade into a database on which the account had no right deleted rows without a copy. */
    @Test
    void moveIsRefusedIfAHiddenTableOfAnotherDatabaseWouldLoseRows() throws SQLException {
        createMovableCarts();
        createChildInOtherDatabase("CASCADE");
        ChangeTask move = new ChangeTask.Delete("`my-carts`", "true", "old_carts");
        String grant = "GRANT SELECT ON `größe-2`.`line-items` TO 'busy_job'@'%'";

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(move, connectionsForAccount(JOB))))
                .withMessageEndingWith(grant);
        executeSql(grant);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(move, connectionsForAccount(JOB))))
                .withMessageContaining("line-items without a copy");
        runToEnd(createJob(new ChangeTask.Delete("`my-carts`", "id < 900", "old_carts"), connectionsForAccount(JOB)));
        assertThat(countRows("old_carts")).isEqualTo(899);
    }

    @Test
    void moveRunsIfAHiddenTableOnlyLosesItsReferences() throws SQLException {
        createMovableCarts();
        createChildInOtherDatabase("SET NULL");

        runToEnd(createJob(new ChangeTask.Delete("`my-carts`", "true", "old_carts"), connectionsForAccount(JOB)));

        assertThat(countRows("`my-carts`")).isZero();
    }

    /** Regression: {@code --children-first} left out a hidden table, whose foreign key then stopped the job halfway. */
    @Test
    void childrenFirstIsRefusedUntilTheAccountMayDeleteFromAHiddenTable() throws SQLException {
        createMovableCarts();
        createChildInOtherDatabase("RESTRICT");
        String grant = "GRANT SELECT, DELETE ON `größe-2`.`line-items` TO 'busy_job'@'%'";

        assertThatIllegalArgumentException()
                .isThrownBy(this::readChildTablesOfCarts)
                .withMessageEndingWith(grant);
        executeSql(grant);
        assertThat(readChildTablesOfCarts().tables()).hasSize(2);
    }

    private ChildTableTree readChildTablesOfCarts() throws SQLException {
        try (Connection connection = connectionsForAccount(JOB).open()) {
            return ChildTableTree.read(connection, Dialect.of(connection), "`busy`.`my-carts`");
        }
    }

    /** Regression: MariaDB reported that the interrupted DELETE had found no rows, and the job skipped the chunk. */
    @ParameterizedTest
    @ValueSource(strings = {"DELETE", "DELETE IGNORE", "DELETE LOW_PRIORITY QUICK"})
    void deleteThatTimesOutInTheOptimizerFailsInsteadOfSkippingItsRows(String verb) throws SQLException {
        executeSql(
                "CREATE TABLE links (a INT, b INT, c VARBINARY(255), KEY (b, c, a), KEY (c, b, a), PRIMARY KEY (a, b, c))",
                "INSERT INTO links SELECT n, n, 'a' FROM numbers");
        List<RowKey> keys = IntStream.rangeClosed(1, 1_000)
                .mapToObj(n -> new RowKey(List.of(Integer.toString(n), Integer.toString(n), "61")))
                .toList();
        try (Connection connection = connect()) {
            ChangeTask task = new ChangeTask.Statements(null, List.of(verb + " FROM links WHERE {chunk}"));
            ChangePlan plan = JobPlanner.plan(connection, Dialect.of(connection), task);
            Sql.execute(connection, "/*M! SET max_statement_time = 0.1 */");
            ChunkWriter.Request chunk = new ChunkWriter.Request(new ChunkRows.ByKeys(keys), 1_000, 1_000, null);

            Throwable failure = catchThrowable(
                    () -> new StatementChunkWriter(plan, plan.statements()).writeChunk(connection, chunk));

            if (failure == null) {
                assertThat(countRows("links")).isZero();
            } else {
                assertThat(failure).hasMessageContaining("max_statement_time");
            }
        }
    }

    @Test
    void moveLosesNoRowsToATriggerThatTheAccountCannotSee() throws SQLException {
        createCounters();
        executeSql(
                "CREATE TABLE old_counters LIKE counters",
                "CREATE TRIGGER forget AFTER DELETE ON counters FOR EACH ROW DELETE FROM numbers WHERE n = OLD.id",
                "GRANT SELECT, INSERT, DELETE ON busy.* TO busy_job");

        assertThatRuntimeException()
                .isThrownBy(() -> runToEnd(createJob(
                        new ChangeTask.Delete("counters", "true", "old_counters"), connectionsForAccount(JOB))))
                .withMessageContaining("deletes further rows");

        assertThat(countRows("numbers")).isEqualTo(1_000);
    }

    /** Regression: a tenant lost half of its orders, and then stopped matching. */
    @Test
    void childrenFirstIsRefusedIfTheAccountMayNotReadWhatAChildsTriggerChanges() throws SQLException {
        createTenantWithCountedOrders();
        executeSql("GRANT TRIGGER ON orders TO busy_job"); // The procedure stays hidden.
        ChangeTask purge = new ChangeTask.Delete("tenants", "placed > 500", null);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(purge, connectionsForAccount(JOB), true)))
                .withMessageContaining("freno cannot see what the trigger gone changes");

        assertThat(countRows("orders")).isEqualTo(1_000);
    }

    /** Regression: if the server did not list the trigger, a tenant lost half of its orders before the job stopped. */
    @Test
    void childrenFirstDeletesNothingIfAHiddenTriggerChangesWhatTheConditionReads() throws SQLException {
        createTenantWithCountedOrders();
        ChangeTask purge = new ChangeTask.Delete("tenants", "placed > 500", null);

        assertThatRuntimeException()
                .isThrownBy(() -> runToEnd(createJob(purge, connectionsForAccount(JOB), true)))
                .withMessageContainingAll("A parent could stop matching", "--allow-triggers");

        assertThat(countRows("orders")).isEqualTo(1_000);
    }

    private void createTenantWithCountedOrders() throws SQLException {
        executeSql(
                "CREATE TABLE tenants (id INT PRIMARY KEY, placed INT)",
                "CREATE TABLE orders (id INT PRIMARY KEY, tenant INT, FOREIGN KEY (tenant) REFERENCES tenants (id))",
                "CREATE TRIGGER gone AFTER DELETE ON orders FOR EACH ROW CALL count_down(OLD.tenant)",
                "CREATE PROCEDURE count_down(tenant INT) UPDATE tenants SET placed = placed - 1 WHERE id = tenant",
                "INSERT INTO tenants VALUES (1, 1000)",
                "INSERT INTO orders SELECT n, 1 FROM numbers",
                "GRANT SELECT, DELETE ON busy.* TO busy_job");
    }

    /** Regression: the types of invisible columns were not compared, so a move rounded their values. */
    @Test
    void moveRefusesToRoundAnInvisibleColumn() throws SQLException {
        executeSql(
                "CREATE TABLE prices (id INT PRIMARY KEY, net DECIMAL(10, 4) INVISIBLE, tax DECIMAL(10, 4))",
                "CREATE TABLE old_net (id INT, net DECIMAL(10, 1), tax DECIMAL(10, 4))",
                "CREATE TABLE old_tax (id INT, net DECIMAL(10, 4), tax DECIMAL(10, 1) INVISIBLE)");

        for (String column : List.of("net", "tax")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> runToEnd(createJob(new ChangeTask.Delete("prices", "true", "old_" + column))))
                    .withMessageContaining(column + " of old_" + column + " would round");
        }
    }

    /** Regression: the job continued behind the chunks that a failover had lost, and reported that it was done. */
    @Test
    void purgeWithoutACheckpointStopsAfterAFailover() throws SQLException {
        executeSql("GRANT SELECT, DELETE ON numbers TO busy_job");
        ChangeTask purge = new ChangeTask.Delete("numbers", "true", null);
        ChangeJob job = createJob(purge, connectionsForAccount(JOB));
        runOneChunk(job);
        job.close();
        runOneChunk(job); // A new connection to the same server is no failover.
        job.close();
        long serverId = server().queryLong("SELECT @@server_id");
        executeSql("INSERT INTO numbers VALUES (1)", "SET GLOBAL server_id = " + (serverId + 1));
        try {
            assertThatRuntimeException().isThrownBy(() -> runToEnd(job)).withMessageContaining("Run the job again");
        } finally {
            executeSql("SET GLOBAL server_id = " + serverId);
        }

        runToEnd(createJob(purge, connectionsForAccount(JOB)));
        assertThat(countRows("numbers")).isZero();
    }

    /** Regression: text was truncated to the width of the archive's column, and the original rows were deleted. */
    @Test
    void moveDoesNotTruncateTextWithoutStrictMode() throws SQLException {
        executeSql(
                "CREATE TABLE notes (id INT PRIMARY KEY, body VARCHAR(20))",
                "CREATE TABLE old_notes (id INT, body VARCHAR(3))",
                "INSERT INTO notes VALUES (1, 'a long text')");
        ChangeJob job = createJob(new ChangeTask.Delete("notes", "true", "old_notes"), () -> {
            Connection lenient = connect();
            Sql.execute(lenient, "SET sql_mode = ''");
            return lenient;
        });

        assertThatRuntimeException().isThrownBy(() -> runToEnd(job)).withMessageContaining("a copy would differ");

        assertThat(countRows("notes")).isOne();
    }

    /** Regression: the privilege error was retried for a minute, as if it were a lost connection. */
    @Test
    void missingShowViewPrivilegeIsReportedWithTheGrantStatement() throws SQLException {
        createCounters();
        executeSql(
                "CREATE VIEW few AS SELECT n FROM numbers WHERE n < 9", "GRANT SELECT, DELETE ON busy.* TO busy_job");
        ChangeTask task = new ChangeTask.Statements(
                null, List.of("DELETE FROM counters WHERE id IN (SELECT n FROM few) AND {chunk}"));

        String grant = "GRANT SHOW VIEW ON `busy`.* TO 'busy_job'@'%'";
        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(task, connectionsForAccount(JOB))))
                .withMessageEndingWith(grant);
        executeSql(grant);
        assertThat(runToEnd(createJob(task, connectionsForAccount(JOB))).changed())
                .isEqualTo(8);
    }

    /**
     * Regression: the job kept matching rows without any concurrent write, because the account could not read the body
     * of the function.
     */
    @Test
    void deleteWithAnUnreadableStoredFunctionMatchesThePlainStatement() throws SQLException {
        createCounters();
        executeSql(
                "CREATE FUNCTION how_many() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM counters)",
                "GRANT SELECT, DELETE, EXECUTE ON busy.* TO busy_job");

        assertThat(runToEnd(createJob(
                                new ChangeTask.Delete("counters", "id <= 250 AND how_many() > 950", null),
                                connectionsForAccount(JOB)))
                        .changed())
                .isEqualTo(250);
    }

    /** By default, freno looks for MariaDB's foreign keys only in the database of the job's table. */
    @Test
    void childrenFirstDeletesChildRowsInAnotherDatabase() throws SQLException {
        executeSql(
                "CREATE DATABASE busy_other",
                "CREATE TABLE busy_other.uses (n INT, FOREIGN KEY (n) REFERENCES busy.numbers (n))",
                "INSERT INTO busy_other.uses VALUES (1), (1), (2)");
        JobOptions options = new JobOptions(null, null, Duration.ofMillis(50), 0, true);
        try (ChangeJob job =
                new ChangeJob(new ChangeTask.Delete("numbers", "n = 1", null), options, this::connect, notices::add)) {
            runToEnd(job);

            assertThat(countRows("busy_other.uses")).isOne();
        } finally {
            executeSql("DROP DATABASE busy_other");
        }
    }

    /** InnoDB allows a foreign key to non-unique columns. The job once deleted the prices of a product that stayed. */
    @Test
    void childrenFirstRefusesAForeignKeyToNonUniqueColumns() throws SQLException {
        executeSql(
                "/*!80400 SET restrict_fk_on_non_standard_key = OFF */",
                "CREATE TABLE products (id INT PRIMARY KEY, sku INT, KEY (sku))",
                "CREATE TABLE prices (sku INT, FOREIGN KEY (sku) REFERENCES products (sku))",
                "INSERT INTO products VALUES (1, 7), (2, 7)",
                "INSERT INTO prices VALUES (7)");

        try (ChangeJob job = createChildrenFirstJob("products", "id = 1")) {
            assertThatIllegalArgumentException().isThrownBy(() -> runToEnd(job)).withMessageContaining("not unique");
        }

        assertThat(countRows("prices")).isOne();
    }

    /** In a {@code NOT NULL} column, {@code IS NULL} is true for a zero date, so those rows were copied twice. */
    @Test
    void copyWithoutPrimaryKeyCopiesRowsWithZeroDatesOnce() throws SQLException {
        executeSql(
                "SET sql_mode = ''",
                "CREATE TABLE samples (taken DATETIME NOT NULL, KEY (taken))",
                "CREATE TABLE old_samples (taken DATETIME)",
                "INSERT INTO samples VALUES ('0000-00-00'), ('2020-01-01')");
        ChangeTask task = new ChangeTask.Statements(
                "samples", List.of("INSERT INTO old_samples SELECT * FROM samples WHERE {chunk}"));

        runToEnd(createJob(task, () -> {
            Connection lenient = connect();
            Sql.execute(lenient, "SET sql_mode = ''");
            return lenient;
        }));

        assertThat(countRows("old_samples")).isEqualTo(2);
    }

    @Test
    void moveKeepsTheAutoIncrementKeyZero() throws SQLException {
        executeSql(
                "CREATE TABLE users (id INT PRIMARY KEY AUTO_INCREMENT)",
                "CREATE TABLE old_users LIKE users",
                "INSERT INTO users VALUES (5)",
                "UPDATE users SET id = 0");

        runToEnd(createJob(new ChangeTask.Delete("users", "true", "old_users")));

        assertThat(countRows("old_users WHERE id = 0")).isOne();
    }

    /** Returns connections in a time zone that sets the clocks from 03:00 back to 02:00 on 2025-10-26, at 01:00 UTC. */
    private JobConnectionFactory connectionsWithDaylightSavingTime() throws SQLException {
        executeSql(
                "REPLACE INTO mysql.time_zone VALUES (9999, 'N')",
                "REPLACE INTO mysql.time_zone_name VALUES ('Autumn', 9999)",
                "REPLACE INTO mysql.time_zone_transition_type VALUES (9999, 0, 3600, 0, 'CET'), (9999, 1, 7200, 1, 'CEST')",
                "REPLACE INTO mysql.time_zone_transition VALUES (9999, 1743296400, 1), (9999, 1761440400, 0)");
        return connectionsAfter("SET time_zone = 'Autumn'");
    }

    private JobConnectionFactory connectionsAfter(String setting) {
        return () -> {
            Connection connection = connect();
            Sql.execute(connection, setting);
            return connection;
        };
    }

    /**
     * Regression: such keys were refused with the advice to set the time zone to UTC, which changed the meaning of the
     * condition. The rows are 15 seconds apart, from 01:00 to 04:10 local time, so 480 of them share a local time with
     * another row.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "TIMESTAMP NOT NULL, PRIMARY KEY (at)",
                "TIMESTAMP(3) NOT NULL, PRIMARY KEY (at, id)",
                "TIMESTAMP NOT NULL, PRIMARY KEY (id, at), KEY (at)"
            })
    void keyWithATimestampWorksInTheHourThatOccursTwice(String definition) throws SQLException {
        JobConnectionFactory inLocalTime = connectionsWithDaylightSavingTime();
        executeSql(
                "SET time_zone = '+00:00'",
                "CREATE TABLE hits (id INT, n INT, visits INT, at "
                        + definition.replace("NOT NULL", "NOT NULL DEFAULT '2000-01-01'") + ")",
                "CREATE TABLE old_hits LIKE hits",
                "INSERT INTO hits SELECT n % 2, n, 0, FROM_UNIXTIME(1761433200.25 + 15 * (n - 1)) FROM numbers");
        ChangeTask update = new ChangeTask.Update("hits", "visits = visits + 1", "at < '2025-10-26 04:00'");
        try (ChangeJob stopped = createJob(update, inLocalTime)) {
            for (int chunk = 0; chunk < 6; chunk++) {
                runOneChunk(stopped);
            }
        }
        runToEnd(createJob(update, inLocalTime));
        assertThat(countRows("hits WHERE visits = IF(n <= 960, 1, 0)")).isEqualTo(1_000);

        runToEnd(createJob(new ChangeTask.Delete("hits", "n <= 500 AND n % 3 = 0", "old_hits"), inLocalTime));
        assertThat(countRows("old_hits WHERE n % 3 = 0 AND FLOOR(UNIX_TIMESTAMP(at)) = 1761433200 + 15 * (n - 1)"))
                .isEqualTo(166)
                .isEqualTo(1_000 - countRows("hits"));

        long belowAverage = countRows("hits WHERE n < (SELECT AVG(n) FROM hits)");
        String needsKeyList = "n < (SELECT mean FROM (SELECT AVG(n) AS mean FROM hits) m)";
        runToEnd(createJob(new ChangeTask.Delete("hits", needsKeyList, null), inLocalTime));
        assertThat(countRows("hits")).isEqualTo(834 - belowAverage).isEqualTo(countRows("hits WHERE n > 550"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"id INT PRIMARY KEY", "id INT", "id INT, KEY (at)"})
    void moveKeepsTimesInTheHourThatOccursTwice(String key) throws SQLException {
        JobConnectionFactory inLocalTime = connectionsWithDaylightSavingTime();
        executeSql(
                "CREATE TABLE events (" + key + ", at TIMESTAMP NULL)",
                "CREATE TABLE old_events LIKE events",
                "SET time_zone = '+00:00'",
                "INSERT INTO events VALUES (1, '2025-10-26 00:30'), (2, '2025-10-26 01:30'), (3, '2025-10-26 03:30')");
        runToEnd(createJob(new ChangeTask.Delete("events", "at < '2025-10-26 04:00'", "old_events"), inLocalTime));

        assertThat(countRows("old_events WHERE (id, at) IN ((1, '2025-10-26 00:30'), (2, '2025-10-26 01:30'))"))
                .isEqualTo(2);
        assertThat(countRows("events WHERE id = 3"))
                .as("the condition is in local time")
                .isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"id INT PRIMARY KEY", "id INT"})
    void moveWithReplaceCountsAnOverwrittenRowOnce(String key) throws SQLException {
        executeSql(
                "CREATE TABLE events (" + key + ", n INT)",
                "CREATE TABLE old_events (id INT PRIMARY KEY, n INT)",
                "INSERT INTO events SELECT n, n FROM numbers WHERE n <= 50",
                "INSERT INTO old_events VALUES (7, 0)");
        ChangeTask task = new ChangeTask.Statements(
                "events",
                List.of(
                        "REPLACE INTO old_events SELECT * FROM events WHERE {chunk}",
                        "DELETE FROM events WHERE {chunk}"));

        assertThat(runToEnd(createJob(task)).changed()).isEqualTo(50);

        assertThat(countRows("old_events WHERE n = id")).isEqualTo(50);
    }

    @Test
    void administratorsJobWritesNothingWhileTheServerIsReadOnly() throws SQLException {
        createCounters();
        ChangeJob job = createJob(INCREMENT);
        runOneChunk(job);
        executeSql("SET GLOBAL read_only = 1");
        try {
            assertThatThrownBy(() -> runOneChunk(job)).hasMessageContaining("read_only");
            assertThat(countRows("counters WHERE n = 1")).isEqualTo(CHUNK_ROWS);
        } finally {
            executeSql("SET GLOBAL read_only = 0");
        }

        runToEnd(job);

        assertThat(countRows("counters WHERE n = 1")).isEqualTo(1_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ROW", "STATEMENT"})
    void purgeHoldsNoLockOnRowsThatDoNotMatch(String binlogFormat) throws SQLException {
        executeSql(
                "CREATE TABLE events (id INT PRIMARY KEY, old INT)",
                "INSERT INTO events SELECT n, n % 2 FROM numbers",
                "SET innodb_lock_wait_timeout = 1");
        AtomicInteger updates = new AtomicInteger();
        JobConnectionFactory writingBeforeEachCommit = () -> {
            Connection connection = connect();
            Sql.execute(connection, "SET binlog_format = " + binlogFormat);
            return (Connection) Proxy.newProxyInstance(
                    Connection.class.getClassLoader(),
                    new Class<?>[] {Connection.class},
                    (proxy, method, arguments) -> {
                        if (method.getName().equals("commit")) {
                            executeSql("UPDATE events SET old = old + 2 WHERE id = 50");
                            updates.incrementAndGet();
                        }
                        return method.invoke(connection, arguments);
                    });
        };

        runToEnd(createJob(new ChangeTask.Delete("events", "old = 1", null), writingBeforeEachCommit));

        assertThat(countRows("events")).isEqualTo(500);
        assertThat(updates.get()).isGreaterThan(10);
    }

    /** Regression: after the first chunk, NOW() was the real time, so the job deleted rows that were too new. */
    @Test
    void sessionWithAFixedClockIsRefusedIfTheJobWouldResetTheClock() throws SQLException {
        JobConnectionFactory inThePast = connectionsAfter("SET timestamp = 400");
        executeSql("CREATE TABLE kept (n INT PRIMARY KEY)");
        String old = "n <= UNIX_TIMESTAMP()";
        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(
                        new ChangeTask.Delete("numbers", old + " AND n NOT IN (SELECT n FROM kept)", null), inThePast)))
                .withMessageContaining("SET timestamp");
        runToEnd(createJob(new ChangeTask.Delete("numbers", old, null), inThePast));
        assertThat(countRows("numbers")).isEqualTo(600);
    }

    @Test
    void sessionWithoutBinaryLogIsAcceptedOnAServerWithoutReplicas() throws SQLException {
        runToEnd(createJob(new ChangeTask.Delete("numbers", "n > 500", null), connectionsAfter("SET sql_log_bin = 0")));
        assertThat(countRows("numbers")).isEqualTo(500);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ROW", "STATEMENT"})
    void purgeWarnsBeforeItStartsIfReplicasMustSearchForEachRow(String binlogFormat) throws SQLException {
        executeSql("CREATE TABLE readings (n INT)");
        ChangeJob job = createJob(new ChangeTask.Delete("readings", "n = 1", null), () -> {
            Connection connection = connect();
            Sql.execute(connection, "SET binlog_format = " + binlogFormat);
            return connection;
        });

        job.runNextStep();

        assertThat(notices)
                .filteredOn(notice -> notice.contains("search for each changed row"))
                .hasSize(binlogFormat.equals("ROW") ? 1 : 0);
    }
}
