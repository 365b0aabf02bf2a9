package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class FaultsTest {
    private static final String OK = "HTTP/1.1 200 OK\r\n";
    private static final String BODY = FakeFreno.OK.replace('\'', '"');

    static Stream<FaultyServer> faults() {
        return Stream.of(
                FaultyServer.sendingOnce(""),
                FaultyServer.sendingOnce("garbage\r\n\r\n"),
                FaultyServer.sendingOnce(OK),
                FaultyServer.sendingOnce(OK + "Content-Length: 1000\r\n\r\n" + BODY),
                FaultyServer.sendingOnce(OK + "Content-Length: 0\r\n\r\n"),
                FaultyServer.sendingOnce("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"),
                FaultyServer.sendingOnce("HTTP/1.1 302 Found\r\nLocation: /\r\nContent-Length: 0\r\n\r\n"),
                FaultyServer.sendingOnce("HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\n\r\n" + BODY),
                FaultyServer.sendingEndlessly(OK + "\r\n" + BODY),
                FaultyServer.sendingEndlessly(OK + "a: b\r\n"),
                FaultyServer.hangsAfter(""),
                FaultyServer.hangsAfter(OK + "Content-Length: 1000\r\n\r\n" + BODY));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void checkAgainstAFaultyServerEndsWithoutPermission(FaultyServer server) throws IOException {
        try (server) {
            CompletableFuture<Answer> answer = Freno.at(server.address())
                    .withTimeout(Duration.ofMillis(500))
                    .checkAsync("a", "mysql/m");

            assertThat(answer)
                    .succeedsWithin(Duration.ofMinutes(1))
                    .extracting(Answer::isWritable, Answer::reason)
                    .containsExactly(false, Answer.NO_ANSWER);
        }
    }

    /** Regression: while a node was frozen, each health check leaked a connection. */
    @Test
    void hangingServerIsUnreachableAndItsConnectionIsClosed() throws IOException {
        try (FaultyServer server = FaultyServer.hangsAfter("")) {
            assertThat(Freno.at(server.address())
                            .withTimeout(Duration.ofMillis(500))
                            .isReachable())
                    .isFalse();

            Wait.until("the end of each connection", () -> server.ended.get() == server.requests.get());
        }
    }

    @Test
    void clientBacksOffAndGivesNoPermissionOnInvalidResponses() throws IOException {
        try (FaultyServer server = FaultyServer.sendingOnce("garbage\r\n\r\n")) {
            long began = System.nanoTime();
            CompletableFuture<Void> permission =
                    Freno.at(server.address()).throttler("a", "mysql/m").permission(Duration.ZERO);
            Wait.until("some questions", () -> server.requests.get() >= 4);

            // The client has paused for at least 125 ms, 250 ms and 500 ms between its retries.
            assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(800));
            assertThat(permission).isNotDone();
            permission.cancel(true);
        }
    }

    @Test
    void clientFailsOverWhenAServerHangs() throws IOException {
        // If the healthy server also times out, the client retries both servers.
        try (FaultyServer hanging = FaultyServer.hangsAfter("");
                FakeFreno good = FakeFreno.start()) {
            CompletableFuture<Void> permission = Freno.at(hanging.address(), good.address())
                    .withTimeout(Duration.ofMillis(500))
                    .throttler("a", "mysql/m")
                    .permission(Duration.ZERO);

            assertThat(permission).succeedsWithin(Duration.ofMinutes(1));
        }
    }
}
