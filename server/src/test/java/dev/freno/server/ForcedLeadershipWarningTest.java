package dev.freno.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.server.config.NodeGroupSettings;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForcedLeadershipWarningTest {
    private static final Duration OFTEN = Duration.ofMillis(5);

    private static NodeGroupSettings group(boolean forced) {
        return new NodeGroupSettings.Raft("127.0.0.1:10008", List.of("127.0.0.1:10008"), Path.of("unused"), forced);
    }

    private static void close(Vertx vertx) {
        VertxCleanup.close(vertx);
    }

    @Test
    void forcedLeadershipIsLoggedImmediatelyAndRepeatedly() {
        Vertx vertx = Vertx.vertx();
        try (CapturedLog log = new CapturedLog(ForcedLeadershipWarning.class)) {
            ForcedLeadershipWarning.logWarning(group(true), vertx, ForcedLeadershipWarning.INTERVAL);
            assertThat(log.lines()).singleElement().asString().startsWith("WARN leadership is forced");
            ForcedLeadershipWarning.logWarning(group(true), vertx, OFTEN);
            Eventually.eventually("reminders", () -> log.lines().size() > 3);
        } finally {
            close(vertx);
        }
    }

    @Test
    void nothingIsLoggedWithoutForcedLeadership() {
        Vertx vertx = Vertx.vertx();
        try (CapturedLog log = new CapturedLog(ForcedLeadershipWarning.class)) {
            ForcedLeadershipWarning.logWarning(group(false), vertx, OFTEN);
            assertThat(log.lines()).isEmpty();
        } finally {
            close(vertx);
        }
    }
}
