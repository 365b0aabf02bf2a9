package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.lab.LogicalSlotConsumer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Regression: jobs waited for half a minute, because a slot retained WAL that its consumer had already read. */
@Tag("slow")
class RestartPointsIT {
    private static final int VERSION = 18;

    @Test
    void slotOfAConsumerThatKeepsUpRetainsLittleWal() throws IOException {
        try (PostgresCluster lab =
                PostgresCluster.start(TestClusterConfig.ofReplicas(0).withVersion(VERSION))) {
            PostgresServer primary = lab.primary();
            primary.execute("create table t (x text); grant execute on function pg_log_standby_snapshot() to "
                    + lab.probeUser().name());
            LogicalSlotConsumer.createSlot(primary, "orders");
            try (var _ = LogicalSlotConsumer.start(primary, lab.rootUser(), "orders");
                    LocalNode node = LocalNode.prepareConfigWithKeys("", """
                            "PostgreSQL": {"User": "%s", "Password": "%s", "Clusters": {%s}}
                            """.formatted(
                                            lab.probeUser().name(),
                                            lab.probeUser().password(),
                                            LocalNode.clusterJson("all", "", primary.address())))
                            .start()) {
                node.awaitStatus("/check/app/postgresql/all", 200);
                primary.freezeBackgroundWriter();
                write(primary, 100);
                var _ = eventually(
                        "a slot that keeps little",
                        LocalNode.AWAIT_TIMEOUT,
                        () -> {
                            write(primary, 1);
                            return primary.queryLong(
                                    "select pg_current_wal_lsn() - restart_lsn from pg_replication_slots");
                        },
                        kept -> kept < 50_000_000);
            }
        }
    }

    private static void write(PostgresServer primary, int megabytes) {
        primary.execute("insert into t select repeat('x', 1000) from generate_series(1, " + 1000 * megabytes + ")");
    }
}
