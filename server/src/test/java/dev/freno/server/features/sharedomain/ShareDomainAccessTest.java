package dev.freno.server.features.sharedomain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.StoreKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.LabCertificates;
import dev.freno.server.CapturedLog;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.HealthyNodesAndDomainLeaders;
import dev.freno.server.group.NodeTls;
import dev.freno.server.http.TestNode;
import dev.freno.server.net.HttpFetcher;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader of another domain asks a node that does not answer everybody. */
class ShareDomainAccessTest {
    private static final StoreKey OVER = new StoreKey("mysql", "over");
    private static final GroupSecret SECRET = new GroupSecret(new byte[GroupSecret.LENGTH]);

    private final Vertx vertx = Vertx.vertx();
    private final HttpFetcher fetcher = new HttpFetcher(vertx, NodeTls.trustAllClientOptions(null));
    private TestNode there = TestNode.withSecrets(SECRET);
    private final PeerStoreHealth health = new PeerStoreHealth(OVER::equals);

    @AfterEach
    void close() {
        fetcher.close();
        TestNode.await(vertx.close());
        there.close();
    }

    private PeerHealthPoller poller(GroupSecret... secrets) {
        String peer = there.address().toString();
        there.group.serviceId = peer;
        there.moments.advance(Duration.ofMinutes(1));
        GroupStatus here = new GroupStatus(
                "here:1",
                "Leader",
                "here:1",
                null,
                true,
                true,
                false,
                new HealthyNodesAndDomainLeaders(Map.of("a", peer), List.of()));
        return PeerHealthPoller.start(() -> here, fetcher, List.of(secrets), false, health, there.moments);
    }

    private void awaitReport() {
        Eventually.eventually("a report", () -> {
            there.moments.advance(Duration.ofMillis(50));
            return !health.isHealthy(OVER, there.moments.now().nanos());
        });
    }

    @Test
    void leader_whereEverybodyMayAsk_isHeard() {
        there.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.ASK));
        try (PeerHealthPoller poller = poller()) {
            awaitReport();
            assertThat(poller).isNotNull();
        }
    }

    /** Domains take up TLS one after the other, with certificates of authorities of their own. */
    @Test
    void leader_thatSpeaksTlsWhileThisNodeDoesNot_isHeard(@TempDir Path directory) {
        LabCertificates files = LabCertificates.create(directory);
        HttpServerTls tls = new HttpServerTls(
                files.serverCertificate(),
                files.serverKey(),
                null,
                HttpServerTls.ClientAuthMode.NO_CERTIFICATE,
                HttpServerTls.Version.TLS13);
        there.close();
        there = TestNode.withWebSettings(new WebSettings("", tls));
        try (PeerHealthPoller poller = poller()) {
            awaitReport();
            assertThat(poller).isNotNull();
        }
    }

    @Test
    void leader_whereNobodyMayAsk_isHeardByWhoeverHasItsSecret() {
        there.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.OPEN));
        try (PeerHealthPoller poller = poller(SECRET)) {
            awaitReport();
            assertThat(poller).isNotNull();
        }
    }

    @Test
    void leader_whereNobodyMayAsk_isMissedWithAWordOnWhatToDo() {
        there.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.OPEN));
        try (CapturedLog log = new CapturedLog(PeerHealthPoller.class);
                PeerHealthPoller poller = poller()) {
            Eventually.eventually("a line", () -> log.lines().stream().anyMatch(line -> line.contains("GroupSecret")));
            assertThat(health.isHealthy(OVER, there.moments.now().nanos())).isTrue();
            assertThat(poller).isNotNull();
        }
    }
}
