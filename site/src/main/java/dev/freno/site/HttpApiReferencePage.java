package dev.freno.site;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Converts the OpenAPI description to Markdown, so that it is linked, searched and rendered like any other page. */
final class HttpApiReferencePage {
    private final JsonNode api;
    private final StringBuilder page = new StringBuilder();

    HttpApiReferencePage(JsonNode api) {
        this.api = api;
    }

    String toMarkdown() {
        page.append("""
                # All routes

                [HTTP](http.md) explains the interface. This is every route, as in the [OpenAPI description](@/docs/openapi.json) of the node. \
                %s Each route has a level, which says [who may use it](security.md).

                Any route can also answer a [Message](#body-message): %s.
                """.formatted(
                jsonTextAt(api, "/info/description"), jsonTextAt(api, "/components/responses/Refused/description")));
        for (JsonNode tag : api.get("tags")) {
            String name = jsonTextAt(tag, "/name");
            page.append("\n## " + name + "\n\n" + jsonTextAt(tag, "/description") + "\n");
            // Routes with the same access level and responses share one section.
            Map<List<JsonNode>, Map<String, JsonNode>> similarRoutes = new LinkedHashMap<>();
            api.get("paths").properties().forEach(path -> {
                JsonNode route = resolveReference(path.getValue());
                if (jsonTextAt(route, "/get/tags/0").equals(name)) {
                    List<JsonNode> kind = List.of(route.get("x-level"), route.at("/get/responses"));
                    String shown = inlineCode(path.getKey().replaceAll("\\{(\\w+)}", ":$1"));
                    similarRoutes
                            .computeIfAbsent(kind, _ -> new LinkedHashMap<>())
                            .put(shown, route);
                }
            });
            similarRoutes.values().forEach(this::addRoutes);
        }
        page.append("\n## Bodies\n");
        api.at("/components/schemas").properties().forEach(schema -> {
            if (schema.getValue().has("properties")) {
                page.append("\n### Body: " + schema.getKey() + "\n\n" + descriptionOf(schema.getValue()) + "\n");
                addTable("key | type | meaning", schemaPropertyTableRows("", schema.getValue()));
            }
        });
        return page.toString();
    }

    private void addRoutes(Map<String, JsonNode> routes) {
        List<String> routeRows = new ArrayList<>();
        Map<String, JsonNode> parameters = new LinkedHashMap<>();
        routes.forEach((path, route) -> {
            // HTTP methods with the same summary share one table row.
            Map<String, String> methods = new LinkedHashMap<>();
            Stream.of("get", "post", "delete").filter(route::has).forEach(method -> {
                String summary = jsonTextAt(route, "/" + method + "/summary");
                methods.merge(summary, method.toUpperCase(Locale.ROOT), (one, other) -> one + ", " + other);
            });
            methods.forEach((summary, by) -> routeRows.add(path + " | " + by + " | " + summary));
            for (JsonNode reference : route.path("parameters")) {
                JsonNode parameter = resolveReference(reference);
                String sign = jsonTextAt(parameter, "/in").equals("path") ? ":" : "?";
                parameters.put(sign + jsonTextAt(parameter, "/name"), parameter);
            }
        });
        page.append("\n### " + routes.keySet().iterator().next() + (routes.size() > 1 ? " and the like\n" : "\n"));
        addTable("route | by | does", routeRows);
        JsonNode first = routes.values().iterator().next();
        page.append("\nLevel: " + jsonTextAt(first, "/x-level") + ".\n");
        if (!parameters.isEmpty()) {
            List<String> rows = new ArrayList<>();
            parameters.forEach((name, parameter) -> rows.add(inlineCode(name) + " | "
                    + describeType(parameter.get("schema")) + " | " + descriptionOf(parameter)));
            addTable("parameter | type | meaning", rows);
        }
        List<String> answers = new ArrayList<>();
        first.at("/get/responses").properties().forEach(response -> {
            // The default response applies to every route, and is described once at the top of the page.
            if (!response.getKey().equals("default")) {
                JsonNode answer = resolveReference(response.getValue());
                String bodies = answer.path("content").properties().stream()
                        .map(body -> body.getKey().equals("application/json")
                                ? describeType(body.getValue().get("schema"))
                                : inlineCode(body.getKey()))
                        .collect(Collectors.joining(", or "));
                answers.add(response.getKey() + " | " + bodies + " | " + descriptionOf(answer));
            }
        });
        addTable("status | body | means", answers);
    }

    /**
     * Returns a table row for each property of a schema, including nested objects. Named schemas have their own tables.
     */
    private List<String> schemaPropertyTableRows(String prefix, JsonNode schema) {
        List<String> rows = new ArrayList<>();
        schema.path("properties").properties().forEach(property -> {
            JsonNode value = property.getValue();
            String name = prefix + property.getKey();
            rows.add(inlineCode(name) + " | " + describeType(value) + " | " + descriptionOf(value));
            rows.addAll(schemaPropertyTableRows(name + ".", value.has("items") ? value.get("items") : value));
        });
        return rows;
    }

    private void addTable(String headings, List<String> rows) {
        page.append("\n| " + headings + " |\n|---|---|---|\n");
        rows.forEach(row -> page.append("| " + row + " |\n"));
    }

    private static String jsonTextAt(JsonNode node, String pointer) {
        return node.at(pointer).asString("");
    }

    private static String descriptionOf(JsonNode described) {
        return jsonTextAt(described, "/description");
    }

    private static String inlineCode(String text) {
        return "`" + text + "`";
    }

    private JsonNode resolveReference(JsonNode node) {
        return node.has("$ref") ? api.at(jsonTextAt(node, "/$ref").substring(1)) : node;
    }

    private String describeType(JsonNode schema) {
        if (schema.has("$ref")) {
            String name = jsonTextAt(schema, "/$ref").replaceAll(".*/", "");
            JsonNode named = resolveReference(schema);
            return named.has("properties")
                    ? "[" + name + "](#body-" + name.toLowerCase(Locale.ROOT) + ")"
                    : describeType(named);
        } else if (schema.has("enum")) {
            return joinJsonArray(schema.get("enum"), ", ", value -> inlineCode(value.asString()));
        } else if (schema.has("const")) {
            return inlineCode(jsonTextAt(schema, "/const"));
        } else if (schema.has("oneOf")) {
            return joinJsonArray(schema.get("oneOf"), ", or ", this::describeType);
        } else if (schema.has("items")) {
            return "list of " + describeType(schema.get("items"));
        } else if (schema.path("additionalProperties").isObject()) {
            return "object of " + describeType(schema.get("additionalProperties"));
        }
        JsonNode type = schema.path("type");
        String words = type.isArray() ? joinJsonArray(type, " or ", JsonNode::asString) : type.asString("any");
        String least = jsonTextAt(schema, "/minimum");
        String most = jsonTextAt(schema, "/maximum");
        return words + (least.isEmpty() ? "" : most.isEmpty() ? " from " + least : " " + least + "–" + most);
    }

    private static String joinJsonArray(JsonNode list, String between, Function<JsonNode, String> words) {
        return list.valueStream().map(words).collect(Collectors.joining(between));
    }
}
