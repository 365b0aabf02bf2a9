package dev.freno.server;

import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The OpenAPI document that a node serves, used to validate HTTP responses. A JSON field that the document does not
 * declare counts as a violation.
 */
public final class OpenApiDocument {
    public static final String PATH = "/docs/openapi.json";

    /** The prefix of references to the subschemas that a standalone JSON schema keeps under {@code $defs}. */
    private static final String DEFINITIONS = "#/$defs/";

    private final SchemaRegistry schemas = SchemaRegistry.withDefaultDialect(Dialects.getOpenApi31());
    private final ObjectNode api;

    public OpenApiDocument(String json) {
        api = (ObjectNode) JsonMapper.shared().readTree(json.replace("#/components/schemas/", DEFINITIONS));
        api.set("$defs", api.at("/components/schemas"));
        api.findParents("properties").stream()
                .filter(schema -> schema.has("type") && !schema.has("additionalProperties"))
                .forEach(schema -> ((ObjectNode) schema).put("additionalProperties", false));
    }

    /** Returns the OpenAPI description of each route, keyed by the route's pattern as {@code /help} prints it. */
    public Map<String, JsonNode> routes() {
        Map<String, JsonNode> routes = new LinkedHashMap<>();
        api.get("paths")
                .properties()
                .forEach(path -> routes.put(toRoutePattern(path.getKey()), resolveReference(path.getValue())));
        return routes;
    }

    private static String toRoutePattern(String path) {
        return path.replaceAll("\\{(\\w+)}", ":$1");
    }

    public JsonNode resolveReference(JsonNode node) {
        return node.has("$ref") ? api.at(node.get("$ref").asString().substring(1)) : node;
    }

    /** Returns the OpenAPI parameters of a route, with references resolved. */
    public List<JsonNode> parameters(JsonNode route) {
        return route.path("parameters")
                .valueStream()
                .map(this::resolveReference)
                .toList();
    }

    /**
     * Returns the differences between an HTTP response and the OpenAPI document; empty if the response conforms.
     *
     * @param method the HTTP method, in lower case
     */
    public List<String> findSchemaViolations(String route, String method, int status, String body) {
        JsonNode answers = Objects.requireNonNull(routes().get(route), route).at("/" + method + "/responses");
        JsonNode answer =
                resolveReference(answers.has("" + status) ? answers.get("" + status) : answers.path("default"));
        if (answer.isMissingNode()) {
            return List.of("status " + status);
        }
        JsonNode schema = answer.at("/content/application~1json/schema");
        if (!schema.isObject()) {
            return List.of();
        }
        ObjectNode whole = ((ObjectNode) schema).deepCopy();
        whole.set("$defs", api.get("$defs"));
        return schemas.getSchema(whole).validate(JsonMapper.shared().readTree(body)).stream()
                .map(Object::toString)
                .toList();
    }
}
