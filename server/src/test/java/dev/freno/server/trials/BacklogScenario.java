package dev.freno.server.trials;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.server.LocalNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;

/**
 * A node with three stores of the same servers. The stores {@code seeded} and {@code listed} have {@code Foresight}, and
 * {@code lag-only} has not. Their threshold is a minute, so only the backlog can hold a job during a test.
 */
final class BacklogScenario implements AutoCloseable {
    private static final List<String> WITH_FORESIGHT = List.of("seeded", "listed");
    private static final String ALLOWED = "{\"StatusCode\":200,";
    private static final int CHUNK_BYTES = 4_000_000;

    /** At the speed that freno assumes for a replica, these chunks keep a full backlog full for twenty seconds. */
    private static final int SPARE_CHUNKS = 5;

    private final SeededNode node;
    private final String type;

    private BacklogScenario(Path directory, String section, DatabaseServer primary, String listedKeys) {
        type = section.toLowerCase(Locale.ROOT);
        node = SeededNode.startAlone(
                directory, """
                {"%1$s": {"User": "watcher", "Password": "secret", "ThrottleThreshold": 60, %2$s, "Clusters": {
                  "seeded": {"Foresight": true, "ReplicationSettings": {"Seeds": ["%3$s"]}},
                  "listed": {"Foresight": true, %4$s},
                  "lag-only": {"ReplicationSettings": {"Seeds": ["%3$s"]}}}}}
                """.formatted(section, LocalNode.LONG_TIMEOUT_KEYS, primary.address(), listedKeys));
    }

    /** The store {@code listed} reads the heartbeat in {@code app.beat}, and has to find the primary itself. */
    static BacklogScenario ofMySql(Path directory, DatabaseServer primary, DatabaseServer replica) {
        return new BacklogScenario(directory, "MySQL", primary, """
                "MetricQuery": "heartbeat-utc:app.beat", "Ask": "replicas", "StaticHostsSettings": {"Hosts": ["%s"]}
                """.formatted(replica.address()));
    }

    /** The store {@code listed} logs in to the standby, whereas {@code seeded} watches the standby through the primary. */
    static BacklogScenario ofPostgres(Path directory, DatabaseServer primary, DatabaseServer standby) {
        return new BacklogScenario(
                directory, "PostgreSQL", primary, """
                "StaticHostsSettings": {"Hosts": ["%s", "%s"]}
                """.formatted(primary.address(), standby.address()));
    }

    /** Waits until plain checks are allowed, and turns are granted. */
    void awaitAllAllowed(Runnable writeHeartbeat) {
        for (String store : List.of("seeded", "listed", "lag-only")) {
            eventually(Eventually.DEFAULT_TIMEOUT, () -> {
                writeHeartbeat.run();
                assertThat(check("plain", store)).as(store).startsWith(ALLOWED);
                assertThat(check("early", store + "?worker=w1")).as(store).startsWith(ALLOWED);
            });
        }
    }

    /** Writes beside a stalled replica, and expects that only writing jobs are held. */
    void writeUntilJobsAreHeld(IntConsumer writeBytes) {
        // The limit keeps a failing test from filling the disk.
        AtomicInteger remainingChunks = new AtomicInteger(40);
        eventually(Eventually.DEFAULT_TIMEOUT, () -> {
            if (remainingChunks.getAndDecrement() > 0) {
                writeBytes.accept(CHUNK_BYTES);
            }
            expectPlainChecksRefused();
        });
        for (int i = 0; i < SPARE_CHUNKS; i++) {
            writeBytes.accept(CHUNK_BYTES);
            eventually(Eventually.DEFAULT_TIMEOUT, this::expectPlainChecksRefused);
        }
        for (String store : WITH_FORESIGHT) {
            // This app has not had a turn yet, so its window is not what holds it.
            assertThat(check("late", store + "?worker=w2")).as(store).contains("NO_TURN");
            assertThat(node.send("GET", "/check-read/reader/" + type + "/" + store + "/60"))
                    .as(store)
                    .startsWith(ALLOWED);
        }
        assertThat(check("plain", "lag-only")).startsWith(ALLOWED);
    }

    private void expectPlainChecksRefused() {
        assertThat(WITH_FORESIGHT.stream().map(store -> check("plain", store)))
                .allSatisfy(answer -> assertThat(answer).contains("THRESHOLD_AHEAD", "Backlog: "));
    }

    private String check(String app, String storeAndQuery) {
        return node.send("GET", "/check/" + app + "/" + type + "/" + storeAndQuery);
    }

    @Override
    public void close() {
        node.close();
    }
}
