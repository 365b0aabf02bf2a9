package dev.freno.server.http;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.LabCertificates;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.HttpServerTls.ClientAuthMode;
import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.config.PemFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests forwarding between nodes whose ListenPort uses TLS. */
class TlsForwardingTest {
    private static final GroupSecret SECRET = new GroupSecret(new byte[GroupSecret.LENGTH]);
    private static final String HOST = "127.0.0.1";

    /** An address of the leader's machine that its certificate does not list. */
    private static final String OTHER_NAME = "127.0.0.2";

    private static final int ALLOWED = 200;
    private static final int NO_LEADER = 404;

    @TempDir
    private Path directory;

    private LabCertificates ours;
    private LabCertificates others;

    @BeforeEach
    void makeCertificates() throws IOException {
        ours = LabCertificates.create(Files.createDirectory(directory.resolve("ours")));
        others = LabCertificates.create(Files.createDirectory(directory.resolve("others")));
    }

    private static WebSettings web(Path certificate, LabCertificates files, ClientAuthMode clients) {
        Path authorities = clients == ClientAuthMode.NO_CERTIFICATE ? null : files.authority();
        return new WebSettings(
                "",
                new HttpServerTls(certificate, files.serverKey(), authorities, clients, HttpServerTls.Version.TLS12));
    }

    private static WebSettings web(LabCertificates files) {
        return web(files.serverCertificate(), files, ClientAuthMode.NO_CERTIFICATE);
    }

    /**
     * Sends a follower a check that its leader allows, and asserts the status. If a refusal is expected, the follower's
     * clock runs in real time, because a faster clock would time out before the leader's certificate is verified.
     */
    private static void assertForwardedStatus(
            int expected, WebSettings leader, String leaderHost, WebSettings follower, GroupSecret... secrets) {
        try (TestNode leads = TestNode.withWebSettings(leader, secrets);
                TestNode follows = TestNode.withWebSettings(follower, secrets)) {
            leads.group.serviceId = "leader:1";
            follows.group.becomeFollowerOf("leader:1", new InstanceKey(leaderHost, leads.port));
            CompletableFuture<Integer> status = checkInBackground(follows, follower);
            long[] passed = {System.nanoTime()};
            eventually("answered", () -> {
                if (expected == NO_LEADER) {
                    long now = System.nanoTime();
                    follows.moments.advance(Duration.ofNanos(now - passed[0]));
                    passed[0] = now;
                }
                return status.isDone();
            });
            assertThat(status.join()).isEqualTo(expected);
        }
    }

    private static CompletableFuture<Integer> checkInBackground(TestNode node, WebSettings web) {
        CompletableFuture<Integer> status = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            try {
                status.complete(status(node, web));
            } catch (Exception failure) {
                status.completeExceptionally(failure);
            }
        });
        return status;
    }

    private static int status(TestNode node, WebSettings web) throws Exception {
        HttpServerTls tls = Objects.requireNonNull(web.tls());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {PemFiles.createTrustManager(tls.certificate())}, null);
        try (RawHttpClient client = new RawHttpClient(context.getSocketFactory().createSocket(HOST, node.port))) {
            return client.send("GET /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n")
                    .readResponse(false)
                    .status();
        }
    }

    @Test
    void leaderWithTheSameCertificateIsTrustedUnderAnyName() throws Exception {
        assertForwardedStatus(ALLOWED, web(ours), HOST, web(ours));
        assertForwardedStatus(ALLOWED, web(ours), OTHER_NAME, web(ours));
    }

    @Test
    @Tag("slow")
    void leaderWithAnotherCertificateNeedsATrustedCaAndAMatchingName() throws Exception {
        assertForwardedStatus(NO_LEADER, web(ours), HOST, web(others));

        String chain = Files.readString(others.serverCertificate()) + Files.readString(ours.authority());
        Path file = Files.writeString(directory.resolve("chain.pem"), chain);
        WebSettings withAuthority = web(file, others, ClientAuthMode.NO_CERTIFICATE);
        assertForwardedStatus(ALLOWED, web(ours), HOST, withAuthority);
        assertForwardedStatus(NO_LEADER, web(ours), OTHER_NAME, withAuthority);
    }

    @Test
    void leaderWithTheGroupSecretNeedsNoTrustedCertificate() throws Exception {
        assertForwardedStatus(ALLOWED, web(ours), OTHER_NAME, web(others), SECRET);
    }

    @Test
    void followerPresentsItsCertificateToALeaderThatRequiresOne() throws Exception {
        WebSettings strict = web(ours.serverCertificate(), ours, ClientAuthMode.MUST_SHOW_ONE);
        WebSettings follower = web(ours.serverCertificate(), ours, ClientAuthMode.MAY_SHOW_ONE);
        assertForwardedStatus(ALLOWED, strict, HOST, follower);
        assertForwardedStatus(ALLOWED, strict, HOST, follower, SECRET);
    }
}
