package dev.freno.bench.users;

import dev.freno.bench.StoresJson;
import dev.freno.lab.Heartbeat;
import dev.freno.lab.LabCluster;
import dev.freno.lab.LabConfig;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/**
 * A MariaDB primary for the latency benchmark. The redo log is large enough to postpone flushing dirty pages, and
 * commits do not wait for the disk.
 */
public final class MariaDbPrimary extends BenchPrimary {
    private static final double SLOW = 0.2;
    private static final Duration HEARTBEAT = Duration.ofMillis(50);

    private final LabCluster lab;

    private MariaDbPrimary(LabCluster lab) {
        super(lab);
        this.lab = lab;
    }

    public static MariaDbPrimary start(LoadScenario scene) {
        LabCluster lab = LabCluster.start(LabConfig.of(scene.replicas())
                .with("innodb-buffer-pool-size", "512M")
                .with("innodb-log-file-size", "2G")
                .with("max-binlog-size", "1G"));
        lab.heartbeat().every(HEARTBEAT);
        MariaDbPrimary primary = new MariaDbPrimary(lab);
        primary.fill(scene);
        return primary;
    }

    @Override
    String numbers(int count) {
        return "(select seq as n from bench.seq_0_to_" + (count - 1) + ") numbers";
    }

    @Override
    String storage() {
        return "";
    }

    /** Configures a store that measures replication lag or, if there is no replica, {@code Threads_running}. */
    @Override
    public String stores() {
        return lab.replicas().isEmpty()
                ? StoresJson.alone(
                        "MySQL",
                        lab.probeUser(),
                        "\"MetricQuery\": \"threads-running\", \"ThrottleThreshold\": 40, ",
                        lab.servers())
                : StoresJson.lab(lab.probeUser(), 1, lab.servers());
    }

    @Override
    public String store() {
        return "mysql/" + StoresJson.NAME;
    }

    @Override
    String busyQuery() {
        return """
                select count(*) from information_schema.processlist
                where command in ('Query', 'Execute') and user <> 'freno' and id <> connection_id()
                  and id not in (select trx_mysql_thread_id from information_schema.innodb_trx where trx_state = 'LOCK WAIT')
                """;
    }

    @Override
    void slowReplica() {
        lab.slowReplica(0, SLOW);
    }

    @Override
    double lag() throws SQLException {
        if (lab.replicas().isEmpty()) {
            return 0;
        }
        try (Connection connection = lab.replica(0).connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(Heartbeat.LAG_QUERY)) {
            row.next();
            return row.getDouble(1);
        }
    }

    @Override
    void cleanUpAfterRun() {
        for (int replica = 0; replica < lab.replicas().size(); replica++) {
            lab.heal(replica);
        }
    }
}
