package dev.freno.bench.workers;

import dev.freno.bench.SimpleHttpClient;
import java.net.InetSocketAddress;
import java.time.Duration;

/**
 * Imitates gh-ost's {@code --throttle-http}. gh-ost polls on one timer and evaluates the answer on another, so its writer
 * goes on for a moment after a refusal. Thread-safe.
 */
final class GhostThrottler {
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(1);
    private static final double POLL_SECONDS = 0.1;
    private static final double THROTTLED_PAUSE_SECONDS = 0.25;

    private final RunClock clock;
    private volatile boolean isThrottled = true;

    private GhostThrottler(RunClock clock) {
        this.clock = clock;
    }

    /** Starts a thread that polls the node until the run ends. */
    static GhostThrottler start(InetSocketAddress node, String checkPath, RunClock clock, RunCounters counters) {
        GhostThrottler throttler = new GhostThrottler(clock);
        Thread.ofPlatform().daemon().start(() -> throttler.poll(node, checkPath, counters));
        return throttler;
    }

    private void poll(InetSocketAddress node, String checkPath, RunCounters counters) {
        try (SimpleHttpClient client = new SimpleHttpClient(node, ANSWER_LIMIT)) {
            while (clock.isRunning()) {
                int status = counters.countRequest(client.head(checkPath)).status();
                clock.sleep(POLL_SECONDS / 2);
                isThrottled = status != 200;
                clock.sleep(POLL_SECONDS / 2);
            }
        }
    }

    void sleepWhileThrottled() {
        while (isThrottled && clock.isRunning()) {
            clock.sleep(THROTTLED_PAUSE_SECONDS);
        }
    }
}
