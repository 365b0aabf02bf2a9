package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("occupies all carrier threads")
class VirtualThreadWatchdogTest {
    private static final CompletableFuture<String> VALUE = new CompletableFuture<>();

    private record SlowClass() {
        static final String CONSTANT = VALUE.join();
    }

    @Test
    void virtualThreadRunsAlthoughAllCarriersWaitForItsResult() throws InterruptedException {
        var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
        int carriers = scheduler.getParallelism();
        try (VirtualThreadWatchdog watchdog = new VirtualThreadWatchdog(Duration.ofMillis(20))) {
            for (int thread = 0; thread < 10 * carriers; thread++) {
                var _ = Thread.startVirtualThread(
                        () -> assertThat(SlowClass.CONSTANT).isNotEmpty());
            }
            eventually("all carriers wait", () -> scheduler.getMountedVirtualThreadCount() >= carriers);
            Thread provider = Thread.startVirtualThread(() -> VALUE.complete("provided"));
            assertThat(provider.join(Duration.ofMillis(100))).isFalse();

            watchdog.start();

            assertThat(provider.join(Duration.ofMinutes(1))).isTrue();
            eventually("the usual number of carriers", () -> scheduler.getParallelism() == carriers);
        } finally {
            VALUE.complete("released by the test");
        }
    }
}
