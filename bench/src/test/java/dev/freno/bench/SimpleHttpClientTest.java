package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The client must return a result for any bytes that it receives, because an exception would end the thread that
 * records requests.
 */
class SimpleHttpClientTest {
    private static TimedResponse whenAnswered(String answer) throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                SimpleHttpClient client = new SimpleHttpClient(
                        (InetSocketAddress) server.getLocalSocketAddress(), Duration.ofSeconds(60))) {
            FutureTask<Socket> serving = new FutureTask<>(() -> {
                Socket accepted = server.accept();
                accepted.getOutputStream().write(answer.getBytes(StandardCharsets.US_ASCII));
                accepted.shutdownOutput();
                return accepted;
            });
            Thread.startVirtualThread(serving);
            TimedResponse got = client.get("/");
            serving.get().close();
            return got;
        }
    }

    @Test
    void getReturnsTheStatusAndBodyOfTheResponse() throws Exception {
        TimedResponse answer = whenAnswered("HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nno");
        assertThat(answer.status()).isEqualTo(404);
        assertThat(answer.body()).isEqualTo("no");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\r\n\r\n",
                "nonsense\r\n\r\n",
                "HTTP/1.1 abc\r\n\r\n",
                "HTTP/1.1 2000000000000 OK\r\n\r\n",
                "HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\n{"
            })
    void malformedResponseCountsAsSentWithStatusZero(String answer) throws Exception {
        assertThat(whenAnswered(answer)).satisfies(none -> {
            assertThat(none.status()).isZero();
            assertThat(none.wasSent()).isTrue();
        });
    }

    /** A command that was not sent has certainly had no effect. */
    @Test
    void requestToAClosedPortCountsAsNotSent() throws IOException {
        InetSocketAddress closed;
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            closed = (InetSocketAddress) server.getLocalSocketAddress();
        }
        try (SimpleHttpClient client = new SimpleHttpClient(closed, Duration.ofSeconds(60))) {
            assertThat(client.get("/").wasSent()).isFalse();
        }
    }
}
