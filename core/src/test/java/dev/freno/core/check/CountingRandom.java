package dev.freno.core.check;

import java.util.random.RandomGenerator;

/** A random generator for tests that always returns the same number, and counts the calls. */
final class CountingRandom implements RandomGenerator {
    private final double drawn;
    private int draws;

    CountingRandom(double drawn) {
        this.drawn = drawn;
    }

    int drawCount() {
        return draws;
    }

    @Override
    public double nextDouble() {
        draws++;
        return drawn;
    }

    @Override
    public long nextLong() {
        throw new AssertionError("only nextDouble is expected");
    }
}
