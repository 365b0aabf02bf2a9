package dev.freno.demo;

import dev.freno.change.task.ChangeTask;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.lab.TrueLagMonitor;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** The demo on MariaDB: a bulk job executes many small INSERTs while one replica is slow. */
final class MariaDbScenario extends DemoScenario {
    private final MariaDbCluster servers;
    private final TrueLagMonitor truth;

    private MariaDbScenario(MariaDbCluster servers) {
        super(servers, "MySQL", "replica", 130_000, 100, 0.008);
        this.servers = servers;
        servers.changeReplicationSource(SLOW, link.port());
        servers.primary().execute("create database demo");
        truth = new TrueLagMonitor(servers, Duration.ofMillis(50));
    }

    static MariaDbScenario open(Terminal terminal) {
        terminal.printLine("A job writes 130,000 rows into a database, while one of its replicas is slow.");
        terminal.printLine("Starting a MariaDB primary with two replicas, and freno, on this machine …");
        return new MariaDbScenario(MariaDbCluster.start(TestClusterConfig.ofReplicas(2)));
    }

    @Override
    List<String> describeThresholds() {
        return List.of(
                "freno is configured with both replicas and an account. It lets jobs write",
                "while no replica is more than " + Demo.THRESHOLD + " s behind the primary.");
    }

    @Override
    void beginRun() throws SQLException {
        servers.primary()
                .execute(
                        "drop table if exists demo.archive",
                        "create table demo.archive (id int auto_increment primary key, payload varchar(400) not null)");
        super.beginRun();
    }

    @Override
    long logBytesWritten() {
        return servers.primary()
                .queryLong("select variable_value from information_schema.global_status"
                        + " where variable_name = 'BINLOG_BYTES_WRITTEN'");
    }

    @Override
    String chunkSql(int done) {
        return "insert into demo.archive (payload) select repeat('x', 400) from demo.seq_1_to_" + chunk;
    }

    @Override
    DatabaseUrl databaseUrl() {
        return databaseUrl("demo");
    }

    @Override
    ChangeTask.Delete purgeTask() {
        return new ChangeTask.Delete("archive", "id % 2 = 0", null);
    }

    @Override
    String insertRowStatement() {
        return "insert into demo.archive (payload) values ('a row now and then')";
    }

    @Override
    List<Double> measureLags() {
        return servers.replicas().stream()
                .map(replica -> truth.currentLag(replica).toNanos() / 1e9)
                .toList();
    }

    @Override
    void stopMeasuringLags() {
        servers.heartbeatWriter().pause();
        truth.close();
    }

    @Override
    public void close() {
        truth.close();
        super.close();
    }
}
