package dev.freno.server.trials;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.lab.TrueLagMonitor;
import dev.freno.server.Features;
import dev.freno.server.FrenoServer;
import dev.freno.server.FrenoServer.StartException;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.http.KeepAliveClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A node that probes stores of the shared test cluster, with two clients per store that check continuously, one of them
 * with {@code wait}. An independent monitor measures the true lag: no check may be allowed while a server of its store
 * lags by more than the threshold.
 */
final class LagVerifyingNode implements AutoCloseable {
    static final Duration THRESHOLD = Duration.ofSeconds(1);

    /** The precision with which the true lag is measured. */
    private static final Duration PRECISION = Duration.ofMillis(20);

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration WAIT = Duration.ofSeconds(30);
    /**
     * freno must have detected any lag that existed for this long before a response arrived. Pauses of the JVM do not
     * count, because they also hold up a response that the node has already sent.
     */
    private static final Duration KNOWN = Duration.ofMillis(500);

    private static final int SOME = 20;
    private static final Duration PAUSE = Duration.ofMillis(5);

    private final TrueLagMonitor truth;
    private final JvmPauses pauses = new JvmPauses();
    private final Thread pauseWatcher =
            Thread.ofPlatform().daemon().name("jvm pauses").start(pauses::watch);
    private final FrenoServer node;
    private final List<Store> stores;
    private volatile boolean running = true;

    /** A response to a check, with the {@link System#nanoTime()} of its request and of its arrival. */
    record Seen(long sentNanos, long answeredNanos, int status, String body) {
        boolean isAllowed() {
            return status == 200;
        }
    }

    /** A store, and the check responses that its clients have received. */
    static final class Store {
        private final String name;
        private final List<MariaDbTestServer> hosts;
        private final List<Seen> seen = new CopyOnWriteArrayList<>();
        /** The responses to the client that checks with {@code wait}. */
        private final List<Seen> waited = new CopyOnWriteArrayList<>();

        Store(String name, MariaDbTestServer... hosts) {
            this.name = name;
            this.hosts = List.of(hosts);
        }

        private String json() {
            return hosts.stream()
                    .map(host -> '"' + host.address() + '"')
                    .collect(Collectors.joining(
                            ", ", "\"" + name + "\": {\"StaticHostsSettings\": {\"Hosts\": [", "]}}"));
        }

        private void await(String what, Predicate<Seen> wanted) {
            long fromNanos = System.nanoTime();
            var _ = Eventually.eventually(
                    what + " of " + name,
                    LIMIT,
                    seen::getLast,
                    last -> last.sentNanos >= fromNanos && wanted.test(last));
        }

        void awaitAllowed() {
            await("a 200", Seen::isAllowed);
        }

        /** Waits for a check that is refused for this reason. On a busy machine, another reason may apply briefly. */
        void awaitRefused(String reason) {
            await(reason, answer -> answer.body.contains(reason));
        }

        /** Waits until the client that checks with {@code wait} has received its response. */
        private void awaitLongPollAnswered() {
            long fromNanos = System.nanoTime();
            Eventually.eventually(
                    "the end of the wait for " + name,
                    LIMIT,
                    () -> !waited.isEmpty() && waited.getLast().answeredNanos >= fromNanos);
        }

        /**
         * Waits until {@code count} checks sent since this instant are answered, and returns the responses to all such
         * checks.
         */
        List<Seen> awaitSince(long nanos, int count) {
            return Eventually.eventually(
                    "answers of " + name,
                    LIMIT,
                    () -> seen.stream().filter(each -> each.sentNanos >= nanos).toList(),
                    answers -> answers.size() >= count);
        }
    }

