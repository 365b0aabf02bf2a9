package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.group.CommandResult;
import io.vertx.core.Future;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests shutdown: the node accepts no new requests, finishes those in flight, and stops within a time limit. */
class GracefulStopTest {
    static HttpLimits draining(Duration drain) {
        return new HttpLimits(Duration.ofSeconds(10), Duration.ofSeconds(75), 8192, 16_384, 65_536, 1_000, drain);
    }

    @Test
    void shutdownFinishesARequestInFlight() throws Exception {
        CountDownLatch submitted = new CountDownLatch(1);
        CompletableFuture<CommandResult> result = new CompletableFuture<>();
        try (TestNode node = new TestNode(draining(Duration.ofSeconds(8)), 60);
                RawHttpClient idle = new RawHttpClient(node.port);
                RawHttpClient busy = new RawHttpClient(node.port)) {
            node.group.outcome = () -> {
                submitted.countDown();
                return result;
            };
            idle.send("GET /status HTTP/1.1\r\nHost: freno\r\n\r\n").readResponse(false);
            busy.send("GET /throttle-app/a HTTP/1.1\r\nHost: freno\r\n\r\n");
            assertThat(submitted.await(60, TimeUnit.SECONDS)).isTrue();

            Future<Void> closed = node.api.close();
            assertThat(idle.isClosedByServer()).isTrue();
            result.complete(new CommandResult.Committed());

            assertThat(busy.readResponse(false).status()).isEqualTo(200);
            assertThat(busy.isClosedByServer()).isTrue();
            TestNode.await(closed);
            assertThatThrownBy(() -> new RawHttpClient(node.port)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void shutdownCompletesEvenIfARequestNeverFinishes() throws Exception {
        try (TestNode node = new TestNode(draining(Duration.ofMillis(200)), 60);
                RawHttpClient silent = new RawHttpClient(node.port);
                RawHttpClient stuck = new RawHttpClient(node.port)) {
            CountDownLatch submitted = new CountDownLatch(1);
            node.group.outcome = () -> {
                submitted.countDown();
                return new CompletableFuture<>();
            };
            stuck.send("GET /throttle-app/a HTTP/1.1\r\nHost: freno\r\n\r\n");
            assertThat(submitted.await(60, TimeUnit.SECONDS)).isTrue();

            TestNode.await(node.api.close());

            assertThat(stuck.isClosedByServer()).isTrue();
            assertThat(silent.isClosedByServer()).isTrue();
            TestNode.await(node.api.close());
        }
    }

    @Test
    void startFailsWhenThePortIsInUse() throws Exception {
        try (TestNode node = new TestNode();
                TestNode other = new TestNode()) {
            assertThat(other.port).isNotEqualTo(node.port);
            assertThatThrownBy(() -> TestNode.await(other.api.start(node.port, 1)))
                    .hasRootCauseInstanceOf(IOException.class)
                    .hasMessageContaining("in use");
        }
    }
}
