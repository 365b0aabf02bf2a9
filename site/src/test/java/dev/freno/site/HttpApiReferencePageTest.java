package dev.freno.site;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class HttpApiReferencePageTest {
    private static final String API = """
        {"info": {"description": "All."}, "tags": [{"name": "Checks"}],
         "paths": {"/check/{app}": {"$ref": "#/components/pathItems/Check"}, "/ask/{app}": {"$ref": "#/components/pathItems/Check"}},
         "components": {
           "pathItems": {"Check": {"x-level": "ask",
             "parameters": [{"name": "app", "in": "path", "description": "who", "schema": {"type": "string"}}],
             "get": {"tags": ["Checks"], "summary": "May it?", "responses": {"200": {"description": "write", "content":
               {"application/json": {"schema": {"$ref": "#/components/schemas/Answer"}}}}}}}},
           "schemas": {"Answer": {"properties": {"Hosts": {"items": {"properties": {"Age": {"type": "integer", "minimum": 0}}}}}}}}}
        """;

    @Test
    void referenceGroupsSimilarRoutesAndListsBodyFields() {
        assertThat(new HttpApiReferencePage(JsonMapper.shared().readTree(API)).toMarkdown())
                .contains(
                        "### `/check/:app` and the like",
                        "| `/ask/:app` | GET | May it? |",
                        "Level: ask.",
                        "| `:app` | string | who |",
                        "| 200 | [Answer](#body-answer) | write |",
                        "### Body: Answer",
                        "| `Hosts.Age` | integer from 0 |  |");
    }
}
