package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.HostStatus;
import dev.freno.server.OpenApiDocument;
import dev.freno.server.http.RawHttpClient.Response;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests that {@code docs/openapi.yaml} matches the node. */
@Tag("all-features")
class OpenApiTest {
    private static final Path SOURCES = Path.of("src", "main", "java", "dev", "freno", "server");
    private static final Pattern ASKED =
            Pattern.compile("(?:queryParameter|longQueryParameter)\\((?:target, end, )?\"([a-z]\\w*)\"\\)");
    private static final Pattern IN_PATH = Pattern.compile(":(\\w+)");
    private static final Map<String, String> EXAMPLES = Map.of(
            "storeType",
            "mysql",
            "storeName",
            "ok",
            "threshold",
            "1",
            "ratio",
            "0.5",
            "ttlMinutes",
            "5",
            "lastMinutes",
            "5");

    private static TestNode node;
    private static OpenApiDocument api;

    @BeforeAll
    static void start() throws Exception {
        node = new TestNode();
        api = new OpenApiDocument(node.get(OpenApiDocument.PATH).body());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String example(String route) {
        return IN_PATH.matcher(route).replaceAll(name -> EXAMPLES.getOrDefault(name.group(1), "x"));
    }

    @Test
    void documentedRoutesAndAccessLevelsMatchTheNode() throws Exception {
        Map<String, String> described = new TreeMap<>();
        api.routes()
                .forEach((route, item) ->
                        described.put(route, item.get("x-level").asString()));
        Map<String, String> levels = JsonMapper.shared()
                .readValue(node.get("/help?levels=true").body(), new TypeReference<TreeMap<String, String>>() {});

        assertThat(described).isEqualTo(levels).containsEntry("/check/:app/:storeType/:storeName", "ask");
        // The node requires only the level "ask" for any path that begins with /check, without a lookup of the route.
        assertThat(levels.entrySet())
                .filteredOn(route -> route.getKey().startsWith("/check"))
                .allMatch(route -> route.getValue().equals("ask"));
    }

    @Test
    void documentedMethodsMatchTheAllowHeader() throws Exception {
        for (Map.Entry<String, JsonNode> route : api.routes().entrySet()) {
            List<String> methods = new ArrayList<>(route.getValue().has("get") ? List.of("GET", "HEAD") : List.of());
            Stream.of("post", "delete")
                    .filter(route.getValue()::has)
                    .forEach(method -> methods.add(method.toUpperCase(Locale.ROOT)));
            methods.add("OPTIONS");
            assertThat(node.request("OPTIONS", example(route.getKey())).header("allow"))
                    .as(route.getKey())
                    .isEqualTo(String.join(", ", methods));
        }
    }

    @Test
    void documentedPathParametersMatchTheRoutes() {
        api.routes()
                .forEach((route, item) -> assertThat(api.parameters(item).stream()
                                .filter(parameter ->
                                        parameter.get("in").asString().equals("path"))
                                .map(parameter -> parameter.get("name").asString()))
                        .as(route)
                        .containsExactlyInAnyOrderElementsOf(IN_PATH.matcher(route)
                                .results()
                                .map(name -> name.group(1))
                                .toList()));
    }

    /**
     * Covers parameters that are numbers, enums or patterns. A route that does not implement a parameter would ignore
     * an invalid value.
     */
    @Test
    void everyDocumentedTypedQueryParameterIsValidatedByItsRoute() throws IOException {
        int tried = 0;
        for (Map.Entry<String, JsonNode> route : api.routes().entrySet()) {
            for (JsonNode parameter : api.parameters(route.getValue())) {
                JsonNode schema = api.resolveReference(parameter.get("schema"));
                boolean isFree = schema.path("type").asString("").equals("string") && !schema.has("pattern");
                if (parameter.get("in").asString().equals("query") && !isFree) {
                    String target = example(route.getKey()) + "?"
                            + parameter.get("name").asString() + "=%2Fnonsense";
                    String method = route.getValue().has("get") ? "GET" : "POST";
                    assertThat(node.request(method, target).status()).as(target).isEqualTo(400);
                    tried++;
                }
            }
        }
        assertThat(tried).isGreaterThan(20);
    }

    @Test
    void everyQueryParameterInTheCodeIsDocumented() throws IOException {
        TreeSet<String> described = api.routes().values().stream()
                .flatMap(route -> api.parameters(route).stream())
                .map(parameter -> parameter.get("name").asString())
                .collect(Collectors.toCollection(TreeSet::new));
        List<String> asked = new ArrayList<>();
        for (String folder : List.of("http/routes", "http/check", "features")) {
            try (Stream<Path> files = Files.walk(SOURCES.resolve(folder))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    ASKED.matcher(Files.readString(file)).results().forEach(name -> asked.add(name.group(1)));
                }
            }
        }
        assertThat(asked).hasSizeGreaterThan(12).isSubsetOf(described);
    }

