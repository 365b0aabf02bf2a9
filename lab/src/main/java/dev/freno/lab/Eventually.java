package dev.freno.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Polls until a condition holds or a time limit passes, for tests that wait for another process or thread. The polling
 * interval grows from 10 ms to 50 ms. An interrupt ends the wait with an error. The condition is tested once more after
 * the limit, so that a slow machine does not fail a condition that holds.
 */
public final class Eventually {
    /** The default time limit for waiting on a condition, which is long enough for a busy machine. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

    private static final long MIN_PAUSE_NANOS = Duration.ofMillis(10).toNanos();
    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(50).toNanos();

    private Eventually() {}

    /** A test assertion that is retried until it passes. It throws as long as the expected condition does not hold. */
    @FunctionalInterface
    public interface RetriedAssertion {
        void run() throws Exception;
    }

    /**
     * Repeats the assertion until it passes.
     *
     * @throws AssertionError after the time limit, with the message and cause of the last failure
     */
    public static void eventually(Duration limit, RetriedAssertion check) {
        long begin = System.nanoTime();
        long deadline = begin + limit.toNanos();
        while (true) {
            boolean last = System.nanoTime() - deadline >= 0;
            try {
                check.run();
                return;
            } catch (Exception | AssertionError e) {
                if (last) {
                    throw new AssertionError("not within " + limit + ": " + e, e);
                }
            }
            LockSupport.parkNanos(Math.clamp((System.nanoTime() - begin) / 16, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS));
            if (Thread.currentThread().isInterrupted()) {
                throw new AssertionError("interrupted while waiting");
            }
        }
    }

    /**
     * Polls a value until the value matches the predicate, and returns that value.
     *
     * @param description describes the value in the failure message
     * @throws AssertionError after the time limit, with the last value or the last error in the message
     */
    public static <T> T eventually(String description, Duration limit, Callable<T> value, Predicate<? super T> wanted) {
        List<T> found = new ArrayList<>();
        eventually(limit, () -> {
            T current = value.call();
            if (!wanted.test(current)) {
                throw new AssertionError(description + ", last seen: " + current);
            }
            found.add(current);
        });
        return found.getFirst();
    }

    /** Polls until the condition is true, and throws an {@link AssertionError} after the time limit. */
    public static void eventually(String description, Duration limit, Callable<Boolean> condition) {
        var _ = eventually(description, limit, condition, (Boolean holds) -> holds);
    }

    /**
     * Polls until the condition is true, and throws an {@link AssertionError} after the default limit of one minute.
     */
    public static void eventually(String description, Callable<Boolean> condition) {
        eventually(description, DEFAULT_TIMEOUT, condition);
    }

    /**
     * Polls until the condition is true, and runs the invariant's assertions before each poll. A failed invariant ends
     * the wait, whereas a failed assertion within a condition is retried.
     */
    public static void awaitWithInvariant(String description, Callable<Boolean> condition, Runnable invariant) {
        List<AssertionError> violations = new ArrayList<>();
        eventually(description, () -> {
            try {
                invariant.run();
            } catch (AssertionError violation) {
                violations.add(violation);
                return true;
            }
            return condition.call();
        });
        if (!violations.isEmpty()) {
            throw violations.getFirst();
        }
    }
}
