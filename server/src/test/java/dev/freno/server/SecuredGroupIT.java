package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.LocalNode.AWAIT_TIMEOUT;
import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.LabCertificates;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.access.Credentials;
import dev.freno.server.config.PemFiles;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a group of three complete nodes with a group secret, TLS, and required logins for everything except checks. */
@Tag("slow")
final class SecuredGroupIT {
    private static final String TOKEN = Credentials.newToken(new Random(1));
    private static final String CHECK = "/check/app/mysql/main";

    /** The timeout for an election, which is slow with three nodes in one process on a busy machine. */
    private static final Duration ELECTED = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    private final MariaDbCluster lab = SharedTestCluster.reset();
    private final List<LocalNode> nodes = new ArrayList<>();
    private HttpClient client;

    @BeforeEach
    void start() throws Exception {
        LabCertificates files = LabCertificates.create(directory);
        SSLContext trust = SSLContext.getInstance("TLS");
        trust.init(null, new TrustManager[] {PemFiles.createTrustManager(files.authority())}, null);
        client = HttpClient.newBuilder().sslContext(trust).build();
        String keys = """
            "GroupSecret": "%s", "Anonymous": "ask",
            "tokens": {"ops": {"sha256": "%s", "level": "operate"}},
            "tls_server_config": {"cert_file": "%s", "key_file": "%s"}\
            """.formatted(
                        "5e".repeat(32), Credentials.hashToken(TOKEN), files.serverCertificate(), files.serverKey());
        List<String> members = InProcessRaftGroup.freeRaftAddresses(3);
        for (String member : members) {
            LocalNode.UnstartedNode alone = LocalNode.prepareConfigWithKeys(
                    lab, keys, clusterJson("main", "", lab.replica(0).address()));
            nodes.add(InProcessRaftGroup.asGroupMember(alone, member, members, false)
                    .start());
        }
    }

    @AfterEach
    void stop() {
        InProcessRaftGroup.closeAll(nodes);
        client.close();
        SharedTestCluster.reset();
    }

    private int status(LocalNode node, String target, String... headers) {
        HttpResponse<String> answer = sendRequest(node, target, headers);
        return answer == null ? 0 : answer.statusCode();
    }

    private String body(LocalNode node, String target) {
        HttpResponse<String> answer = sendRequest(node, target, "Authorization", "Bearer " + TOKEN);
        return answer == null ? "" : answer.body();
    }

    private @Nullable HttpResponse<String> sendRequest(LocalNode node, String target, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + node.port() + target))
                .timeout(AWAIT_TIMEOUT);
        if (headers.length > 0) {
            request.headers(headers);
        }
        try {
            return client.send(request.build(), BodyHandlers.ofString());
        } catch (IOException notYet) {
            return null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private void awaitChecks() {
        for (LocalNode node : nodes) {
            eventually("a check", ELECTED, () -> status(node, CHECK), status -> status == 200);
        }
    }

    /**
     * Waits until every node has the HTTP address of all others. Nodes on one machine have different ports, which they
     * must advertise.
     */
    private void awaitMembers() {
        for (LocalNode asked : nodes) {
            for (LocalNode told : nodes) {
                eventually(
                        "members",
                        ELECTED,
                        () -> body(asked, "/group"),
                        body -> body.contains("\"Http\":\"127.0.0.1:" + told.port() + '"'));
            }
        }
    }

    @Test
    void everyNodeAnswersChecksButAcceptsCommandsOnlyWithALogin() {
        awaitChecks();
        awaitMembers();
        for (LocalNode node : nodes) {
            String app = "app" + nodes.indexOf(node);
            assertThat(status(node, "/throttle-app/" + app)).isEqualTo(401);
            eventually(
                    "a leader takes it",
                    AWAIT_TIMEOUT,
                    () -> status(node, "/throttle-app/" + app, "Authorization", "Bearer " + TOKEN),
                    status -> status == 200);
            nodes.forEach(other -> awaitHeld(other, app));
        }

        LocalNode leader = eventually("one leads", ELECTED, this::leaders, leaders -> leaders.size() == 1)
                .getFirst();
        nodes.remove(leader);
        leader.close();
        awaitChecks();
        nodes.forEach(node -> awaitHeld(node, "app0"));
    }

    private List<LocalNode> leaders() {
        return nodes.stream()
                .filter(node -> status(node, "/leader-check") == 200)
                .toList();
    }

    /** A group may be without a leader for a moment, but a throttled app is never allowed. */
    private void awaitHeld(LocalNode node, String app) {
        String check = "/check/" + app + "/mysql/main";
        int decided =
                eventually(check, AWAIT_TIMEOUT, () -> status(node, check), status -> status == 417 || status == 200);
        assertThat(decided).isEqualTo(417);
    }
}
