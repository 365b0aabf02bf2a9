package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.LocalNode.JsonResponse;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules take effect on a whole node. */
@Tag("slow")
class RulesIT {
    private static LocalNode node;

    @BeforeAll
    static void start() {
        MariaDbCluster lab = SharedTestCluster.reset();
        String host = lab.replica(0).address();
        String fine = LocalNode.LONG_TIMEOUT_KEYS + ", \"MetricQuery\": \"select 0.5\", \"ThrottleThreshold\": 1";
        node = LocalNode.start(lab, clusterJson("free", fine, host));
        node.awaitCheckStatus("free", 200);
    }

    @AfterAll
    static void stop() {
        node.close();
        assertThat(node.fatalErrors()).isEmpty();
    }

    private static void ok(String command) {
        JsonResponse reply = node.get(command);
        assertThat(reply.status()).as(command + " " + reply.body()).isEqualTo(200);
    }

    private static int check(String app) {
        return node.get("/check/" + app + "/mysql/free").status();
    }

    @Test
    void throttleAppTakesEffectOnTheVeryNextCheck() {
        for (int i = 0; i < 20; i++) {
            ok("/throttle-app/next");
            assertThat(check("next")).isEqualTo(417);
            ok("/unthrottle-app/next");
            assertThat(check("next")).isEqualTo(200);
        }
    }

    @Test
    void throttleRatioRefusesThatShareOfTheChecks() {
        ok("/throttle-app/some/ratio/0.3");
        int checks = 2_000;
        long refused =
                IntStream.range(0, checks).filter(i -> check("some") == 417).count();
        // Six standard deviations: by chance this fails once in 500 million runs.
        assertThat((double) refused / checks).isCloseTo(0.3, within(6 * Math.sqrt(0.3 * 0.7 / checks)));
        assertThat(check("another")).isEqualTo(200);
    }
}
