package dev.freno.bench.users;

import dev.freno.bench.StoresConfigJson;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PrimaryHeartbeatWriter;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/**
 * A MariaDB primary for the latency benchmark. The redo log is large enough to postpone flushing dirty pages, and
 * commits do not wait for the disk.
 */
public final class MariaDbPrimary extends LatencyBenchDatabase {
    private static final double SLOW = 0.2;
    private static final Duration HEARTBEAT = Duration.ofMillis(50);

    private final MariaDbCluster lab;

    private MariaDbPrimary(MariaDbCluster lab) {
        super(lab);
        this.lab = lab;
    }

    public static MariaDbPrimary start(LoadScenario scenario) {
        MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(scenario.replicas())
                .withSetting("innodb-buffer-pool-size", "512M")
                .withSetting("innodb-log-file-size", "2G")
                .withSetting("max-binlog-size", "1G"));
        lab.heartbeatWriter().setInterval(HEARTBEAT);
        MariaDbPrimary primary = new MariaDbPrimary(lab);
        primary.createTables(scenario);
        return primary;
    }

    @Override
    String numberSeriesSql(int count) {
        return "(select seq as n from bench.seq_0_to_" + (count - 1) + ") numbers";
    }

    @Override
    String tableStorageOptions() {
        return "";
    }

    /** Configures a store that measures replication lag or, if there is no replica, {@code Threads_running}. */
    @Override
    public String storesJson() {
        return lab.replicas().isEmpty()
                ? StoresConfigJson.jsonForSingleStore(
                        "MySQL",
                        lab.probeUser(),
                        "\"MetricQuery\": \"threads-running\", \"ThrottleThreshold\": 40, ",
                        lab.servers())
                : StoresConfigJson.defaultMySqlSection(lab.probeUser(), 1, lab.servers());
    }

    @Override
    public String storeName() {
        return "mysql/" + StoresConfigJson.DEFAULT_STORE;
    }

    @Override
    String busySessionsQuery() {
        return """
                select count(*) from information_schema.processlist
                where command in ('Query', 'Execute') and user <> 'freno' and id <> connection_id()
                  and id not in (select trx_mysql_thread_id from information_schema.innodb_trx where trx_state = 'LOCK WAIT')
                """;
    }

    @Override
    void slowDownReplica() {
        lab.slowDownReplica(0, SLOW);
    }

    @Override
    double replicaLagSeconds() throws SQLException {
        if (lab.replicas().isEmpty()) {
            return 0;
        }
        try (Connection connection = lab.replica(0).connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(PrimaryHeartbeatWriter.LAG_QUERY)) {
            row.next();
            return row.getDouble(1);
        }
    }

    @Override
    void cleanUpAfterRun() {
        for (int replica = 0; replica < lab.replicas().size(); replica++) {
            lab.repairReplica(replica);
        }
    }
}
