package dev.freno.server.trials;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.lab.FaultProxy;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests an address in {@code StaticHostsSettings} that is a TCP proxy, whose open connections keep their server. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class MovingStaticHostIT {
    private static final String REJECTED_LOGINS =
            "select variable_value from information_schema.global_status where variable_name = 'ABORTED_CONNECTS'";

    @TempDir
    private Path directory;

    private SeededNode startNode(String type, String keys, FaultProxy address) {
        return SeededNode.startAlone(directory, """
                {"%s": {"User": "watcher", "Password": "secret", "Clusters": {"app": {%s
                  "StaticHostsSettings": {"Hosts": ["127.0.0.1:%d"]}}}}}
                """.formatted(type, keys, address.port()));
    }

    /** Checks got 200 from the former cluster while the standby of the new one was stalled. */
    @Test
    void addressIsFollowedToAnotherPostgresCluster() {
        try (PostgresCluster former = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
                PostgresCluster next = PostgresCluster.start(TestClusterConfig.ofReplicas(1));
                FaultProxy address = FaultProxy.startForPort(former.primary().port())) {
            String createRole = "create role watcher login password 'secret' in role pg_monitor";
            next.standby(0).pauseReplay();
            former.primary().execute(createRole);
            next.primary().execute(createRole);
            try (SeededNode node = startNode("PostgreSQL", "", address)) {
                node.awaitAllowed();
                address.redirectToPort(next.primary().port());
                node.awaitRefusal("standby.standby0");
                next.standby(0).resumeReplay();
                node.awaitAllowed();
            }
        }
    }

    /** The probe stayed with the former server for good. */
    @Test
    void addressIsFollowedToAnotherMariaDbServerAndARotatedPasswordHoldsNoJobs() {
        try (MariaDbCluster cluster =
                        MariaDbCluster.start(TestClusterConfig.ofReplicas(1).withSetting("max-password-errors", "2"));
                FaultProxy address = FaultProxy.startForPort(cluster.replica(0).port())) {
            cluster.servers()
                    .forEach(server ->
                            server.execute("set sql_log_bin = 0", "create user watcher identified by 'secret'"));
            String keys =
                    "\"MetricQuery\": \"select 7 * (@@port <> %d)\", \"ThrottleThreshold\": 1, \"ProbeDeadlineMillis\": 20000,"
                            .formatted(cluster.primary().port());
            try (SeededNode node = startNode("MySQL", keys, address)) {
                eventually(
                        "the replica's value",
                        () -> node.send("GET", "/check/job/mysql/app").contains("THRESHOLD_EXCEEDED"));
                address.redirectToPort(cluster.primary().port());
                node.awaitAllowed();

                long rejectedBefore = cluster.primary().queryLong(REJECTED_LOGINS);
                cluster.primary().execute("alter user watcher identified by 'second'");
                eventually("a rejected login", () -> cluster.primary().queryLong(REJECTED_LOGINS) > rejectedBefore);
                node.awaitAllowed();
            }
        }
    }
}
