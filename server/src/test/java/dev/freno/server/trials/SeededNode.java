package dev.freno.server.trials;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.server.ConfigReloader;
import dev.freno.server.Features;
import dev.freno.server.FrenoServer;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.json.JsonFields;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A node whose store {@code app} finds its servers from a seed, and that a test can restart with the same directory. */
final class SeededNode implements AutoCloseable {
    private final NodeConfig config;
    private final String checkPath;
    private FrenoServer server;

    SeededNode(NodeConfig config) {
        this.config = config;
        this.checkPath = "/job/" + config.stores().getFirst().spec().key();
        this.server = start();
    }

    /** Starts a node with the store that {@code freno serve --database mysql://…} has. */
    static SeededNode ofMySql(Path directory, String seed) {
        return startAlone(directory, mySqlStores(seed, ""));
    }

    static SeededNode ofPostgres(Path directory, String seed) {
        return startAlone(directory, postgresStores(seed));
    }

    static String postgresStores(String seed) {
        return """
                {"PostgreSQL": {"User": "watcher", "Password": "secret", "Clusters": {"app": {
                  "ReplicationSettings": {"Seeds": ["%s"]}}}}}
                """.formatted(seed);
    }

    /** @param keys further keys of the cluster, each followed by a comma */
    static String mySqlStores(String seed, String keys) {
        return """
                {"MySQL": {"User": "watcher", "Password": "secret", "Clusters": {"app": {%s
                  "Metrics": {"lag": {}, "load": {"MetricQuery": "threads-running-without-replicas", "ThrottleThreshold": 40}},
                  "ReplicationSettings": {"Seeds": ["%s"]}}}}}
                """.formatted(keys, seed);
    }

    /** Returns the stores with {@code ForgetAfterSeconds} in their discovery. */
    static String forgettingAfterTwoSeconds(String stores) {
        return stores.replace("\"Seeds\"", "\"ForgetAfterSeconds\": 2, \"Seeds\"");
    }

    static SeededNode startAlone(Path directory, String stores) {
        return new SeededNode(
                ConfigLoader.standaloneConfig("127.0.0.1", FreePorts.allocate(), directory, Features.PLUGINS)
                        .withStores(ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS)));
    }

    private FrenoServer start() {
        try {
            return FrenoServer.start(config, _ -> {});
        } catch (FrenoServer.StartException e) {
            throw new AssertionError(e);
        }
    }

    void restart() {
        server.close();
        server = start();
    }

    /** Starts a reload with other stores. A restart returns to the first ones. */
    void reload(String stores) {
        NodeConfig changed = config.withStores(ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS));
        server.watchConfigFiles(
                        new ConfigReloader.WatchedFiles(List.of(), () -> new ConfigResult.Loaded(changed, List.of())))
                .reloadNow();
    }

    String send(String method, String path) {
        try {
            HttpURLConnection request = (HttpURLConnection) URI.create("http://127.0.0.1:" + server.port() + path)
                    .toURL()
                    .openConnection();
            request.setRequestMethod(method);
            request.setRequestProperty("Connection", "close");
            request.setRequestProperty("Content-Type", "application/json");
            try (InputStream body =
                    request.getResponseCode() == 200 ? request.getInputStream() : request.getErrorStream()) {
                return body == null ? "" : new String(body.readAllBytes(), StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends a command such as {@code skip-host}. */
    void run(String command, String argument) {
        assertThat(send("POST", "/" + command + "/" + argument)).startsWith("{\"StatusCode\":200");
    }

    /** Returns the reason and the advice that {@code freno explain} prints; "allowed" if checks get a 200. */
    String explain() {
        if (send("GET", "/check" + checkPath).startsWith("{\"StatusCode\":200,")) {
            return "allowed";
        }
        JsonFields answer = Objects.requireNonNull(JsonFields.parseOrNull(send("GET", "/explain" + checkPath)));
        return answer.getString("Text") + " " + answer.getString("Advice");
    }

    void awaitAllowed() {
        var _ = await("a 200", "allowed"::equals);
    }

    /** Waits for a refusal whose reason or advice has all of these texts, and returns both. */
    String awaitRefusal(String... texts) {
        return await(
                "a refusal with " + String.join(" and ", texts),
                text -> !text.equals("allowed")
                        && !text.contains("may write")
                        && Stream.of(texts).allMatch(text::contains));
    }

    /** Restarts the node, and waits for a refusal with these texts. No check may get a 200 meanwhile. */
    void restartAndExpectRefusal(String... texts) {
        restart();
        expectRefusalWithoutAny200(texts);
    }

    void expectRefusalWithoutAny200(String... texts) {
        assertThat(await(
                        "a refusal with " + String.join(" and ", texts),
                        text -> text.equals("allowed") || Stream.of(texts).allMatch(text::contains)))
                .isNotEqualTo("allowed");
    }

    void awaitEvent(String text) {
        eventually("the event " + text, () -> send("GET", "/events").contains(text));
    }

    /** Waits until the node's report names a host. */
    void awaitHost(String host) {
        eventually(host + " in the store", () -> hasHost(host));
    }

    boolean hasHost(String host) {
        var report = server.stores().report(config.stores().getFirst().spec().key());
        return report != null
                && report.hosts().stream()
                        .flatMap(List::stream)
                        .anyMatch(reading -> reading.host().toString().equals(host));
    }

    private String await(String what, Predicate<String> wanted) {
        return eventually(what, Eventually.DEFAULT_TIMEOUT, this::explain, wanted);
    }

    @Override
    public void close() {
        server.close();
    }
}
