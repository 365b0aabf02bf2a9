package dev.freno.server.features.webhooks;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.FreePorts;
import dev.freno.server.InProcessRaftGroup;
import dev.freno.server.LocalNode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Real nodes send events to a small HTTP server, with the same text that the web page shows. */
@Tag("slow")
class WebhooksIT {
    @Test
    void groupReportsARefusingStoreOnceAndAppliesReloadedWebhookSettings() throws Exception {
        List<String> messages = new CopyOnWriteArrayList<>();
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            messages.add(exchange.getRequestURI() + " "
                    + new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        String host = "127.0.0.1:" + FreePorts.allocate();
        String webhook = "http://127.0.0.1:" + receiver.getAddress().getPort();
        // Only the topic "stores", because on a busy machine the group may briefly have no leader, which would be
        // reported.
        String nodeKeys = "\"Webhooks\": {\"chat\": {\"URL\": \"" + webhook
                + "/one\", \"Topics\": [\"stores\"], \"AfterSeconds\": 1}}";
        String stores = "\"MySQL\": {\"User\": \"u\", \"Password\": \"p\", \"ThrottleThreshold\": 5, \"Clusters\": {"
                + LocalNode.clusterJson("main1", LocalNode.LONG_TIMEOUT_KEYS, host) + "}}";
        try (InProcessRaftGroup group =
                InProcessRaftGroup.start(2, () -> LocalNode.prepareConfigWithKeys(nodeKeys, stores))) {
            eventually("a message", LocalNode.AWAIT_TIMEOUT, () -> !messages.isEmpty());
            String sentence = "mysql/main1 refuses writes: " + host + " has no value: could not connect.";
            assertThat(messages).singleElement().asString().startsWith("/one {\"text\":\"" + sentence);
            eventually(
                    LocalNode.AWAIT_TIMEOUT,
                    () -> assertThat(group.awaitLeader().text("/events?topic=stores"))
                            .contains(sentence));

            // Change the URL and the topics on all nodes, because any of them may be the leader when the event is sent.
            LocalNode leader = group.awaitLeader();
            List<LocalNode> nodes = new ArrayList<>(group.nodesOtherThan(leader));
            nodes.add(leader);
            for (LocalNode node : nodes) {
                String before = Files.readString(node.configFile());
                Files.writeString(
                        node.configFile(),
                        before.replace("/one\", \"Topics\": [\"stores\"]", "/two\", \"Topics\": [\"rules\"]"));
                node.watchConfigFile().reloadNow();
            }
            // After a leader change, a queued store event or a failed command may precede the throttle.
            eventually(LocalNode.AWAIT_TIMEOUT, () -> {
                leader.get("/throttle-app/archiver/ttl/5?reason=index");
                assertThat(messages)
                        .filteredOn(each -> each.startsWith("/two "))
                        .anySatisfy(message -> {
                            JsonNode body = new ObjectMapper().readTree(message.substring("/two ".length()));
                            assertThat(body.path("text").asString().lines())
                                    .anyMatch(line -> line.startsWith("archiver is throttled, until "));
                            assertThat(body.path("events").valueStream())
                                    .anyMatch(event ->
                                            event.path("Reason").asString("").equals("index"));
                        });
            });
        } finally {
            receiver.stop(0);
        }
    }
}