    /** Regression: one enum value was missing, so a client generated from the document could not parse the response. */
    @Test
    void everyReasonForExcludingAHostIsDocumented() throws IOException {
        JsonNode described = JsonMapper.shared()
                .readTree(node.get(OpenApiDocument.PATH).body())
                .at("/components/schemas/Host/properties/Why/enum");
        assertThat(described.valueStream().map(JsonNode::asString))
                .containsExactlyElementsOf(Stream.of(HostStatus.values())
                        .filter(status -> status != HostStatus.COUNTED)
                        .map(Enum::name)
                        .toList());
    }

    /** An unquoted comma in a YAML flow mapping turns the text after it into a key. */
    @Test
    void openApiDocumentHasNoKeyWithoutAValue() throws IOException {
        assertThat(node.get(OpenApiDocument.PATH).body()).doesNotContain(":null");
    }

    @Test
    void schemaValidatorDetectsUndocumentedResponses() {
        String route = "/hostname";
        assertThat(api.findSchemaViolations(route, "get", 200, "\"a\"")).isEmpty();
        assertThat(api.findSchemaViolations(route, "get", 200, "5")).isNotEmpty();
        assertThat(api.findSchemaViolations(
                        "/config/memcache", "get", 200, "{\"MemcacheServers\":[],\"MemcachePath\":\"\",\"New\":1}"))
                .singleElement()
                .asString()
                .contains("New");
        assertThat(api.findSchemaViolations("/leader-check", "get", 500, "{}")).containsExactly("status 500");
    }

    @Test
    void checkResponsesMatchTheSchema() throws IOException {
        node.get("/throttle-app/held?reason=index");
        for (String store : List.of("ok", "over", "equal", "cold", "nohosts", "broken", "two", "missing")) {
            for (String app : List.of("app", "held", "")) {
                assertDescribed("/check/:app/:storeType/:storeName", "/check/" + app + "/mysql/" + store);
            }
            assertDescribed("/explain/:app/:storeType/:storeName", "/explain/held/mysql/" + store);
        }
        assertDescribed("/check-read/:app/:storeType/:storeName/:threshold", "/check-read/app/mysql/ok/x");
        assertDescribed("/check-if-exists/:app/:storeType/:storeName", "/check-if-exists/app/mysql/missing");
    }

    @Test
    void pauseMatchesTheSchema() throws IOException {
        node.request("POST", "/pause?store=equal&except=a&reason=failover");

        assertDescribed("/check/:app/:storeType/:storeName", "/check/app/mysql/equal");
        assertDescribed("/explain/:app/:storeType/:storeName", "/explain/app/mysql/equal");
        assertDescribed("/rules", "/rules");
    }

    private static void assertDescribed(String route, String target) throws IOException {
        Response response = node.get(target);
        assertThat(api.findSchemaViolations(route, "get", response.status(), response.body()))
                .as(target + " " + response.status() + " " + response.body())
                .isEmpty();
    }

    @Test
    void commandResponsesMatchTheSchema() throws IOException {
        String route = "/throttle-app/:app";
        for (String body :
                List.of("{\"ttlMinutes\":5,\"ratio\":0.5,\"store\":\"ok\",\"reason\":\"x\"}", "{\"other\":1}")) {
            Response response = node.sendJson("POST", "/throttle-app/x", body);
            assertThat(response.status()).isEqualTo(body.contains("other") ? 400 : 200);
            assertThat(api.findSchemaViolations(route, "post", response.status(), response.body()))
                    .isEmpty();
        }
        Response ended = node.request("DELETE", "/throttle-app/x");
        assertThat(ended.body()).contains("\"Done\"");
        assertThat(api.findSchemaViolations(route, "delete", ended.status(), ended.body()))
                .isEmpty();
    }
}
