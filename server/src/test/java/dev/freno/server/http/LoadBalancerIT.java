package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.LabCertificates;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.config.TrustedProxies;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code packaging/haproxy.cfg} in front of nodes that restrict anonymous access. */
@NeedsProgram(Program.HAPROXY)
@Tag("slow")
class LoadBalancerIT {
    private static final GroupSecret SECRET = new GroupSecret(new byte[GroupSecret.LENGTH]);
    private static final String CHECK = "/check/app/mysql/ok";

    @TempDir
    private Path directory;

    private final int port = FreePorts.allocate();

    private ChildProcess proxy(InstanceKey leader, InstanceKey follower, @Nullable Path authority) throws IOException {
        String given = Files.readString(Path.of("..", "packaging", "haproxy.cfg"));
        String text = (authority == null ? given : withTls(given, authority))
                .replace("bind :9777", "bind 127.0.0.1:" + port)
                // Timeouts are not the subject, and on a busy machine a TLS handshake takes longer than they allow.
                .replaceAll("(timeout (connect|check|server)) \\d+ms", "$1 30s")
                .replace("inter 500ms", "inter 2s")
                .replace("freno1.example.com:9777", follower.toString())
                .replace("freno2.example.com:9777", leader.toString())
                .replace("freno3.example.com:9777", "127.0.0.1:" + FreePorts.allocate());
        Path config = Files.writeString(directory.resolve("haproxy.cfg"), text);
        String haproxy = Program.HAPROXY.path();
        return ChildProcess.start(List.of(haproxy, "-db", "-f", config.toString()), directory.resolve("haproxy.log"));
    }

    /** Enables TLS in the HAProxy configuration, as the comment in that file describes. */
    private static String withTls(String text, Path authority) {
        String line = text.lines()
                .filter(comment -> comment.startsWith("#   ssl "))
                .findFirst()
                .orElseThrow();
        String ssl = line.substring(3).replace("/etc/ssl/certs/ca-certificates.crt", authority.toString());
        return text.replaceAll("(?m)^(\\s*default-server .*)$", "$1" + ssl);
    }

    private int status(String target) {
        try {
            return RawHttpClient.sendSingleRequest(port, "GET", target).status();
        } catch (IOException notYet) {
            return 0;
        }
    }

    private void await(String target, int status) {
        Eventually.eventually(target, Eventually.DEFAULT_TIMEOUT, () -> status(target), seen -> seen == status);
    }

    private void serves(WebSettings web, @Nullable Path authority) throws IOException {
        try (TestNode leader = TestNode.withWebSettings(web, SECRET);
                TestNode follower = TestNode.withWebSettings(web, SECRET)) {
            serves(leader, follower, authority);
        }
    }

    private void serves(TestNode leader, TestNode follower, @Nullable Path authority) throws IOException {
        follower.group.becomeFollowerOf(leader.group.serviceId, leader.address());
        follower.group.serviceId = "follower:1";
        leader.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.ASK));
        follower.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.ASK));
        try (ChildProcess proxy = proxy(leader.address(), follower.address(), authority)) {
            await(CHECK, 200);
            await("/leader-check", 200);
            await("/throttle-app/a", 401);
            assertThat(proxy).isNotNull();
        }
    }

    @Test
    void haproxyRoutesToTheLeaderWhenAnonymousClientsMayOnlyCheck() throws IOException {
        serves(WebSettings.DEFAULT, null);
    }

    @Test
    void haproxyConnectsToNodesOverTls() throws IOException {
        LabCertificates files = LabCertificates.create(directory);
        HttpServerTls tls = new HttpServerTls(
                files.serverCertificate(),
                files.serverKey(),
                null,
                HttpServerTls.ClientAuthMode.NO_CERTIFICATE,
                HttpServerTls.Version.TLS12);
        serves(new WebSettings("", tls), files.authority());
    }

    /**
     * Regression: freno trusted the address that a client put in X-Forwarded-For, so each forged address got its own
     * password attempts.
     */
    @Test
    void haproxyAppendsTheRealAddressToAForgedForwardedForHeader() throws IOException {
        try (ScriptedLeader node = new ScriptedLeader(line -> ScriptedLeader.rawResponse(200, "", ""));
                ChildProcess proxy = proxy(node.address(), node.address(), null)) {
            await(CHECK, 200);
            // Retry, because HAProxy briefly sends no requests to a node whose health check has timed out.
            Eventually.eventually(Eventually.DEFAULT_TIMEOUT, () -> {
                node.requests.clear();
                RawHttpClient.sendSingleRequest(port, "GET", "/rules", "X-Forwarded-For: 10.9.9.9");
                assertThat(node.requests)
                        .filteredOn(head -> head.getFirst().startsWith("GET /rules"))
                        .singleElement()
                        .satisfies(head -> assertThat(
                                        TrustedProxies.NONE.findClientAddress("127.0.0.1", true, forwardedFor(head)))
                                .isEqualTo("127.0.0.1"));
            });
            assertThat(proxy).isNotNull();
        }
    }

    private static List<String> forwardedFor(List<String> head) {
        String name = "x-forwarded-for:";
        return head.stream()
                .filter(line -> line.toLowerCase(Locale.ROOT).startsWith(name))
                .map(line -> line.substring(name.length()))
                .toList();
    }
}