    /**
     * Starts the node, and waits until all stores allow writes. {@code keys} holds further JSON keys for all stores,
     * each followed by a comma, and is empty for the default configuration.
     */
    LagVerifyingNode(String keys, Store... stores) {
        MariaDbCluster lab = SharedTestCluster.cluster();
        this.stores = List.of(stores);
        lab.heartbeatWriter().setInterval(PRECISION);
        this.truth = new TrueLagMonitor(lab, PRECISION);
        try {
            Path directory = Files.createTempDirectory(lab.directory(), "trial-");
            Path file = Files.writeString(directory.resolve("freno.conf.json"), """
                    {"ListenHost": "127.0.0.1", "ListenPort": %d, "RaftBind": "127.0.0.1:%d", "RaftDataDir": "%s",
                     "Stores": {"MySQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": %d, %s "Clusters": {%s}}}}
                    """.formatted(
                            FreePorts.allocate(),
                            FreePorts.allocate(),
                            directory.resolve("state"),
                            lab.probeUser().name(),
                            lab.probeUser().password(),
                            THRESHOLD.toSeconds(),
                            keys,
                            this.stores.stream().map(Store::json).collect(Collectors.joining(", "))));
            node = FrenoServer.start(load(file), why -> {});
        } catch (IOException | StartException e) {
            throw new AssertionError(e);
        }
        for (Store store : stores) {
            Thread.ofPlatform()
                    .daemon()
                    .name("client " + store.name)
                    .start(() -> checkContinuously(store, "", store.seen));
            Thread.ofPlatform()
                    .daemon()
                    .name("waiting " + store.name)
                    .start(() -> checkContinuously(store, "?wait=" + WAIT.toSeconds() + "s", store.waited));
        }
        this.stores.forEach(Store::awaitAllowed);
    }

    private static NodeConfig load(Path file) {
        return switch (ConfigLoader.load(
                ConfigSources.singleFile(file), FlagOverrides.NONE, Map.of(), Features.PLUGINS)) {
            case ConfigResult.Loaded loaded -> loaded.config();
            case ConfigResult.Invalid invalid -> throw new AssertionError(invalid.problems());
        };
    }

    private void checkContinuously(Store store, String query, List<Seen> seen) {
        try (KeepAliveClient client = new KeepAliveClient(node.port())) {
            while (running) {
                long sentNanos = System.nanoTime();
                try {
                    KeepAliveClient.Answer answer = client.get("/check/job/mysql/" + store.name + query);
                    seen.add(new Seen(sentNanos, System.nanoTime(), answer.status(), answer.body()));
                } catch (IOException e) {
                    seen.add(new Seen(sentNanos, System.nanoTime(), 0, e.toString()));
                }
                LockSupport.parkNanos(query.isEmpty() ? PAUSE.toNanos() : 10 * PAUSE.toNanos());
            }
        }
    }

    /** Waits until a server's true lag reaches this value, and all clients have sent several more checks. */
    void awaitLag(MariaDbTestServer server, Duration least) {
        awaitLag(server, least, LIMIT);
    }

    void awaitLag(MariaDbTestServer server, Duration least, Duration limit) {
        var _ = Eventually.eventually(
                "true lag of " + server, limit, () -> truth.currentLag(server), lag -> lag.compareTo(least) >= 0);
        long nanos = System.nanoTime();
        stores.forEach(store -> store.awaitSince(nanos, SOME));
    }

    void awaitCaughtUp(MariaDbTestServer server) {
        var _ = Eventually.eventually(
                "true lag of " + server, LIMIT, () -> truth.currentLag(server), lag -> lag.compareTo(THRESHOLD) < 0);
    }

    /**
     * Call after repairing the cluster. Asserts that all stores allow writes again and that no check was wrongly
     * allowed, and then clears the recorded responses.
     */
    void judge() {
        stores.forEach(Store::awaitAllowed);
        stores.forEach(Store::awaitLongPollAnswered);
        truth.awaitFreshReadings();
        List<String> wrong = new ArrayList<>();
        stores.forEach(store -> wrong.addAll(wronglyAllowed(store)));
        assertThat(wrong.stream().limit(5))
                .as("the first of %d checks that were allowed at a true lag above the threshold", wrong.size())
                .isEmpty();
    }

    private List<String> wronglyAllowed(Store store) {
        List<String> wrong = new ArrayList<>();
        for (Seen answer :
                Stream.concat(store.seen.stream(), store.waited.stream()).toList()) {
            long fromNanos = Math.max(answer.sentNanos, pauses.subtractRunningTime(answer.answeredNanos, KNOWN));
            Duration lag = truth.lagLowerBound(store.hosts, fromNanos, answer.answeredNanos);
            if (answer.isAllowed() && lag.compareTo(THRESHOLD) > 0) {
                wrong.add(store.name + " at " + lag + ": " + answer.body);
            }
        }
        store.seen.clear();
        store.waited.clear();
        return wrong;
    }

    @Override
    public void close() {
        running = false;
        node.close();
        truth.close();
        pauseWatcher.interrupt();
        SharedTestCluster.cluster().heartbeatWriter().setInterval(SharedTestCluster.HEARTBEAT_INTERVAL);
    }
}
