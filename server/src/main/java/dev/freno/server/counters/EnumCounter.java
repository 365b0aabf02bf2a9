package dev.freno.server.counters;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** A counter for each constant of an enum. Thread-safe. */
public final class EnumCounter<E extends Enum<E>> {
    private final Map<E, LongAdder> counts;

    public EnumCounter(Class<E> type) {
        counts = new EnumMap<>(type);
        for (E constant : type.getEnumConstants()) {
            counts.put(constant, new LongAdder());
        }
    }

    public void add(E constant, long more) {
        Objects.requireNonNull(counts.get(constant)).add(more);
    }

    long get(E constant) {
        return Objects.requireNonNull(counts.get(constant)).sum();
    }

    long sum() {
        return counts.values().stream().mapToLong(LongAdder::sum).sum();
    }

    /** Writes one metric sample per enum constant, with the constant's lower-case name as the last label. */
    public void writeMetrics(MetricWriter metrics, String metric, String... firstLabel) {
        counts.forEach((constant, count) -> {
            String name = constant.name().toLowerCase(Locale.ROOT);
            metrics.addSample(
                    metric,
                    count.sum(),
                    firstLabel.length == 0 ? new String[] {name} : new String[] {firstLabel[0], name});
        });
    }
}
