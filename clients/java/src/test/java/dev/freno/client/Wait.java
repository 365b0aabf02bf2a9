package dev.freno.client;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Lets a test wait until another thread has made a condition true. */
public final class Wait {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private Wait() {}

    public static void until(String what, BooleanSupplier condition) {
        long end = System.nanoTime() + LIMIT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > end) {
                throw new AssertionError("not within " + LIMIT.toSeconds() + " s: " + what);
            }
            try {
                Thread.sleep(2);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
