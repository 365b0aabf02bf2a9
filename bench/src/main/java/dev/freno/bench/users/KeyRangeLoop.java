package dev.freno.bench.users;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The loop that people write by hand: one statement for each range of 10,000 keys, and a fixed sleep after each. */
final class KeyRangeLoop implements RunningJob {
    private static final int KEYS = 10_000;

    private final CompletableFuture<Boolean> stopRequest = new CompletableFuture<>();
    private final CompletableFuture<String> outcome = new CompletableFuture<>();

    private KeyRangeLoop() {}

    static KeyRangeLoop start(LatencyBenchDatabase primary, String statement, Duration sleep) {
        KeyRangeLoop loop = new KeyRangeLoop();
        Thread.ofPlatform().daemon().name("loop").start(() -> loop.changeRanges(primary, statement, sleep));
        return loop;
    }

    private void changeRanges(LatencyBenchDatabase primary, String sql, Duration sleep) {
        try (Connection connection = primary.connect();
                Statement statement = connection.createStatement()) {
            for (int from = 0; from < primary.rows() && !stopRequest.isDone(); from += KEYS) {
                statement.executeUpdate(sql + " AND id >= " + from + " AND id < " + (from + KEYS));
                var _ = stopRequest
                        .copy()
                        .completeOnTimeout(false, sleep.toNanos(), TimeUnit.NANOSECONDS)
                        .join();
            }
            outcome.complete("The loop has changed all rows.");
        } catch (SQLException | RuntimeException failed) {
            outcome.completeExceptionally(failed);
        }
    }

    @Override
    public void requireRunning() {
        if (outcome.isDone()) {
            throw RunningJob.endedEarly(outcome.join());
        }
    }

    @Override
    public void close() {
        stopRequest.complete(true);
        var _ = outcome.join();
    }
}
