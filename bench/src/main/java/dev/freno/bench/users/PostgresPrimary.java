package dev.freno.bench.users;

import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * A PostgreSQL primary for the latency benchmark. It has the default sizes of the buffers and the WAL, and commits wait for the
 * disk. Autovacuum is off, so that one run does not disturb the next.
 */
public final class PostgresPrimary extends LatencyBenchDatabase {
    private final PostgresCluster lab;

    private PostgresPrimary(PostgresCluster lab, int rows) {
        super(lab, rows);
        this.lab = lab;
    }

    public static PostgresPrimary start(int rows) throws SQLException {
        PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0)
                .withSetting("shared_buffers", "128MB")
                .withSetting("fsync", "on")
                .withSetting("max_wal_size", "1GB")
                .withSetting("autovacuum", "off"));
        PostgresPrimary primary = new PostgresPrimary(lab, rows);
        // Leave room for a second version of each account. Otherwise updated rows would move to other pages, and the
        // application's queries would get slower with each run.
        primary.createTables(" with (fillfactor = 45)");
        primary.execute(
                "create role job login",
                "grant create on schema public to job",
                "alter table orders owner to job",
                "copy (select 'host all all 127.0.0.1/32 trust') to '"
                        + lab.primary().queryText("show hba_file") + "'",
                "select pg_reload_conf()",
                "analyze");
        return primary;
    }

    @Override
    String numberSeriesSql(int count) {
        return "generate_series(0, " + (count - 1) + ") n";
    }

    @Override
    Connection connect() throws SQLException {
        return lab.primary().connect();
    }

    @Override
    String jobUrl() {
        return "postgresql://job@127.0.0.1:" + port() + "/postgres";
    }

    @Override
    void cleanUpAfterRun() throws SQLException {
        execute("vacuum (index_cleanup on, truncate off) accounts, orders", "checkpoint");
    }

    @Override
    public String name() {
        return "PostgreSQL";
    }
}
