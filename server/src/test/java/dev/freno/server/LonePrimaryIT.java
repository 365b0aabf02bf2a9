package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node whose store is a real primary without replicas. */
@Tag("slow")
class LonePrimaryIT {
    /** A check by {@code GET} requests the store's load, as each check of {@code freno change} does. */
    private static final String CHECK = "/check/app/postgresql/lone";

    private static final Duration WINDOW = Duration.ofSeconds(4);

    /** Regression: each of the two lag metrics was probed 20 times a second, although both are always 0. */
    @Test
    void checksThatRequestTheLoadDoNotRaiseTheRateOfProbes() {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
                LocalNode node = startNode(lab)) {
            node.awaitStatus(CHECK, 200);
            long startNanos = System.nanoTime();
            long probesBefore = countProbes(node);
            eventually("checked for a while", LocalNode.AWAIT_TIMEOUT, () -> {
                var _ = node.get(CHECK);
                return System.nanoTime() - startNanos > WINDOW.toNanos();
            });
            long probes = countProbes(node) - probesBefore;
            double seconds = (System.nanoTime() - startNanos) / 1e9;

            // The rate is high during a server's first second. A slow machine can only lower the result.
            assertThat(probes / seconds).isBetween(1.0, 30.0);
        }
    }

    private static LocalNode startNode(PostgresCluster lab) {
        String stores = "\"PostgreSQL\": {\"User\": \"%s\", \"Password\": \"%s\", \"Clusters\": {%s}}"
                .formatted(
                        lab.probeUser().name(),
                        lab.probeUser().password(),
                        LocalNode.clusterJson(
                                "lone",
                                "\"ThrottleThreshold\": 1",
                                lab.primary().address()));
        return LocalNode.prepareConfigWithKeys("", stores).start();
    }

    private static long countProbes(LocalNode node) {
        return node.get("/debug/vars").body().get("probes.total").asLong();
    }
}
