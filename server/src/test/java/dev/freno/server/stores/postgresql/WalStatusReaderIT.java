package dev.freno.server.stores.postgresql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.topology.WritePosition;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests whether a real primary is detected as read-only for jobs, and which of its commits standbys can have received.
 */
@Tag("slow")
class WalStatusReaderIT {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String SETTING = "default_transaction_read_only";

    private static PostgresCluster lab;

    @BeforeAll
    static void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0)
                .withVersion(Integer.getInteger("postgresql", 0))
                .withSetting("autovacuum", "off")
                .withSetting("wal_writer_delay", "10s"));
        lab.primary().execute("create database shop", "create role job", "create table t (n bigint)");
    }

    @AfterAll
    static void stop() {
        lab.close();
    }

    /** Runs the statements in a read-write session, even if an earlier statement has made the default read-only. */
    private static void change(String... statements) {
        try (Connection connection = lab.primary().connect()) {
            connection.createStatement().execute("set " + SETTING + " = off");
            for (String statement : statements) {
                connection.createStatement().execute(statement);
            }
        } catch (SQLException failed) {
            throw new AssertionError(failed);
        }
    }

    @AfterEach
    void reset() {
        change(
                "alter system reset " + SETTING,
                "alter role all reset " + SETTING,
                "alter role freno reset " + SETTING,
                "alter role job reset " + SETTING,
                "alter database shop reset " + SETTING,
                "alter database postgres reset " + SETTING,
                "revoke execute on function pg_show_all_file_settings() from freno",
                "select pg_reload_conf()");
    }

    private static PostgresSession connect(String database) throws ServerException {
        PostgresSettings settings = new PostgresSettings(
                lab.probeUser().name(),
                new Secret(lab.probeUser().password()),
                database,
                TlsSettings.DISABLED,
                1,
                1,
                List.of());
        return (PostgresSession) settings.newConnector(LIMIT, () -> new Moment(System.nanoTime(), 0))
                .connect(InstanceKey.parse(lab.primary().address(), 0));
    }

    private static WritePosition written(PostgresSession server) throws ServerException {
        return Objects.requireNonNull(server.readReplicationState().written());
    }

    /**
     * Regression: freno read only the server's configuration file, so it allowed jobs that then failed in a read-only
     * database.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            alter database shop set R = on                                               | shop     | true
            alter database shop set R = on                                               | postgres | false
            alter database postgres set R = on                                           | postgres | false
            alter role all set R = 'yes'                                                 | shop     | true
            alter role all set R = 'yes'                                                 | postgres | true
            alter role all in database shop set R = true                                 | shop     | true
            alter role all set R = on; alter database shop set R = off                   | shop     | false
            alter role all set R = on; alter database postgres set R = off               | postgres | true
            alter role job set R = on                                                    | shop     | false
            alter role freno set R = on                                                  | shop     | false
            alter system set R = on                                                      | shop     | true
            alter system set R = on                                                      | postgres | true
            alter system set R = on; alter database shop set R = off                     | shop     | false
            alter system set R = on; alter database postgres set R = off; G              | postgres | true
            alter system set R = on; alter role freno set R = off; G                     | postgres | true
            alter system set R = on; alter role freno set R = on; G                      | postgres | true
            alter role freno set R = on; G                                               | postgres | false
            """)
    void readOnlySettingIsDetectedAtEveryConfigurationLevel(String statements, String database, boolean isReadOnly)
            throws ServerException {
        change((statements + "; select pg_reload_conf()")
                .replace("R", SETTING)
                .replace("G", "grant execute on function pg_show_all_file_settings() to freno")
                .split("; "));
        eventually("that the server has read its settings", () -> {
            try (PostgresSession server = connect(database)) {
                return written(server).readOnly() == isReadOnly;
            } catch (ServerException failed) {
                throw new AssertionError(failed);
            }
        });
    }

    @Test
    void readOnlySettingOverriddenForFrenosRoleIsNoted() throws ServerException {
        change("alter system set " + SETTING + " = on", "alter role freno set " + SETTING + " = on");
        try (PostgresSession server = connect("shop")) {
            assertThat(server.readReplicationState().note())
                    .asString()
                    .isEqualTo("its " + SETTING + " is overridden by a setting of freno's account or database");
        }
    }

    /** A connection that was opened while the database was read-only did not see that the server became so. */
    @Test
    void connectionWithOutdatedSettingsFailsAndANewOneSeesReadOnly() throws ServerException {
        change("alter database shop set " + SETTING + " = on");
        try (PostgresSession server = connect("shop")) {
            assertThat(written(server).readOnly()).isTrue();
            change(
                    "alter database shop reset " + SETTING,
                    "alter system set " + SETTING + " = on",
                    "select pg_reload_conf()");
            eventually("that the connection is given up", () -> {
                try {
                    server.readReplicationState();
                    return false;
                } catch (ServerException past) {
                    return past.kind() == ProbeFailureKind.QUERY;
                }
            });
        }
        try (PostgresSession server = connect("shop")) {
            assertThat(written(server).readOnly()).isTrue();
        }
    }

    /**
     * Regression: after asynchronous commits, a standby lacked commits that were seconds old, but was reported as up to
     * date.
     */
    @Test
    void unflushedAsynchronousCommitsBackdateThePosition() throws Exception {
        try (PostgresSession server = connect("postgres");
                Connection job = lab.primary().connect()) {
            awaitLogOnDisk(server);
            job.createStatement().execute("set synchronous_commit = off");
            eventually("a second that the position lacks", () -> {
                job.createStatement().execute("insert into t values (1)");
                return lackingNanos(server) > 1e9;
            });
            job.createStatement().execute("set synchronous_commit = on");
            job.createStatement().execute("insert into t values (1)");
            assertThat(lackingNanos(server)).isZero();
        }
    }

    /** The WAL of an open transaction may stay unflushed, but no standby needs it yet. */
    @Test
    void openTransactionDoesNotBackdateThePosition() throws Exception {
        try (PostgresSession server = connect("postgres");
                Connection job = lab.primary().connect()) {
            awaitLogOnDisk(server);
            job.setAutoCommit(false);
            job.createStatement().execute("insert into t values (1)");
            assertThat(lackingNanos(server)).isZero();
        }
    }

    /** Waits until the WAL is flushed. A synchronous commit flushes all earlier WAL too. */
    private static void awaitLogOnDisk(PostgresSession server) {
        eventually("a log that is on disk", () -> {
            lab.primary().execute("insert into t values (1)");
            return lackingNanos(server) == 0;
        });
    }

    private static long lackingNanos(PostgresSession server) {
        try {
            return written(server).unflushedNanos();
        } catch (ServerException failed) {
            throw new AssertionError(failed);
        }
    }

    @Test
    void noteListsReadOnlyDatabasesWhenNoJobDatabaseIsConfigured() throws ServerException {
        change("alter database shop set " + SETTING + " = on");
        try (PostgresSession server = connect("postgres")) {
            assertThat(server.readReplicationState().note()).asString().isEqualTo("read-only databases: shop");
        }
    }
}
