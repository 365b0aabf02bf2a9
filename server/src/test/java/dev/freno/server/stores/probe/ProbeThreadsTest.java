package dev.freno.server.stores.probe;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class ProbeThreadsTest {
    private static final long MILLI = Duration.ofMillis(1).toNanos();

    /** Regression: every reload made the stores whose primary is behind a firewall refuse writes for another minute. */
    @Test
    void unreachableSinceIsTheFirstOfConsecutiveTimeouts() {
        InstanceKey db = new InstanceKey("db", 3306);
        long minute = Duration.ofMinutes(1).toNanos();
        try (ProbeThreads threads = new ProbeThreads(() -> new Moment(0, 0))) {
            assertThat(threads.recordNoResponse(db, MILLI)).isEqualTo(MILLI);
            assertThat(threads.recordNoResponse(db, minute)).isEqualTo(MILLI);
            assertThat(threads.recordNoResponse(db, 3 * minute))
                    .as("nobody has tried for long")
                    .isEqualTo(3 * minute);
            threads.recordResponse(db);
            assertThat(threads.recordNoResponse(db, 4 * minute)).isEqualTo(4 * minute);
        }
    }

    /**
     * Regression: hundreds of runnable platform threads starved the JIT compiler, the responses to checks, and the
     * holders of locks.
     */
    @Test
    void allProbesMoveToVirtualThreadsAboveThePlatformThreadLimit() {
        Queue<Boolean> virtual = new ConcurrentLinkedQueue<>();
        CountDownLatch begun = new CountDownLatch(ProbeThreads.MAX_PLATFORM + 1);
        CountDownLatch settled = new CountDownLatch(ProbeThreads.MAX_PLATFORM + 1);
        try (ProbeThreads threads = new ProbeThreads(() -> new Moment(0, 0))) {
            Runnable server = new Runnable() {
                @Override
                public void run() {
                    begun.countDown();
                    awaitQuietly(begun);
                    if (threads.shouldSwitchVirtualOrPlatform(false)) {
                        threads.start("server", this);
                    } else {
                        virtual.add(Thread.currentThread().isVirtual());
                        settled.countDown();
                        awaitQuietly(settled);
                    }
                }
            };
            for (int i = 0; i <= ProbeThreads.MAX_PLATFORM; i++) {
                threads.start("server", server);
            }
            eventually("all have a thread", () -> virtual.size() > ProbeThreads.MAX_PLATFORM);
            assertThat(virtual).doesNotContain(false);
        }
    }

    /**
     * Regression: the primary's probe was queued behind those of its replicas, so no replica could be proven to be
     * close to the primary.
     */
    @Test
    void primarysProbeMovesToAPlatformThread() throws Exception {
        CompletableFuture<Boolean> virtual = new CompletableFuture<>();
        try (ProbeThreads threads = new ProbeThreads(() -> new Moment(0, 0))) {
            Runnable primary = new Runnable() {
                @Override
                public void run() {
                    if (threads.shouldSwitchVirtualOrPlatform(true)) {
                        threads.start("primary", true, this);
                    } else {
                        virtual.complete(Thread.currentThread().isVirtual());
                    }
                }
            };
            Thread.ofVirtual().start(primary);
            assertThat(virtual.get()).isFalse();
        }
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException over) {
            Thread.currentThread().interrupt();
        }
    }
}
