package dev.freno.server.http;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.lab.LabCertificates;
import dev.freno.server.CapturedLog;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTPS, including a certificate that is replaced while the node runs. */
class TlsTest {
    private static final String CHECK = "GET /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n";
    private static final String HEAD = "HEAD /check/app/mysql/over HTTP/1.1\r\nHost: freno\r\n\r\n";
    private static final String STATUS = "GET /status HTTP/1.1\r\nHost: freno\r\n\r\n";

    @TempDir
    private Path directory;

    private LabCertificates files;

    @BeforeEach
    void makeCertificates() {
        files = LabCertificates.create(directory);
    }

    private TestNode start(HttpServerTls.ClientAuthMode clients) {
        Path authorities = clients == HttpServerTls.ClientAuthMode.NO_CERTIFICATE ? null : files.authority();
        return TestNode.withWebSettings(new WebSettings(
                "127.0.0.1",
                new HttpServerTls(
                        files.serverCertificate(),
                        files.serverKey(),
                        authorities,
                        clients,
                        HttpServerTls.Version.TLS12)));
    }

    private SSLContext context(boolean withCertificate) throws PemException, GeneralSecurityException {
        KeyManager[] keys = withCertificate
                ? new KeyManager[] {PemFiles.createKeyManager(files.serverCertificate(), files.serverKey())}
                : null;
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys, new TrustManager[] {PemFiles.createTrustManager(files.authority())}, null);
        return context;
    }

    private RawHttpClient connect(TestNode node, SSLContext context) throws IOException {
        return new RawHttpClient(context.getSocketFactory().createSocket("127.0.0.1", node.port));
    }

    @Test
    void pipelinedResponsesOverTlsMatchThoseWithoutTls() throws Exception {
        try (TestNode node = start(HttpServerTls.ClientAuthMode.NO_CERTIFICATE);
                TestNode plain = new TestNode();
                RawHttpClient secure = connect(node, context(false));
                RawHttpClient clear = new RawHttpClient(plain.port)) {
            for (int i = 0; i < 3; i++) {
                for (RawHttpClient client : new RawHttpClient[] {secure, clear}) {
                    client.send((CHECK + HEAD).repeat(50) + STATUS.repeat(i));
                }
                for (int j = 0; j < 50; j++) {
                    assertThat(secure.readResponse(false)).isEqualTo(clear.readResponse(false));
                    assertThat(secure.readResponse(true)).isEqualTo(clear.readResponse(true));
                }
                for (int j = 0; j < i; j++) {
                    assertThat(secure.readResponse(false)).isEqualTo(clear.readResponse(false));
                }
            }
        }
    }

    @Test
    void http2IsNegotiatedOverTls() throws Exception {
        try (TestNode node = start(HttpServerTls.ClientAuthMode.NO_CERTIFICATE);
                HttpClient client =
                        HttpClient.newBuilder().sslContext(context(false)).build()) {
            HttpResponse<String> response = client.send(
                    HttpRequest.newBuilder(URI.create("https://localhost:" + node.port + "/check/app/mysql/ok"))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(response.statusCode()).isEqualTo(200);
        }
    }

    @Test
    void plaintextClientIsDisconnected() throws Exception {
        try (TestNode node = start(HttpServerTls.ClientAuthMode.NO_CERTIFICATE);
                RawHttpClient client = new RawHttpClient(node.port)) {
            client.send(CHECK);
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @Test
    void clientWithoutARequiredCertificateIsRefused() throws Exception {
        try (TestNode node = start(HttpServerTls.ClientAuthMode.MUST_SHOW_ONE)) {
            assertThatThrownBy(() -> {
                        try (RawHttpClient client = connect(node, context(false))) {
                            client.send(CHECK).readResponse(false);
                        }
                    })
                    .isInstanceOf(IOException.class);
            try (RawHttpClient client = connect(node, context(true))) {
                assertThat(client.send(CHECK).readResponse(false).status()).isEqualTo(200);
            }
        }
    }

    @Test
    void clientWithAConfiguredCertificateNeedsNoOtherLogin() throws Exception {
        try (TestNode node = start(HttpServerTls.ClientAuthMode.MAY_SHOW_ONE);
                RawHttpClient stranger = connect(node, context(false));
                RawHttpClient known = connect(node, context(true))) {
            node.access.applySettings(new AccessSettings(
                    AccessLevel.OPEN, Map.of(), Map.of(), Map.of("localhost", AccessLevel.OPERATE), null));
            String command = "GET /throttle-app/x HTTP/1.1\r\nHost: freno\r\n\r\n";
            assertThat(stranger.send(CHECK).readResponse(false).status()).isEqualTo(401);
            assertThat(stranger.send(command).readResponse(false).status()).isEqualTo(401);
            assertThat(known.send(CHECK).readResponse(false).status()).isEqualTo(200);
            assertThat(known.send(command).readResponse(false).status()).isEqualTo(200);
            assertThat(node.publishedEventTexts()).last().asString().contains("by localhost");
        }
    }

    @Test
    void clientCertificateAuthenticatesEveryRequestOfItsConnection() throws Exception {
        try (TestNode node = start(HttpServerTls.ClientAuthMode.MAY_SHOW_ONE);
                RawHttpClient known = connect(node, context(true));
                RawHttpClient unknown = connect(node, context(false))) {
            node.access.applySettings(new AccessSettings(
                    AccessLevel.OPEN, Map.of(), Map.of(), Map.of("localhost", AccessLevel.OPERATE), null));
            String command = "GET /throttle-app/archiver HTTP/1.1\r\nHost: freno\r\n\r\n";
            for (String request : List.of(CHECK, CHECK, command)) {
                assertThat(known.send(request).readResponse(false).status()).isEqualTo(200);
                assertThat(unknown.send(request).readResponse(false).status()).isEqualTo(401);
            }
        }
    }

    @Test
    @Tag("slow")
    void renewedCertificateIsServedToNewClientsWhileOpenConnectionsContinue() throws Exception {
        try (TestNode node = start(HttpServerTls.ClientAuthMode.NO_CERTIFICATE);
                CapturedLog log = new CapturedLog(ServerTls.class);
                RawHttpClient old = connect(node, context(false))) {
            Certificate first = shown(node);
            old.send(STATUS).readResponse(false);

            Files.writeString(files.serverCertificate(), "half a certificate");
            eventually("it says so", () -> log.lines().stream().anyMatch(line -> line.contains("cannot be used")));
            assertThat(shown(node)).isEqualTo(first);

            LabCertificates.create(directory);
            eventually("the new one is shown", () -> !shown(node).equals(first));
            assertThat(old.send(STATUS).readResponse(false).status()).isEqualTo(200);
        }
    }

    /** Returns the certificate that the node presents to a new client. */
    private Certificate shown(TestNode node) throws Exception {
        try (SSLSocket socket = (SSLSocket) context(false).getSocketFactory().createSocket("127.0.0.1", node.port)) {
            socket.startHandshake();
            return socket.getSession().getPeerCertificates()[0];
        }
    }
}
