package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node whose configuration changes while it serves. */
@Tag("slow")
class ReloadIT {
    private static final int CLIENTS = 4;

    private LocalNode node;
    private ConfigReloader reload;
    private String dead;

    @BeforeEach
    void start() {
        MariaDbCluster lab = SharedTestCluster.reset();
        String host = lab.replica(0).address();
        dead = "127.0.0.1:" + FreePorts.allocate();
        node = LocalNode.start(
                lab,
                // The metric's value shows which connection has read it.
                clusterJson(
                        "kept",
                        LocalNode.LONG_TIMEOUT_KEYS
                                + ", \"MetricQuery\": \"select connection_id()\", \"ThrottleThreshold\": 1e9",
                        host),
                clusterJson(
                        "changing",
                        LocalNode.LONG_TIMEOUT_KEYS + ", \"MetricQuery\": \"select 7\", \"ThrottleThreshold\": 10",
                        host),
                clusterJson("leaving", LocalNode.LONG_TIMEOUT_KEYS + ", \"MetricQuery\": \"select 1\"", host));
        node.awaitCheckStatus("kept", 200);
        node.awaitCheckStatus("changing", 200);
        node.awaitCheckStatus("leaving", 200);
        reload = node.watchConfigFile();
    }

    @AfterEach
    void stop() {
        node.close();
        assertThat(node.fatalErrors()).isEmpty();
    }

    /** Replaces text in the configuration file, and waits until the node has read the file. */
    private void change(String from, String to, String result) {
        try {
            String text = Files.readString(node.configFile());
            assertThat(text).contains(from);
            Files.writeString(node.configFile(), text.replace(from, to));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        long before = reloads(result);
        reload.reloadNow();
        Eventually.eventually("the file has been read", () -> reloads(result) > before);
    }

    private long reloads(String result) {
        return node.get("/debug/vars").body().get("config.reloads." + result).asLong();
    }

    @Test
    void unchangedStoreKeepsItsConnectionAcrossAReload() {
        double connection = node.sendCheck("kept").numberField("Value");
        change("\"ThrottleThreshold\": 10,", "\"ThrottleThreshold\": 6,", "applied");
        node.awaitCheckStatus("changing", 429);
        assertThat(node.sendCheck("kept").numberField("Value")).isEqualTo(connection);
        change("\"ThrottleThreshold\": 6,", "\"ThrottleThreshold\": 10,", "applied");
        node.awaitCheckStatus("changing", 200);
        assertThat(node.sendCheck("kept").numberField("Value")).isEqualTo(connection);
    }

    @Test
    void reloadRemovesOneStoreAndAddsAnother() {
        node.get("/throttle-app/held");
        Eventually.eventually(LocalNode.AWAIT_TIMEOUT, () -> {
            node.get("/check/held/mysql/leaving");
            assertThat(node.text("/metrics")).contains("freno_app_wait_seconds_total{app=\"held\"");
        });
        change("\"leaving\"", "\"coming\"", "applied");
        assertThat(node.sendCheck("leaving").status()).isEqualTo(404);
        node.awaitCheckStatus("coming", 200);
        assertThat(node.text("/metrics"))
                .contains("freno_store_value{metric=\"default\",store=\"mysql/coming\"} 1.0")
                .doesNotContain("store=\"mysql/leaving\"");
    }

    @Test
    void reloadThatLimitsAnonymousAccessToChecksRefusesCommands() throws IOException {
        assertThat(node.get("/throttle-app/x").status()).isEqualTo(200);
        String text = Files.readString(node.configFile());
        Files.writeString(
                node.configFile(), text.replace("\"RaftDataDir\"", "\"Anonymous\": \"ask\", \"RaftDataDir\""));
        reload.reloadNow();
        node.awaitStatus("/throttled-apps", 401);
        assertThat(node.get("/unthrottle-app/x").status()).isEqualTo(401);
        node.awaitCheckStatus("kept", 200);
    }

    @Test
    void reloadOfAnInvalidFileChangesNothing() {
        change("\"ThrottleThreshold\": 10,", "\"ThrottleThreshold\": \"ten\",", "refused");
        node.awaitCheckStatus("changing", 200);
        node.awaitCheckStatus("leaving", 200);
    }

    /** The new host list is applied even though one of its hosts cannot be probed. */
    @Test
    void reloadThatAddsAnUnreachableHostRefusesTheStoresChecks() {
        change(
                "\"changing\": {" + LocalNode.LONG_TIMEOUT_KEYS,
                "\"changing\": {\"ProbeDeadlineMillis\": 500",
                "applied");
        node.awaitCheckStatus("changing", 200);
        change(
                "\"ThrottleThreshold\": 10, \"StaticHostsSettings\": {\"Hosts\": [",
                "\"ThrottleThreshold\": 10, \"StaticHostsSettings\": {\"Hosts\": [\"" + dead + "\", ",
                "applied");
        node.awaitCheckStatus("changing", 500);
        node.awaitCheckStatus("kept", 200);
    }

    @Test
    void repeatedReloadsGiveConcurrentClientsNoWrongAnswer() {
        Queue<String> wrong = new ConcurrentLinkedQueue<>();
        AtomicLong asked = new AtomicLong();
        AtomicBoolean over = new AtomicBoolean();
        List<Thread> clients = IntStream.range(0, CLIENTS)
                .mapToObj(i -> Thread.ofPlatform().start(() -> {
                    while (!over.get()) {
                        int kept = node.sendCheck("kept").status();
                        int changing = node.sendCheck("changing").status();
                        if (kept != 200 || changing != 200) {
                            wrong.add(kept + " " + changing);
                        }
                        asked.addAndGet(2);
                    }
                }))
                .toList();
        for (int threshold = 10; threshold < 15; threshold++) {
            long before = asked.get();
            change(
                    "\"ThrottleThreshold\": " + threshold + ",",
                    "\"ThrottleThreshold\": " + (threshold + 1) + ",",
                    "applied");
            double latest = threshold + 1;
            Eventually.eventually(
                    "the new one serves", () -> node.sendCheck("changing").numberField("Threshold") == latest);
            Eventually.eventually("checks went on", () -> asked.get() > before + 100);
        }
        over.set(true);
        clients.forEach(client -> {
            try {
                client.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        assertThat(wrong).isEmpty();
    }
}
