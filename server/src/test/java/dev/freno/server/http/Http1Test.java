package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.http.RawHttpClient.Response;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the requirements of RFC 9112 for HTTP/1.1 requests. A rejected request must have no effect. */
class Http1Test {
    private static TestNode node;

    @BeforeAll
    static void start() {
        node = new TestNode();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void nothingIsThrottled() throws Exception {
        assertThat(node.get("/throttled-apps").body()).isEqualTo("{}\n");
    }

    private static RawHttpClient connect() throws IOException {
        return new RawHttpClient(node.port);
    }

    @Test
    void http11RequestWithoutExactlyOneHostHeaderReturns400() throws Exception {
        for (String hosts : List.of("", "Host: a\r\nHost: b\r\n", "Host: a\r\nhost: a\r\n")) {
            try (RawHttpClient client = connect()) {
                client.send("GET /throttle-app/hostless HTTP/1.1\r\n" + hosts + "\r\n");
                Response response = client.readResponse(false);
                assertThat(response.status()).describedAs(hosts).isEqualTo(400);
                assertThat(response.body())
                        .isEqualTo(
                                "{\"StatusCode\":400,\"Message\":\"a request of HTTP/1.1 needs one Host header\"}\n");
            }
        }
    }

    @Test
    void anyHostHeaderValueIsAcceptedByDefault() throws Exception {
        for (String host : List.of("", "elsewhere.example:1", "a b", "[::1", "h:99999", "<script>")) {
            try (RawHttpClient client = connect()) {
                client.send("GET /status HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
                assertThat(client.readResponse(false).status())
                        .describedAs(host)
                        .isEqualTo(200);
            }
        }
    }

    @Test
    void lineEndingWithoutACarriageReturnReturns400() throws Exception {
        for (String request : List.of(
                "GET /throttle-app/bare HTTP/1.1\nHost: freno\n\n",
                "GET /throttle-app/bare HTTP/1.1\nHost: freno\r\n\r\n",
                "GET /throttle-app/bare HTTP/1.1\r\nHost: freno\n\r\n")) {
            try (RawHttpClient client = connect()) {
                assertThat(client.send(request).readResponse(false).status())
                        .describedAs(request)
                        .isEqualTo(400);
                assertThat(client.isClosedByServer()).isTrue();
            }
        }
    }

    @Test
    void unknownHttpVersionReturns501() throws Exception {
        for (String version : List.of("HTTP/1.2", "HTTP/3.0", "HTTP/9.9")) {
            try (RawHttpClient client = connect()) {
                client.send("GET /throttle-app/future " + version + "\r\nHost: freno\r\n\r\n");
                assertThat(client.readResponse(false).status())
                        .describedAs(version)
                        .isEqualTo(501);
            }
        }
    }

    /** Regression: a client that waited for {@code 100 Continue} before sending its body waited indefinitely. */
    @Test
    void expect100ContinueIsAnsweredAndTheBodyIsRead() throws Exception {
        String body = "{\"ttlMinutes\":0}";
        String head = "POST /throttle-app/large HTTP/1.1\r\nHost: freno\r\nContent-Type: application/json\r\n"
                + "Content-Length: " + body.length() + "\r\nExpect: 100-continue\r\n\r\n";
        for (String before : List.of("", "GET /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n")) {
            try (RawHttpClient client = connect()) {
                if (!before.isEmpty()) {
                    assertThat(client.send(before).readResponse(false).status()).isEqualTo(200);
                }
                assertThat(client.send(head).readResponse(false).status()).isEqualTo(100);
                assertThat(client.send(body).readResponse(false).body()).contains("large is throttled");
                assertThat(client.send("DELETE /throttle-app/large HTTP/1.1\r\nHost: freno\r\n\r\n")
                                .readResponse(false)
                                .status())
                        .isEqualTo(200);
            }
        }
    }

    /** Regression: a node listened on all interfaces, regardless of its configuration. */
    @Test
    void nodeListensOnlyOnTheConfiguredHost() throws Exception {
        try (TestNode node = TestNode.withWebSettings(new WebSettings("127.0.0.2", null));
                RawHttpClient client = new RawHttpClient(InetAddress.ofLiteral("127.0.0.2"), node.port)) {
            client.send("GET /lb-check HTTP/1.1\r\nHost: freno\r\n\r\n");
            assertThat(client.readResponse(false).status()).isEqualTo(200);
            // Another test may listen on the same ephemeral port at 127.0.0.1, but on no other address.
            assertThatThrownBy(() -> new RawHttpClient(InetAddress.ofLiteral("127.0.0.3"), node.port))
                    .isInstanceOf(ConnectException.class);
        }
    }
}
