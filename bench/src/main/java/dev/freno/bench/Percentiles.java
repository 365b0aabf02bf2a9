package dev.freno.bench;

import java.util.Collection;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/** A sorted sample of measurements that yields percentiles. {@code toString} assumes milliseconds. Immutable. */
public final class Percentiles {
    private final double[] sorted;

    public Percentiles(Collection<Double> values) {
        if (values.isEmpty()) {
            throw new IllegalArgumentException("nothing was measured");
        }
        sorted = values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
    }

    /** Collects one figure, such as the duration, from each benchmark result, for computing percentiles. */
    public static <T> Percentiles of(Collection<T> results, ToDoubleFunction<T> figure) {
        return new Percentiles(results.stream().map(figure::applyAsDouble).toList());
    }

    /** Returns the nearest-rank percentile for a fraction between 0 and 1; for example, 0.99 gives the p99. */
    public double percentile(double share) {
        return sorted[Math.max(0, (int) Math.ceil(share * sorted.length) - 1)];
    }

    public double mean() {
        return DoubleStream.of(sorted).average().orElseThrow();
    }

    public double median() {
        return percentile(0.5);
    }

    public double max() {
        return percentile(1);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "n %d  min %.1f  p50 %.1f  p90 %.1f  max %.1f ms",
                sorted.length,
                percentile(0),
                median(),
                percentile(0.9),
                max());
    }
}
