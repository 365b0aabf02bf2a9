package dev.freno.server.trials;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.server.LocalNode;
import dev.freno.server.LocalNode.JsonResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * Nodes that watch the same stores, and must give the same answers. The first node sees the whole maintenance. A node
 * that is added in the middle has seen nothing of it, just like a restarted node or a new leader.
 */
final class WatchingNodes implements AutoCloseable {
    private static final Duration THRESHOLD = Duration.ofSeconds(1);

    /** How many rounds of checks in a row must be answered alike. A round takes at least 50 ms after the first ones. */
    private static final int ROUNDS = 15;

    private final Map<String, List<DatabaseServer>> stores;
    private final List<LocalNode> nodes = new ArrayList<>();
    private final List<DatabaseServer> skipped = new ArrayList<>();

    /** @param stores the hosts of each store */
    WatchingNodes(Map<String, List<DatabaseServer>> stores) {
        this.stores = stores;
        addRestartedNode();
    }

    void addRestartedNode() {
        String clusters = stores.entrySet().stream()
                .map(store -> LocalNode.clusterJson(
                        store.getKey(),
                        LocalNode.LONG_TIMEOUT_KEYS,
                        store.getValue().stream().map(DatabaseServer::address).toArray(String[]::new)))
                .collect(Collectors.joining(", "));
        String section = """
            "MySQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": %d, "Clusters": {%s}}
            """.formatted(ReplicaSet.USER, ReplicaSet.PASSWORD, THRESHOLD.toSeconds(), clusters);
        LocalNode node = LocalNode.prepareConfigWithKeys("", section).start();
        nodes.add(node);
        node.awaitStatus("/leader-check", 200);
        skipped.forEach(host -> node.awaitStatus("/skip-host/" + host.address(), 200));
    }

    void skip(DatabaseServer host) {
        skipped.add(host);
        nodes.forEach(node -> node.awaitStatus("/skip-host/" + host.address(), 200));
    }

    /** Waits until each node has allowed a write to each store. */
    void awaitFirstPermission() {
        nodes.forEach(node -> stores.keySet().forEach(store -> node.awaitCheckStatus(store, 200)));
    }

    /**
     * Waits until all checks are allowed for many rounds in a row. Rounds count only when one threshold has passed, so
     * that no permission rests on a reading from before this call.
     */
    void awaitLastingPermission() {
        long countsFromNanos = System.nanoTime() + THRESHOLD.toNanos();
        AtomicInteger rounds = new AtomicInteger();
        Eventually.eventually(LocalNode.AWAIT_TIMEOUT, () -> {
            int before = rounds.getAndSet(0);
            boolean counts = System.nanoTime() - countsFromNanos > 0;
            for (Answer answer : checkAll()) {
                assertThat(answer.reply().status()).as(answer::explanation).isEqualTo(200);
            }
            assertThat(rounds.addAndGet(counts ? before + 1 : 0)).as("rounds").isGreaterThanOrEqualTo(ROUNDS);
        });
    }

    /**
     * Asserts that no check is allowed for many rounds, beginning one threshold after this call. The caller has just
     * committed a transaction that a replica of each store cannot apply. A slow machine cannot make this fail.
     */
    void assertLastingRefusal() {
        long behindFromNanos = System.nanoTime() + THRESHOLD.toNanos();
        List<List<Answer>> rounds = new ArrayList<>();
        Eventually.eventually("rounds of checks", () -> {
            if (System.nanoTime() - behindFromNanos > 0) {
                rounds.add(checkAll());
            }
            return rounds.size() >= ROUNDS;
        });
        assertThat(rounds.stream()
                        .flatMap(List::stream)
                        .filter(answer -> answer.reply().status() == 200)
                        .findFirst())
                .as("a 200 while a replica is behind by more than the threshold")
                .isEmpty();
    }

    /** Waits until each node refuses writes to each store because of the lag of this replica. */
    void awaitLagOf(DatabaseServer replica) {
        Eventually.eventually(LocalNode.AWAIT_TIMEOUT, () -> {
            for (Answer answer : checkAll()) {
                assertThat(List.of(answer.reply().reason(), answer.reply().stringField("Host")))
                        .as(answer::explanation)
                        .containsExactly("THRESHOLD_EXCEEDED", replica.address());
            }
        });
    }

    /** Waits until each node refuses writes to each store, for whatever reason. */
    void awaitRefusal() {
        Eventually.eventually(
                LocalNode.AWAIT_TIMEOUT,
                () -> assertThat(checkAll()).noneMatch(answer -> answer.reply().status() == 200));
    }

    /** What {@code freno explain} prints for each node and store. */
    List<String> explanations() {
        return checkAll().stream().map(Answer::explanation).toList();
    }

    private record Answer(int nodeNumber, LocalNode node, String store, JsonResponse reply) {
        String explanation() {
            return "node " + nodeNumber + ": " + node.text("/explain/app/mysql/" + store);
        }
    }

    private List<Answer> checkAll() {
        List<Answer> answers = new ArrayList<>();
        for (LocalNode node : nodes) {
            stores.keySet()
                    .forEach(store -> answers.add(new Answer(nodes.indexOf(node), node, store, node.sendCheck(store))));
        }
        return answers;
    }

    @Override
    public void close() {
        nodes.forEach(LocalNode::close);
    }
}
