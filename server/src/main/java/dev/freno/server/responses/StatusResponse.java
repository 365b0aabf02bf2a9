package dev.freno.server.responses;

import dev.freno.server.net.JsonFields;
import dev.freno.server.net.JsonWritable;
import dev.freno.server.net.JsonWriter;
import org.jspecify.annotations.Nullable;

/**
 * The JSON body of an error response, and of the response to a command that sets or removes a rule.
 *
 * @param statusCode the HTTP status, repeated in the body; null if the body has none
 * @param message the error message, or "OK"
 * @param done a sentence that describes the effect of a rule command; null in other responses
 * @param warning why a committed rule command may not do what the user expects; null if there is no such doubt
 */
public record StatusResponse(
        @Nullable Integer statusCode,
        String message,
        @Nullable String done,
        @Nullable String warning) implements JsonWritable {
    public static StatusResponse fromJson(JsonFields json) {
        Long statusCode = json.getLong("StatusCode");
        return new StatusResponse(
                statusCode == null ? null : Integer.valueOf(statusCode.intValue()),
                json.getString("Message"),
                json.getStringOrNull("Done"),
                json.getStringOrNull("Warning"));
    }

    @Override
    public void write(JsonWriter json) {
        json.put("StatusCode", statusCode)
                .put("Message", message)
                .putIfNotNull("Done", done)
                .putIfNotNull("Warning", warning);
    }
}
