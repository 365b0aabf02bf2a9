package dev.freno.core.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Judges a scene over 30 seeds: each bound must hold for nine in ten, and no seed may have twice the lag or half the
 * speed. Speeds are relative to a node that only compares the lag with the threshold.
 * {@code -Dturns.seed=30} tries the next 30 seeds, and {@code -Dturns.seeds=10} fewer.
 */
record SceneRuns(List<SimulatedStore> runs) {
    private static final int SEEDS = Integer.getInteger("turns.seeds", 30);
    private static final int FIRST_SEED = Integer.getInteger("turns.seed", 0);
    private static final int OUTLIERS = SEEDS / 10;

    static SimulatedStore simulate(long seed, boolean paces, Consumer<SimulatedStore> scene) {
        SimulatedStore store = new SimulatedStore(seed, paces);
        scene.accept(store);
        return store.run();
    }

    static SceneRuns assertLagAndSpeed(double maxLag, double minSpeed, Consumer<SimulatedStore> scene) {
        double plainWork = simulate(0, false, scene).appliedWork();
        SceneRuns all = new SceneRuns(IntStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
                .parallel()
                .mapToObj(seed -> simulate(seed, true, scene))
                .toList());
        List<Double> lags = all.sorted(run -> run.worstLag).reversed();
        List<Double> speeds = all.sorted(run -> run.appliedWork() / plainWork);
        System.out.printf(
                "lag %.2f %.2f %.2f, speed %.2f %.2f (median, nine in ten, worst)%n",
                lags.get(SEEDS / 2), lags.get(OUTLIERS), lags.getFirst(), speeds.get(SEEDS / 2), speeds.get(OUTLIERS));

        assertThat(lags.get(OUTLIERS)).as("lag").isLessThanOrEqualTo(maxLag);
        assertThat(speeds.get(OUTLIERS)).as("speed").isGreaterThanOrEqualTo(minSpeed);
        assertThat(lags.getFirst()).as("worst lag").isLessThanOrEqualTo(2 * maxLag);
        assertThat(speeds.getFirst()).as("worst speed").isGreaterThanOrEqualTo(minSpeed / 2);
        return all;
    }

    void assertBetween(ToDoubleFunction<SimulatedStore> figure, double min, double max) {
        List<Double> values = sorted(figure);
        assertThat(values.get(OUTLIERS)).isGreaterThanOrEqualTo(min);
        assertThat(values.reversed().get(OUTLIERS)).isLessThanOrEqualTo(max);
    }

    private List<Double> sorted(ToDoubleFunction<SimulatedStore> figure) {
        return runs.stream().map(figure::applyAsDouble).sorted().toList();
    }
}
