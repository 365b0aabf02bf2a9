package dev.freno.bench.users;

import dev.freno.bench.StoresConfigJson;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresReplicationMonitor;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import java.sql.SQLException;
import java.time.Duration;

/**
 * A PostgreSQL primary for the latency benchmark. No checkpoint or autovacuum runs during a measurement, and commits do
 * not wait for the disk.
 */
public final class PostgresPrimary extends LatencyBenchDatabase {
    private static final double SLOW = 0.05;

    private final PostgresCluster lab;
    private final PostgresReplicationMonitor watch;

    private PostgresPrimary(PostgresCluster lab) throws SQLException {
        super(lab);
        this.lab = lab;
        this.watch = new PostgresReplicationMonitor(lab);
    }

    public static PostgresPrimary start(LoadScenario scenario) throws SQLException {
        PostgresPrimary primary = new PostgresPrimary(PostgresCluster.start(TestClusterConfig.ofReplicas(
                        scenario.replicas())
                .withSetting("shared_buffers", "256MB")
                .withSetting("synchronous_commit", "off")
                // Shorten wal_writer_delay: with a longer delay, asynchronous commits would reach the standby late, and
                // appear as lag.
                .withSetting("wal_writer_delay", "10ms")
                .withSetting("max_wal_size", "8GB")
                .withSetting("checkpoint_timeout", "1h")
                // Turn off full_page_writes. Full-page images are written after each checkpoint, and would slow down
                // the start of each benchmark run.
                .withSetting("full_page_writes", "off")
                .withSetting("autovacuum", "off")));
        primary.createTables(scenario);
        return primary;
    }

    @Override
    String numberSeriesSql(int count) {
        return "generate_series(0, " + (count - 1) + ") n";
    }

    /**
     * Leaves room in each page for a second version of every row. Otherwise updated rows would move to other pages, and
     * the users' queries would get slower with each run.
     */
    @Override
    String tableStorageOptions() {
        return " with (fillfactor = 45)";
    }

    @Override
    public String storesJson() {
        return StoresConfigJson.jsonForSingleStore("PostgreSQL", lab.probeUser(), "", lab.servers());
    }

    @Override
    public String storeName() {
        return "postgresql/" + StoresConfigJson.DEFAULT_STORE;
    }

    @Override
    String busySessionsQuery() {
        return """
                select count(*) from pg_stat_activity
                where state = 'active' and backend_type = 'client backend' and usename <> 'freno' and pid <> pg_backend_pid()
                  and coalesce(wait_event_type, '') not in ('Client', 'Lock')
                """;
    }

    @Override
    void slowDownReplica() {
        lab.standby(0).slowDownReplay(SLOW);
    }

    @Override
    double replicaLagSeconds() throws SQLException {
        return watch.measure().lags().stream()
                        .mapToDouble(Duration::toNanos)
                        .max()
                        .orElse(0)
                / 1e9;
    }

    @Override
    void cleanUpAfterRun() {
        lab.replicas().forEach(PostgresServer::resumeProcess);
        lab.primary().execute("vacuum analyze bench.accounts, bench.old_rows");
        lab.checkpoint();
    }

    @Override
    public void close() throws SQLException {
        try (watch) {
            super.close();
        }
    }
}
