package dev.freno.demo;

import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import dev.freno.client.change.plan.Task;
import dev.freno.lab.LabCluster;
import dev.freno.lab.LabConfig;
import dev.freno.lab.TrueLag;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** The demo on MariaDB: a bulk job executes many small INSERTs while one replica is slow. */
final class MariaDbScenario extends DemoScenario {
    private final LabCluster servers;
    private final TrueLag truth;

    private MariaDbScenario(LabCluster servers) {
        super(servers, "MySQL", "replica", 130_000, 100, 0.008);
        this.servers = servers;
        servers.redirectReplica(SLOW, link.port());
        servers.primary().execute("create database demo");
        truth = new TrueLag(servers, Duration.ofMillis(50));
    }

    static MariaDbScenario open(Terminal terminal) {
        terminal.say("A job writes 130,000 rows into a database, while one of its replicas is slow.");
        terminal.say("Starting a MariaDB primary with two replicas, and freno, on this machine …");
        return new MariaDbScenario(LabCluster.start(LabConfig.of(2)));
    }

    @Override
    List<String> describeThresholds() {
        return List.of(
                "freno knows the addresses of both replicas, and an account. It lets jobs write",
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
    String chunkStatement(int done) {
        return "insert into demo.archive (payload) select repeat('x', 400) from demo.seq_1_to_" + chunk;
    }

    @Override
    DatabaseUrl database() {
        return database("demo");
    }

    @Override
    Task.Delete purgeTask() {
        return new Task.Delete("archive", "id % 2 = 0", null);
    }

    @Override
    String insertRowStatement() {
        return "insert into demo.archive (payload) values ('a row now and then')";
    }

    @Override
    List<Double> measureLags() {
        return servers.replicas().stream()
                .map(replica -> truth.now(replica).toNanos() / 1e9)
                .toList();
    }

    @Override
    public void close() {
        truth.close();
        super.close();
    }
}
