package dev.freno.examples;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PrimaryHeartbeatWriter;
import dev.freno.server.Features;
import dev.freno.server.FrenoServer;
import dev.freno.server.FrenoServer.StartException;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A freno node that monitors the first replica of a MariaDB cluster as {@code mysql/main1}, or a PostgreSQL cluster as
 * {@code postgresql/orders}.
 */
final class RealNode implements AutoCloseable {
    private static final Pattern WAITING = Pattern.compile("(?m)^freno_checks_waiting\\S* (\\S+)$");
    private static final Pattern CHECKS = Pattern.compile("(?m)^freno_checks_total\\S* (\\S+)$");

    private final FrenoServer server;
    private final HttpClient client = HttpClient.newHttpClient();

    private RealNode(FrenoServer server) {
        this.server = server;
    }

    /** Starts a single node that monitors a MariaDB cluster. */
    static RealNode start(MariaDbCluster lab, Path directory) {
        return group(lab, directory, 1).get(0);
    }

    /** Starts a single node that monitors a PostgreSQL cluster. */
    static RealNode start(PostgresCluster lab, Path directory) {
        String member = "127.0.0.1:" + FreePorts.allocate();
        return start(directory, member, List.of(member), """
                "PostgreSQL": {"User": "%s", "Password": "%s", "Clusters": {"orders": {"StaticHostsSettings": {"Hosts": ["%s", "%s"]}}}}
                """.formatted(
                        lab.probeUser().name(),
                        lab.probeUser().password(),
                        lab.primary().address(),
                        lab.standby(0).address()));
    }

    /** Starts a group of nodes, and returns without waiting for a leader. */
    static List<RealNode> group(MariaDbCluster lab, Path directory, int size) {
        String stores = """
                "MySQL": {"User": "%s", "Password": "%s", "MetricQuery": "%s", "ThrottleThreshold": 1,
                          "Clusters": {"main1": {"StaticHostsSettings": {"Hosts": ["%s"]}}}}
                """.formatted(
                        lab.probeUser().name(),
                        lab.probeUser().password(),
                        PrimaryHeartbeatWriter.LAG_QUERY,
                        lab.replica(0).address());
        List<String> members = IntStream.range(0, size)
                .mapToObj(member -> "127.0.0.1:" + FreePorts.allocate())
                .toList();
        return members.stream()
                .map(member -> start(directory, member, members, stores))
                .toList();
    }

    private static RealNode start(Path directory, String member, List<String> members, String stores) {
        try {
            Path file = Files.writeString(Files.createTempFile(directory, "node", ".json"), """
                    {"ListenPort": %d, "RaftBind": "%s", "RaftNodes": ["%s"], "RaftDataDir": "%s.raft",
                     "Stores": {%s}}
                    """.formatted(
                            FreePorts.allocate(),
                            member,
                            String.join("\", \"", members),
                            Files.createTempFile(directory, "data", ""),
                            stores));
            return switch (ConfigLoader.load(
                    ConfigSources.singleFile(file), FlagOverrides.NONE, Map.of(), Features.PLUGINS)) {
                case ConfigResult.Loaded loaded -> new RealNode(FrenoServer.start(loaded.config(), failure -> {}));
                case ConfigResult.Invalid invalid -> throw new AssertionError(invalid.problems());
            };
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (StartException e) {
            throw new AssertionError(e);
        }
    }

    /** Stalls the store's replica, and returns when even the oldest reading that counts is above the threshold. */
    static void fallBehind(MariaDbCluster lab) {
        lab.stopReplicaSqlThread(0);
        Eventually.eventually(
                "the replica is far behind", () -> lab.replica(0).heartbeatLag().toSeconds() >= 3);
    }

    int port() {
        return server.port();
    }

    String url() {
        return "http://127.0.0.1:" + server.port();
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(URI.create(url() + path))
                        .timeout(Duration.ofSeconds(20))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    void await(String path, int status) {
        Eventually.eventually(path, () -> get(path).statusCode() == status);
    }

    boolean leads() {
        try {
            return get("/leader-check").statusCode() == 200;
        } catch (IOException | InterruptedException e) {
            return false;
        }
    }

    /** Returns the number of checks that are currently waiting in a long poll. */
    double waiting() {
        return number(WAITING);
    }

    /** Returns the number of checks that this node has answered. */
    double checks() {
        return number(CHECKS);
    }

    private double number(Pattern metric) {
        try {
            return metric.matcher(get("/metrics").body())
                    .results()
                    .mapToDouble(found -> Double.parseDouble(found.group(1)))
                    .sum();
        } catch (IOException stopped) {
            return 0;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        server.close();
        client.close();
    }
}
