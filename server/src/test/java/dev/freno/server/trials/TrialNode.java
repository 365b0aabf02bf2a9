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
 * A node that watches some stores of the shared lab, two clients for each of them that ask without pause, of which one waits until it
 * may write, and the truth beside them: no check may be allowed while a server of its store is truly further behind than the threshold.
 */
final class TrialNode implements AutoCloseable {
    static final Duration THRESHOLD = Duration.ofSeconds(1);

    /** Of what is known of the true lag. */
    private static final Duration PRECISION = Duration.ofMillis(20);

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration WAIT = Duration.ofSeconds(30);
    /** What was true for so long before an answer, freno could know. */
    private static final Duration KNOWN = Duration.ofMillis(500);

    private static final int SOME = 20;
    private static final Duration PAUSE = Duration.ofMillis(5);

    private final TrueLagMonitor truth;
    private final FrenoServer node;
    private final List<Store> stores;
    private volatile boolean running = true;

    /** An answer to a check, and the times of {@link System#nanoTime()} around it. */
    record Seen(long sentNanos, long answeredNanos, int status, String body) {
        boolean isAllowed() {
            return status == 200;
        }
    }

    /** A store, and what a client is told of it. */
    static final class Store {
        private final String name;
        private final List<MariaDbTestServer> hosts;
        private final List<Seen> seen = new CopyOnWriteArrayList<>();
        /** What a job was told that waits until it may write. */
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

        /** Waits for a check that is refused for this reason: where the machine is busy, another one may hold for a moment. */
        void awaitRefused(String reason) {
            await(reason, answer -> answer.body.contains(reason));
        }

        /** Waits until the job that waits has got its answer. */
        private void awaitLetGo() {
            long fromNanos = System.nanoTime();
            Eventually.eventually(
                    "the end of the wait for " + name,
                    LIMIT,
                    () -> !waited.isEmpty() && waited.getLast().answeredNanos >= fromNanos);
        }

        /** Waits until so many checks that were sent from this instant on are answered, and returns all of those. */
        List<Seen> awaitSince(long nanos, int count) {
            return Eventually.eventually(
                    "answers of " + name,
                    LIMIT,
                    () -> seen.stream().filter(each -> each.sentNanos >= nanos).toList(),
                    answers -> answers.size() >= count);
        }
    }

    /**
     * Starts it; all stores are allowed writes when this returns.
     *
     * @param keys further keys of all stores, each with a comma behind it; none is the default configuration
     */
    TrialNode(String keys, Store... stores) {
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
            Thread.ofPlatform().daemon().name("client " + store.name).start(() -> ask(store, "", store.seen));
            Thread.ofPlatform()
                    .daemon()
                    .name("waiting " + store.name)
                    .start(() -> ask(store, "?wait=" + WAIT.toSeconds() + "s", store.waited));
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

    private void ask(Store store, String query, List<Seen> seen) {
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

    /** Waits until a server is truly so far behind, and all clients have asked some times more. */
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

    /** After the lab is healed: no store refuses for ever, and none was allowed too much. Forgets what was seen. */
    void judge() {
        stores.forEach(Store::awaitAllowed);
        stores.forEach(Store::awaitLetGo);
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
            long fromNanos = Math.max(answer.sentNanos, answer.answeredNanos - KNOWN.toNanos());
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
        SharedTestCluster.cluster().heartbeatWriter().setInterval(SharedTestCluster.HEARTBEAT_INTERVAL);
    }
}
