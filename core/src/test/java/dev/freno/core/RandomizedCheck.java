package dev.freno.core;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Runs a property-based test with many random inputs. The seeds are the same in every run. A failure reports its seed,
 * and {@code -Dproperty.seed=N} repeats the test with that seed only.
 */
public final class RandomizedCheck {
    /** The system property that names the only seed to run. */
    public static final String SEED = "property.seed";

    private RandomizedCheck() {}

    /** Runs the assertions once for each seed from 1 to {@code runs}. An exception fails the test. */
    public static void runWithSeeds(int runs, Consumer<RandomGenerator> check) {
        Long only = Long.getLong(SEED);
        if (only != null) {
            checkSeed(only, check);
            return;
        }
        for (long seed = 1; seed <= runs; seed++) {
            checkSeed(seed, check);
        }
    }

    /** Returns a random element of the list, with equal probability for each. */
    public static <T> T pickRandom(List<T> values, RandomGenerator random) {
        return values.get(random.nextInt(values.size()));
    }

    private static void checkSeed(long seed, Consumer<RandomGenerator> check) {
        try {
            check.accept(new SplittableRandom(seed));
        } catch (RuntimeException | AssertionError failed) {
            throw new AssertionError("fails with seed " + seed + " (repeat it by -D" + SEED + "=" + seed + ")", failed);
        }
    }
}
