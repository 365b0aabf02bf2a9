package dev.freno.bench.users;

import dev.freno.bench.StoresJson;
import dev.freno.lab.LabConfig;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.PostgresWatch;
import java.sql.SQLException;
import java.time.Duration;

/**
 * A PostgreSQL primary for the latency benchmark. No checkpoint or autovacuum runs during a measurement, and commits do
 * not wait for the disk.
 */
public final class PostgresPrimary extends BenchPrimary {
    private static final double SLOW = 0.05;

    private final PostgresCluster lab;
    private final PostgresWatch watch;

    private PostgresPrimary(PostgresCluster lab) throws SQLException {
        super(lab);
        this.lab = lab;
        this.watch = new PostgresWatch(lab);
    }

    public static PostgresPrimary start(LoadScenario scene) throws SQLException {
        PostgresPrimary primary = new PostgresPrimary(PostgresCluster.start(LabConfig.of(scene.replicas())
                .with("shared_buffers", "256MB")
                .with("synchronous_commit", "off")
                // Shorten wal_writer_delay: with a longer delay, asynchronous commits would reach the standby late, and
                // appear as lag.
                .with("wal_writer_delay", "10ms")
                .with("max_wal_size", "8GB")
                .with("checkpoint_timeout", "1h")
                // Turn full_page_writes off: they follow each checkpoint, and so would slow down the start of each run.
                .with("full_page_writes", "off")
                .with("autovacuum", "off")));
        primary.fill(scene);
        return primary;
    }

    @Override
    String numbers(int count) {
        return "generate_series(0, " + (count - 1) + ") n";
    }

    /**
     * Leaves room in each page for a second version of every row. Otherwise updated rows would move to other pages, and
     * the users' queries would get slower with each run.
     */
    @Override
    String storage() {
        return " with (fillfactor = 45)";
    }

    @Override
    public String stores() {
        return StoresJson.alone("PostgreSQL", lab.probeUser(), "", lab.servers());
    }

    @Override
    public String store() {
        return "postgresql/" + StoresJson.NAME;
    }

    @Override
    String busyQuery() {
        return """
                select count(*) from pg_stat_activity
                where state = 'active' and backend_type = 'client backend' and usename <> 'freno' and pid <> pg_backend_pid()
                  and coalesce(wait_event_type, '') not in ('Client', 'Lock')
                """;
    }

    @Override
    void slowReplica() {
        lab.standby(0).slowReplay(SLOW);
    }

    @Override
    double lag() throws SQLException {
        return watch.now().lags().stream().mapToDouble(Duration::toNanos).max().orElse(0) / 1e9;
    }

    @Override
    void cleanUpAfterRun() {
        lab.replicas().forEach(PostgresServer::thaw);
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
