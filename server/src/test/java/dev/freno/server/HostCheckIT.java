package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.CheckPoller.RecordedResponse;
import dev.freno.server.LocalNode.JsonResponse;
import dev.freno.server.LocalNode.UnstartedNode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests HTTP checks of hosts with a complete node. The only working database is a replica on 127.0.0.1. The other
 * addresses have no database, so the store refuses writes whenever one of them counts.
 */
@Tag("slow")
class HostCheckIT {
    private static final String OUT = "127.0.0.11";
    private static final int CHECKED = FreePorts.allocate();
    private static final int SILENT = FreePorts.allocate();
    private static final int BROKEN = FreePorts.allocate();
    private static final int NONE = FreePorts.allocate();
    private static final int ALL_OUT = FreePorts.allocate();
    private static final int NO_DATABASE = FreePorts.allocate();
    private static final String DEAD = OUT + ":" + NO_DATABASE;

    private static final List<FakeHealthEndpoint> HOSTS = new ArrayList<>();
    private static FakeHealthEndpoint out;
    private static FakeHealthEndpoint ignored;
    private static LocalNode node;
    private static CheckPoller watch;
    private static CheckPoller silentWatch;

    private static String check(int port) {
        return LocalNode.LONG_TIMEOUT_KEYS
                + ", \"HttpCheckPort\": %d, \"HttpCheckPath\": \"/health?role=replica\"".formatted(port);
    }

    private static FakeHealthEndpoint serve(int status, String address, int port) {
        FakeHealthEndpoint host = FakeHealthEndpoint.startWithStatus(status, address, port);
        HOSTS.add(host);
        return host;
    }

    @BeforeAll
    static void start() {
        MariaDbCluster lab = SharedTestCluster.reset();
        String living = lab.replica(0).address();
        serve(200, "127.0.0.1", CHECKED);
        out = serve(404, OUT, CHECKED);
        ignored = serve(200, "127.0.0.12", CHECKED);
        serve(FakeHealthEndpoint.SILENCE, "127.0.0.1", SILENT);
        serve(500, "127.0.0.1", BROKEN);
        serve(404, "127.0.0.1", ALL_OUT);
        serve(404, "::1", CHECKED);
        UnstartedNode prepared = LocalNode.prepareConfig(
                lab,
                clusterJson(
                        "checked",
                        check(CHECKED) + ", \"IgnoreHosts\": [\"127.0.0.12\"]",
                        living,
                        DEAD,
                        "127.0.0.12:" + NO_DATABASE),
                clusterJson("silent", check(SILENT), living),
                clusterJson("broken", check(BROKEN), living),
                clusterJson("no-server", check(NONE), living),
                clusterJson("all-out", check(ALL_OUT), living),
                clusterJson("ipv6", check(CHECKED), living, "[::1]:" + NO_DATABASE),
                clusterJson("unchecked", check(-1), living));
        watch = CheckPoller.start(prepared.port(), "/check/watch/mysql/checked");
        silentWatch = CheckPoller.start(prepared.port(), "/check/watch/mysql/silent");
        node = prepared.start();
        for (String store : List.of("checked", "silent", "broken", "no-server")) {
            node.awaitCheckStatus(store, 200);
        }
    }

    @AfterAll
    static void stop() {
        watch.close();
        silentWatch.close();
        node.close();
        HOSTS.forEach(FakeHealthEndpoint::close);
        assertThat(node.fatalErrors()).isEmpty();
    }

    /** In the original freno, a host whose HTTP check returned 404 still counted for the first five seconds (D47). */
    @Test
    void hostIsExcludedWhileItsHttpCheckReturns404() {
        awaitReasonOfHost("checked", DEAD, "HTTP_CHECK_404");
        assertThat(out.requestedPaths()).isNotEmpty().containsOnly("/health?role=replica");

        out.setStatus(503);
        watch.awaitMatchingResponse(
                "a refusal", System.nanoTime(), seen -> seen.body().contains("PROBE_FAILED"));
        assertThat(node.get("/skip-host/" + OUT).status()).isEqualTo(200);
        assertThat(node.sendCheck("checked").status()).isEqualTo(200);
        assertThat(reasonOfHost("checked", DEAD)).isEqualTo("SKIPPED");
        assertThat(node.get("/recover-host/" + OUT).status()).isEqualTo(200);
        assertThat(node.sendCheck("checked").reason()).isEqualTo("PROBE_FAILED");

        out.setStatus(404);
        watch.awaitStatus(200, System.nanoTime());
        awaitReasonOfHost("checked", DEAD, "HTTP_CHECK_404");
    }

    private static void awaitReasonOfHost(String store, String host, String why) {
        Eventually.eventually("why " + host, LocalNode.AWAIT_TIMEOUT, () -> reasonOfHost(store, host), why::equals);
    }

    private static String reasonOfHost(String store, String host) {
        return node.get("/stores/mysql/" + store)
                .body()
                .get("Metrics")
                .get("default")
                .get("Hosts")
                .get(host)
                .path("Why")
                .asString("");
    }

    /**
     * The host is excluded during the one-second timeout of its first HTTP check, and the store has no value until
     * then.
     */
    @Test
    void hostWithAHangingHttpCheckCountsAfterTheTimeout() {
        RecordedResponse first = silentWatch.awaitStatus(200, 0);
        assertThat(silentWatch.responses())
                .filteredOn(seen -> seen.sentNanos() - first.sentNanos() < 0)
                .allMatch(seen -> seen.status() == 404 || seen.status() == 0);
        assertThat(silentWatch.responses())
                .filteredOn(seen -> seen.sentNanos() - first.sentNanos() >= 0)
                .allMatch(seen -> seen.status() == 200);
    }

    @Test
    void hostCountsWhenItsHttpCheckIsRefusedOrBroken() {
        node.awaitCheckStatus("broken", 200);
        node.awaitCheckStatus("no-server", 200);
        node.awaitCheckStatus("unchecked", 200);
    }

    @Test
    void checkReturns500WhenEveryHostsHttpCheckReturns404() {
        JsonResponse reply = node.awaitCheckReason("all-out", "NO_HOSTS");
        assertThat(reply.status()).isEqualTo(500);
    }

    @Test
    void ignoredHostsReceiveNoHttpCheck() {
        assertThat(reasonOfHost("checked", "127.0.0.12:" + NO_DATABASE)).isEqualTo("IGNORED");
        assertThat(ignored.requestedPaths()).isEmpty();
    }

    /** In the original freno, the HTTP check of an IPv6 host had an invalid URL, so the host always counted (D42). */
    @Test
    void ipv6HostIsExcludedWhileItsHttpCheckReturns404() {
        node.awaitCheckStatus("ipv6", 200);
        awaitReasonOfHost("ipv6", "[::1]:" + NO_DATABASE, "HTTP_CHECK_404");
    }

    @Test
    void httpCheckResultsAreCountedInTheMetrics() {
        for (String result : List.of("200", "404", "500", "error", "skip")) {
            Eventually.eventually(result, LocalNode.AWAIT_TIMEOUT, () -> counted(result) > 0);
        }
        assertThat(node.text("/metrics")).contains("freno_host_checks_total{result=\"404\"}");
    }

    /** Returns the counter of an HTTP check result, which is absent until the result has occurred once. */
    private static long counted(String result) {
        return node.get("/debug/vars").body().path("httpcheck." + result).asLong(0);
    }
}
