package dev.freno.bench.workers;

import dev.freno.bench.FrenoNodeGroup;
import dev.freno.bench.FrenoNodeProcess;
import dev.freno.bench.StoresConfigJson;
import dev.freno.bench.workers.Scene.Condition;
import dev.freno.lab.ChildProcess;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/** The freno nodes of one run. Each run has new nodes, so that no run profits from the measurements of an earlier one. */
public final class SceneNodes implements AutoCloseable {
    public static final double THRESHOLD_SECONDS = 1;

    private static final String THRESHOLD_KEY = "\"ThrottleThreshold\": " + THRESHOLD_SECONDS + ", ";

    private final Optional<FrenoNodeGroup> group;
    private final List<FrenoNodeProcess> nodes;
    private final String store;

    /** Starts the nodes. A single node listens on the given port, and the nodes of a group on free ports. */
    public SceneNodes(List<String> serveCommandLine, Testbed testbed, Scene scene, Gate gate, int port)
            throws IOException {
        Path directory = Files.createTempDirectory(testbed.directory(), "nodes");
        if (scene.servers() == Servers.POSTGRESQL_LINK) {
            store = "postgresql/postgres";
            group = Optional.empty();
            nodes = List.of(FrenoNodeProcess.startForPostgres(
                    serveCommandLine,
                    port,
                    directory,
                    testbed.frenoAccount().password(),
                    databaseOptions(testbed, gate)));
            return;
        }
        String stores = StoresConfigJson.jsonForDatabaseType(
                testbed.storeKind(),
                testbed.frenoAccount(),
                "",
                List.of(storeSection(testbed, storeKeys(scene, gate))));
        store = testbed.storeKind().toLowerCase(Locale.ROOT) + "/" + StoresConfigJson.DEFAULT_STORE;
        group = scene.has(Condition.LEADER_KILLED)
                ? Optional.of(new FrenoNodeGroup(Collections.nCopies(3, serveCommandLine), stores, directory))
                : Optional.empty();
        nodes = group.isPresent()
                ? group.get().nodes()
                : List.of(FrenoNodeProcess.startStandalone(serveCommandLine, port, directory, stores));
    }

    private static List<String> databaseOptions(Testbed testbed, Gate gate) {
        List<String> options = List.of(
                "--database=postgresql://%s@%s/postgres"
                        .formatted(
                                testbed.frenoAccount().name(), testbed.primary().address()),
                "--max-lag=" + Math.round(THRESHOLD_SECONDS * 1_000) + "ms");
        if (gate == Gate.CAPACITY) {
            options = ChildProcess.appendArguments(options, "--capacity=" + Gate.SESSION_LIMIT);
        }
        return gate.hasForesight ? options : ChildProcess.appendArguments(options, "--no-foresight");
    }

    private static String storeKeys(Scene scene, Gate gate) {
        String keys = THRESHOLD_KEY;
        if (scene.has(Condition.WHOLE_SECONDS)) {
            keys += "\"MetricQuery\": \"replication-lag\", ";
        } else if (gate.hasForesight) {
            keys += "\"Foresight\": true, ";
        }
        if (gate == Gate.CAPACITY) {
            keys += "\"Capacity\": " + Gate.SESSION_LIMIT + ", ";
        }
        List<String> namedApps = scene.appsWith(Job.Habit.POLLS_AS_NAMED_APP);
        if (gate.takesTurns() && !namedApps.isEmpty()) {
            keys += "\"TurnApps\": [\"" + String.join("\", \"", namedApps) + "\"], ";
        }
        return keys;
    }

    /** A primary without replicas is the seed of host discovery, as with {@code freno serve --database}. */
    private static String storeSection(Testbed testbed, String keys) {
        String name = StoresConfigJson.DEFAULT_STORE;
        return testbed.replica()
                .map(replica -> StoresConfigJson.storeSection(name, keys, List.of(replica.address())))
                .orElse("\"%s\": {%s\"ReplicationSettings\": {\"Seeds\": [\"%s\"]}}"
                        .formatted(name, keys, testbed.primary().address()));
    }

    public String store() {
        return store;
    }

    String checkPath(String app) {
        return "/check/" + app + "/" + store;
    }

    /** Returns the nodes' addresses in the order in which a worker tries them. Workers are spread over all nodes. */
    List<InetSocketAddress> addressesFor(int worker) {
        return IntStream.range(worker, worker + nodes.size())
                .mapToObj(index -> nodes.get(index % nodes.size()).httpAddress())
                .toList();
    }

    public void awaitAllowedCheck() {
        nodes.forEach(node -> node.awaitHttp200(checkPath("start")));
    }

    void throttleByHalf(String app) {
        var _ = nodes.getFirst().awaitHttp200("/throttle-app/" + app + "/ratio/0.5");
    }

    void killLeader() {
        group.orElseThrow().awaitLeader().kill();
    }

    /** Changes a harmless key of the store, because a reload leaves an unchanged store alone. */
    void reloadChangedStore() throws IOException {
        for (FrenoNodeProcess node : nodes) {
            String config = Files.readString(node.configFile());
            Files.writeString(
                    node.configFile(),
                    config.replace(THRESHOLD_KEY, THRESHOLD_KEY + "\"ProbeDeadlineMillis\": 1100, "));
            node.sendReloadSignal();
        }
    }

    void killAll() {
        nodes.forEach(FrenoNodeProcess::kill);
    }

    @Override
    public void close() {
        killAll();
        group.ifPresent(FrenoNodeGroup::close);
    }
}
