package dev.freno.bench.users;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * A MariaDB primary for the latency benchmark. It has the default sizes of the buffer pool and the redo log, and commits wait
 * for the disk.
 */
public final class MariaDbPrimary extends LatencyBenchDatabase {
    private final MariaDbCluster lab;

    private MariaDbPrimary(MariaDbCluster lab, int rows) {
        super(lab, rows);
        this.lab = lab;
    }

    public static MariaDbPrimary start(int rows) throws SQLException {
        MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(0)
                .withSetting("innodb-buffer-pool-size", "128M")
                .withSetting("innodb-log-file-size", "96M")
                .withSetting("innodb-flush-log-at-trx-commit", "1")
                .withSetting("max-binlog-size", "1G"));
        lab.heartbeatWriter().pause();
        lab.primary().execute("create database bench", "create user job@'%'", "grant all on bench.* to job@'%'");
        MariaDbPrimary primary = new MariaDbPrimary(lab, rows);
        primary.createTables("");
        primary.execute("analyze table orders");
        return primary;
    }

    @Override
    String numberSeriesSql(int count) {
        return "(select seq as n from seq_0_to_" + (count - 1) + ") numbers";
    }

    @Override
    Connection connect() throws SQLException {
        Connection connection = lab.primary().connect();
        connection.setCatalog("bench");
        return connection;
    }

    @Override
    String jobUrl() {
        return "mysql://job@127.0.0.1:" + port() + "/bench";
    }

    /** The assignment to {@code innodb_max_purge_lag_wait} returns when InnoDB's purge has caught up. */
    @Override
    void cleanUpAfterRun() throws SQLException {
        execute("set global innodb_max_purge_lag_wait = 0", "reset master");
    }

    @Override
    public String name() {
        return "MariaDB";
    }
}
