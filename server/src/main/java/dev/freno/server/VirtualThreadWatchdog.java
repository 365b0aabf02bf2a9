package dev.freno.server;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds carrier threads while no virtual thread gets to run. On Java 25, a virtual thread that waits for a class keeps its
 * carrier. If many probes reach a new class at once, all carriers can wait for a virtual thread that has none, and the node would
 * refuse every write until its restart.
 */
final class VirtualThreadWatchdog implements AutoCloseable {
    static final Duration INTERVAL = Duration.ofSeconds(2);

    private static final int MAX_CARRIERS = 4096;
    private static final Logger LOG = LoggerFactory.getLogger(VirtualThreadWatchdog.class);

    private final Duration interval;

    /** A thread of its own, because the node's timers may be waiting for the same class. */
    private final Thread thread =
            Thread.ofPlatform().daemon().name("freno-carriers").unstarted(this::watch);

    /** @param interval the time between two tests, and for how long a new virtual thread may wait for a carrier */
    VirtualThreadWatchdog(Duration interval) {
        this.interval = interval;
    }

    void start() {
        thread.start();
    }

    private void watch() {
        try {
            while (true) {
                Thread.sleep(interval);
                Thread canary = Thread.startVirtualThread(() -> {});
                if (!canary.join(interval)) {
                    addCarriersUntilEndOf(canary);
                }
            }
        } catch (InterruptedException closed) {
            // The node stops.
        }
    }

    private void addCarriersUntilEndOf(Thread canary) throws InterruptedException {
        var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
        int usual = scheduler.getParallelism();
        int carriers = usual;
        try {
            do {
                carriers = Math.min(MAX_CARRIERS, 4 * carriers);
                scheduler.setParallelism(carriers);
            } while (!canary.join(interval));
            // The canary may have run before the thread for which the others wait.
            Thread.sleep(interval);
        } finally {
            scheduler.setParallelism(usual);
        }
        LOG.info("virtual threads did not run for seconds, and got up to {} carriers instead of {}", carriers, usual);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
