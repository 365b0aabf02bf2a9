package dev.freno.cli.node;

import dev.freno.server.EmbeddedNode;
import dev.freno.server.config.StoreConfig;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * {@code freno config check --connect}: tests the login to all database servers with a temporary in-process node.
 *
 * <p>If all stores logged in at once on a busy machine, their probes would time out, and healthy servers would be reported as
 * failing. So further stores start only while this process has spare CPU, and a store with a result is no longer probed.
 * That store keeps its connections, so that the check notices if the stores together exceed a server's connection limit.
 */
final class DatabaseConnectionCheck {
    /** A poll that takes this much longer than its pause shows that the process waits for a CPU. */
    private static final Duration LATE_POLL = Duration.ofMillis(50);

    /** This many stores run together however late the polls are. */
    private static final int MIN_RUNNING_STORES = 4;

    private final LongSupplier nanoTime;
    private final Deque<StoreConnectionCheck> waiting;

    /** The started stores that have no result yet. */
    private final List<StoreConnectionCheck> running = new ArrayList<>();

    /** In the order of the configuration. */
    private final Deque<StoreConnectionCheck> unprinted;

    private int punctualPollsInARow;

    private DatabaseConnectionCheck(List<StoreConnectionCheck> checks, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.waiting = new ArrayDeque<>(checks);
        this.unprinted = new ArrayDeque<>(checks);
    }

    /** Prints each server whose probe fails, with the reason and a remedy. Returns true if all probes succeed, and each capacity works. */
    static boolean run(List<StoreConfig> stores, PrintWriter out) throws InterruptedException {
        return run(stores, out, System::nanoTime);
    }

    /** @param nanoTime the clock by which a poll is late */
    static boolean run(List<StoreConfig> stores, PrintWriter out, LongSupplier nanoTime) throws InterruptedException {
        List<StoreConnectionCheck> checks =
                stores.stream().map(StoreConnectionCheck::new).toList();
        boolean countsSessions = checks.stream().anyMatch(StoreConnectionCheck::hasCapacity);
        try (EmbeddedNode node = EmbeddedNode.start(List.of(), event -> {}, countsSessions)) {
            return new DatabaseConnectionCheck(checks, nanoTime).checkAllStores(node, out);
        } catch (IllegalArgumentException unusableStore) {
            out.println("error: " + unusableStore.getMessage());
            return false;
        }
    }

    private boolean checkAllStores(EmbeddedNode node, PrintWriter out) throws InterruptedException {
        boolean isFine = true;
        while (!unprinted.isEmpty()) {
            startFurtherStores(node);
            pollRunningStores(node);
            while (!unprinted.isEmpty() && unprinted.getFirst().hasResult()) {
                isFine &= unprinted.removeFirst().printResult(out);
            }
        }
        return isFine;
    }

    private void startFurtherStores(EmbeddedNode node) {
        int limit = Math.max(MIN_RUNNING_STORES, running.size() + punctualPollsInARow);
        List<StoreConfig> started = new ArrayList<>();
        while (running.size() < limit && !waiting.isEmpty()) {
            running.add(waiting.removeFirst());
            started.add(running.getLast().config());
        }
        if (!started.isEmpty()) {
            node.addStores(started);
        }
    }

    private void pollRunningStores(EmbeddedNode node) throws InterruptedException {
        long lateNanos = nanoTime.getAsLong()
                + StoreConnectionCheck.POLL_INTERVAL.plus(LATE_POLL).toNanos();
        Thread.sleep(StoreConnectionCheck.POLL_INTERVAL);
        running.forEach(store -> store.poll(node));
        running.removeIf(StoreConnectionCheck::hasResult);
        punctualPollsInARow = nanoTime.getAsLong() < lateNanos ? punctualPollsInARow + 1 : 0;
    }
}
