package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.LocalNode.JsonResponse;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Validates the response of every reporting route of a running node against the OpenAPI document. */
@Tag("slow")
class OpenApiIT {
    private static final Map<String, String> EXAMPLES = Map.of(
            "app", "archiver", "storeType", "mysql", "storeName", "behind", "threshold", "1", "lastMinutes", "5");

    @Test
    void reportRoutesMatchTheOpenApiDocument() {
        MariaDbCluster lab = SharedTestCluster.reset();
        String host = lab.replica(0).address();
        try (LocalNode node = LocalNode.start(
                lab,
                clusterJson("behind", "\"MetricQuery\": \"select 7.6\"", host),
                clusterJson(
                        "fine", "\"Metrics\": {\"one\": {}, \"two\": {\"MetricQuery\": \"threads-running\"}}", host))) {
            node.awaitCheckStatus("behind", 429);
            node.get("/check/archiver/mysql/behind");
            node.get("/throttle-app/batch?store_name=fine&reason=index");
            node.get("/skip-host/elsewhere");
            Eventually.eventually(
                    "history of the host",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> node.text("/history/stores/mysql/behind?from=-5m"),
                    told -> told.contains("\"Hosts\":[{"));

            OpenApiDocument api = new OpenApiDocument(node.text(OpenApiDocument.PATH));
            int asked = 0;
            for (Map.Entry<String, JsonNode> route : api.routes().entrySet()) {
                boolean isJson =
                        route.getValue().at("/get/responses/200/content").has("application/json");
                if (isJson && !route.getValue().get("x-level").asString().equals("operate")) {
                    String path = route.getKey();
                    for (Map.Entry<String, String> example : EXAMPLES.entrySet()) {
                        path = path.replace(":" + example.getKey(), example.getValue());
                    }
                    JsonResponse reply = node.get(path.startsWith("/what-if/") ? path + "?threshold=1" : path);
                    assertThat(api.findSchemaViolations(
                                    route.getKey(),
                                    "get",
                                    reply.status(),
                                    reply.body().toString()))
                            .as(path + " " + reply.body())
                            .isEmpty();
                    assertThat(reply.status()).as(path).isEqualTo(200);
                    asked++;
                }
            }
            assertThat(asked).isGreaterThan(25);
        }
    }
}
