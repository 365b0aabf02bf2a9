package dev.freno.server.http;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A client that reads the server-sent events of a node's {@code /events/stream}, as a browser does. */
public final class ServerSentEventClient implements AutoCloseable {
    private static final JsonMapper JSON = JsonMapper.builder().build();

    private final HttpClient client = HttpClient.newHttpClient();
    private final HttpResponse<InputStream> response;
    private final BufferedReader lines;

    /** One server-sent event: its id and its JSON data. */
    public record Message(String id, JsonNode data) {
        /** Returns the {@code Name} field of each object in the JSON array under the given key. */
        public java.util.List<String> namesInArray(String key) {
            return data.path(key)
                    .valueStream()
                    .map(each -> each.path("Name").asString())
                    .toList();
        }
    }

    /** Opens the event stream. The request headers are given as alternating names and values. */
    public ServerSentEventClient(int port, String... headers) throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/events/stream"));
        if (headers.length > 0) {
            request.headers(headers);
        }
        try {
            response = client.send(request.build(), BodyHandlers.ofInputStream());
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        lines = new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8));
    }

    public int status() {
        return response.statusCode();
    }

    public String header(String name) {
        return response.headers().firstValue(name).orElse("");
    }

    /** Blocks until the next server-sent event arrives, skipping comment lines. */
    public Message nextMessage() throws IOException {
        String id = "";
        JsonNode data = null;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.startsWith("id: ")) {
                id = line.substring(4);
            } else if (line.startsWith("data: ")) {
                data = JSON.readTree(line.substring(6));
            } else if (line.isEmpty() && data != null) {
                return new Message(id, data);
            }
        }
        throw new IOException("the stream has ended");
    }

    /** Returns the next server-sent event whose JSON data has the given key. */
    public Message nextMessageWithKey(String key) throws IOException {
        Message message = nextMessage();
        while (!message.data().has(key)) {
            message = nextMessage();
        }
        return message;
    }

    /** Reads the rest of the event stream, until the node closes it. */
    public String readRemaining() throws IOException {
        StringBuilder rest = new StringBuilder();
        lines.lines().forEach(rest::append);
        return rest.toString();
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
