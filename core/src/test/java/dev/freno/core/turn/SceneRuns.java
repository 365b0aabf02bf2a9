package dev.freno.core.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Judges a scene over 30 seeds: each bound must hold for nine in ten, and no seed may miss it by a factor of two. Each
 * figure goes into the {@link SceneTable}. {@code -Dturns.seed=30} tries the next 30 seeds, and {@code -Dturns.seeds=10}
 * fewer.
 */
record SceneRuns(List<SimulatedStore> runs) {
    private static final int SEEDS = Integer.getInteger("turns.seeds", 30);
    private static final int FIRST_SEED = Integer.getInteger("turns.seed", 0);

    static final boolean HAS_DEFAULT_SEEDS = SEEDS == 30 && FIRST_SEED == 0;

    static SimulatedStore simulate(long seed, boolean paces, Consumer<SimulatedStore> scene) {
        SimulatedStore store = new SimulatedStore(seed, paces);
        scene.accept(store);
        return store.run();
    }

    static SceneRuns of(Consumer<SimulatedStore> scene) {
        return of(SEEDS, scene);
    }

    /** For scenes that take long to simulate. */
    static SceneRuns ofFewerSeeds(Consumer<SimulatedStore> scene) {
        return of(Math.ceilDiv(SEEDS, 3), scene);
    }

    private static SceneRuns of(int seeds, Consumer<SimulatedStore> scene) {
        return new SceneRuns(IntStream.range(FIRST_SEED, FIRST_SEED + seeds)
                .parallel()
                .mapToObj(seed -> simulate(seed, true, scene))
                .toList());
    }

    /** The speed is relative to a node that only compares the lag with the threshold. */
    static SceneRuns assertLagAndSpeed(double maxLag, double minSpeed, Consumer<SimulatedStore> scene) {
        double plainWork = simulate(0, false, scene).appliedWork();
        return of(scene)
                .assertAtMost("lag", run -> run.worstLag, maxLag)
                .assertAtLeast("speed", run -> run.appliedWork() / plainWork, minSpeed);
    }

    /** Adds a figure to the table, without a bound. Lower values are better. */
    SceneRuns show(String name, ToDoubleFunction<SimulatedStore> figure) {
        SceneTable.addFigure(name, median(figure), sorted(figure).reversed().get(runs.size() / 10));
        return this;
    }

    SceneRuns assertAtMost(String name, ToDoubleFunction<SimulatedStore> figure, double max) {
        show(name, figure);
        List<Double> values = sorted(figure).reversed();
        assertThat(values.get(runs.size() / 10)).as(name).isLessThanOrEqualTo(max);
        assertThat(values.getFirst()).as("worst " + name).isLessThanOrEqualTo(2 * max);
        return this;
    }

    SceneRuns assertAtLeast(String name, ToDoubleFunction<SimulatedStore> figure, double min) {
        List<Double> values = sorted(figure);
        SceneTable.addFigure(name, median(figure), values.get(runs.size() / 10));
        assertThat(values.get(runs.size() / 10)).as(name).isGreaterThanOrEqualTo(min);
        assertThat(values.getFirst()).as("worst " + name).isGreaterThanOrEqualTo(min / 2);
        return this;
    }

    void assertBetween(String name, ToDoubleFunction<SimulatedStore> figure, double min, double max) {
        show(name, figure);
        List<Double> values = sorted(figure);
        assertThat(values.get(runs.size() / 10)).as(name).isGreaterThanOrEqualTo(min);
        assertThat(values.reversed().get(runs.size() / 10)).as(name).isLessThanOrEqualTo(max);
    }

    double median(ToDoubleFunction<SimulatedStore> figure) {
        return sorted(figure).get(runs.size() / 2);
    }

    private List<Double> sorted(ToDoubleFunction<SimulatedStore> figure) {
        return runs.stream().map(figure::applyAsDouble).sorted().toList();
    }
}
