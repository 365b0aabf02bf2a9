package dev.freno.server.stores.postgresql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.stores.postgresql.PostgresMetricQuery.CustomSelect;
import dev.freno.server.stores.probe.DatabaseSession;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.topology.ServerStatus;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** Tests the notes that explain why a real standby is lagging. */
@Tag("slow")
class ReplayIT {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static PostgresCluster lab;
    private static ServerSettings.DatabaseConnector connector;
    private static DatabaseSession standby;

    /** The time that the session sees while the clock is stopped; null while the clock runs. */
    private static volatile @Nullable Long stoppedNanos;

    @BeforeAll
    static void start() throws ServerException {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(1)
                .withVersion(Integer.getInteger("postgresql", 0))
                .withSetting("autovacuum", "off")
                .withSetting("max_standby_streaming_delay", "-1")
                .withSetting("archive_mode", "on")
                .withSetting("archive_command", "true"));
        lab.primary().execute("create role report in role pg_read_all_data login password 'report'");
        PostgresSettings settings = new PostgresSettings(
                lab.probeUser().name(),
                new Secret(lab.probeUser().password()),
                "postgres",
                TlsSettings.DISABLED,
                1,
                1,
                List.of(new CustomSelect("select sum(confl_snapshot) from pg_stat_database_conflicts", false)));
        connector = settings.newConnector(
                LIMIT, () -> new Moment(Objects.requireNonNullElseGet(stoppedNanos, System::nanoTime), 0));
        connect();
    }

    private static void connect() throws ServerException {
        standby = connector.connect(InstanceKey.parse(lab.standby(0).address(), 0));
    }

    @AfterAll
    static void stop() {
        standby.close();
        lab.close();
    }

    private static void awaitNote(String note) {
        var _ = eventually(
                note, LIMIT, () -> String.valueOf(readReplicationState().note()), latest -> latest.contains(note));
    }

    private static ServerStatus readReplicationState() {
        return answer(() -> standby.readReplicationState());
    }

    private static double endedQueries() {
        return answer(() -> ((Value) standby.readMetric(0, 0)).value());
    }

    /** Runs a probe. On a failure it reconnects before it throws, because the standby may have ended the session. */
    private static <T> T answer(Callable<T> question) {
        try {
            return question.call();
        } catch (Exception failed) {
            standby.close();
            try {
                connect();
            } catch (ServerException none) {
                failed.addSuppressed(none);
            }
            throw new AssertionError(failed);
        }
    }

    @AfterEach
    void awaitNoNote() {
        awaitNote("null");
    }

    @Test
    void noteNamesTheQueryThatBlocksWalReplay() throws Exception {
        lab.primary().execute("create table old as select n from generate_series(1, 1000) n");
        lab.awaitCaughtUp(lab.standby(0), lab.primary());
        try (Connection report = lab.standby(0).connect()) {
            report.setAutoCommit(false);
            report.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            report.createStatement().execute("select count(*) from old");
            lab.primary().execute("delete from old", "vacuum old", "insert into old values (1)");
            awaitNote("its replay waits for a query there: pid ");
            awaitNote(" of " + lab.rootUser().name() + ", for ");
        }
    }

    /** The session with the oldest snapshot was named, which had nothing to do with the lock. */
    @Test
    void noteNamesTheLockHolderThatBlocksWalReplay() throws Exception {
        lab.primary().execute("create table locked (n bigint)");
        lab.awaitCaughtUp(lab.standby(0), lab.primary());
        try (Connection other = lab.standby(0).connect();
                Connection report = lab.standby(0).connect()) {
            other.setAutoCommit(false);
            other.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            other.createStatement().execute("select 1");
            lab.primary().execute("insert into locked values (0)");
            lab.awaitCaughtUp(lab.standby(0), lab.primary());
            report.setAutoCommit(false);
            report.createStatement().execute("select count(*) from locked");
            lab.primary().execute("alter table locked add m bigint", "insert into locked values (1)");
            int pid = report.unwrap(PGConnection.class).getBackendPID();
            awaitNote("its replay waits for a query there: pid " + pid + " of ");
        }
    }

    @Test
    void noteReportsRecoveryMinApplyDelay() {
        lab.standby(0).alterSystemSetting("recovery_min_apply_delay", "1h");
        lab.primary().execute("create table late (n bigint)");
        awaitNote("delayed on purpose");
        lab.standby(0).alterSystemSetting("recovery_min_apply_delay", "0");
    }

    /**
     * Regression: jobs had to wait whenever a standby cancelled freno's probe, which holds a snapshot like any other
     * query.
     */
    @Test
    void probeSurvivesBeingCancelledByARecoveryConflict() throws Exception {
        lab.primary().execute("create table busy as select 0 as n, repeat('x', 1500) as filler");
        lab.awaitCaughtUp(lab.standby(0), lab.primary());
        lab.standby(0).alterSystemSetting("max_standby_streaming_delay", "0");
        AtomicBoolean isOver = new AtomicBoolean();
        Thread job = Thread.ofVirtual().start(() -> {
            while (!isOver.get()) {
                lab.primary()
                        .execute("do 'begin for i in 1..2000 loop update busy set n = n + 1; commit; end loop; end'");
            }
        });
        Set<String> refusals = new HashSet<>();
        // freno repeats a cancelled query only for 200 ms, which a single attempt can take on a busy machine.
        stoppedNanos = System.nanoTime();
        try {
            var _ = eventually(
                    "questions that were ended",
                    LIMIT,
                    () -> {
                        for (int i = 0; i < 100; i++) {
                            refusals.add(String.valueOf(readReplicationState().refusal()));
                        }
                        return endedQueries();
                    },
                    ended -> ended > 2);
        } finally {
            stoppedNanos = null;
            isOver.set(true);
            job.join();
            // Until the standby has replayed the job's WAL, it can also cancel the session that restores the setting.
            lab.awaitCaughtUp(lab.standby(0), lab.primary());
            lab.standby(0).alterSystemSetting("max_standby_streaming_delay", "-1");
        }
        assertThat(refusals).containsExactly("null");
    }

    /** Regression: the standby was reported as receiving nothing, as if its replication link were broken. */
    @Test
    void noteReportsAStandbyThatRestoresWalFromTheArchive() {
        Path archive = lab.directory().resolve("archive");
        String conninfo = lab.standby(0).queryText("show primary_conninfo");
        lab.primary().alterSystemSetting("archive_command", "mkdir -p %1$s && cp %%p %1$s/%%f".formatted(archive));
        lab.standby(0).alterSystemSetting("restore_command", "cp " + archive + "/%f %p");
        lab.standby(0).alterSystemSetting("primary_conninfo", "");
        awaitNote("it restores WAL from the archive");
        lab.standby(0).alterSystemSetting("primary_conninfo", conninfo);
        lab.standby(0).alterSystemSetting("restore_command", "");
        lab.primary().alterSystemSetting("archive_command", "true");
    }
}
