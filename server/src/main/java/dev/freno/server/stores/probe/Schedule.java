package dev.freno.server.stores.probe;

import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.reading.Trend;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * When a server is asked for each metric again. An age cannot grow faster than the clock, so that a reading says for how long the
 * lag stays within the threshold at least: a server far below it is left in peace for a while. What gives no value, or one above
 * the threshold, is asked once in each interval.
 *
 * <p>Confined to the server's thread.
 */
public final class Schedule {
    /** A server that has just come, or come back, is asked once in each interval for this long. */
    private static final long SETTLING_NANOS = Duration.ofSeconds(1).toNanos();

    /** Of the time for which a lag is known to stay within the threshold, the part after which it is worth a look. */
    private static final int PARTS = 2;

    /** What a probe may take beyond the time of the last one, to be back before a proof ends. */
    private static final long SPARE_NANOS = Duration.ofMillis(20).toNanos();

    /** Of the time for which a lag is known to stay within the threshold, the part that is kept for a slow answer. */
    private static final int SLOW_PARTS = 4;

    private static final double NANOS = 1e9;

    /** Thresholds that mean "never" must not lead around to the past. */
    private static final double LONGEST_NANOS = Duration.ofDays(365).toNanos();

    /** What clients wanted to know of a store lately: how closely its hosts are looked at depends on it. Thread-safe. */
    @FunctionalInterface
    public interface Demand {
        /** The lowest threshold of their own that they brought, for the first metric; infinite where they brought none. */
        double lowestThreshold(long nowNanos);

        /** Whether they asked how near the store is to its thresholds, as a job does that slows down in time. */
        default boolean wantsLoad(long nowNanos) {
            return false;
        }
    }

    private final List<MetricSpec> metrics;
    private final ProbeSettings settings;
    private final Demand demand;
    private final long[] dueNanos;
    /** Until when a good reading stands, whatever becomes of the server. Never later than the server is due. */
    private final long[] cachedUntilNanos;

    private long settledNanos = Long.MAX_VALUE;

    public Schedule(List<MetricSpec> metrics, ProbeSettings settings, Demand demand) {
        this.metrics = metrics;
        this.settings = settings;
        this.demand = demand;
        this.dueNanos = new long[metrics.size()];
        this.cachedUntilNanos = new long[metrics.size()];
        Arrays.fill(dueNanos, Long.MIN_VALUE);
        Arrays.fill(cachedUntilNanos, Long.MIN_VALUE);
    }

    public long dueNanos(int metric) {
        return dueNanos[metric];
    }

    public boolean isCached(int metric, long nowNanos) {
        return nowNanos < cachedUntilNanos[metric];
    }

    /** Asks for all metrics at this instant, sooner or later than planned, but for those that are cached. */
    public void askAt(long atNanos) {
        for (int metric = 0; metric < dueNanos.length; metric++) {
            askAt(metric, atNanos);
        }
    }

    public void askAt(int metric, long atNanos) {
        dueNanos[metric] = Math.max(atNanos, cachedUntilNanos[metric]);
    }

    /** The last reading says nothing any more. */
    public void discard(int metric) {
        cachedUntilNanos[metric] = Long.MIN_VALUE;
    }

    /** There is no connection: what is asked again is new. */
    public void unsettle() {
        settledNanos = Long.MAX_VALUE;
    }

    /**
     * There was an answer.
     *
     * @param reading null if the answer alone gives no reading
     * @param intervalNanos how often the server is asked at present
     */
    public void read(int metric, @Nullable Reading reading, long askedNanos, long nowNanos, long intervalNanos) {
        dueNanos[metric] = next(askedNanos, nowNanos, intervalNanos);
        if (reading == null) {
            return;
        }
        if (!(reading instanceof Value value)) {
            settledNanos = Long.MAX_VALUE;
            discard(metric);
            return;
        }
        settledNanos = Math.min(settledNanos, nowNanos + SETTLING_NANOS);
        long latest = latestNanos(metric, value, nowNanos - askedNanos);
        // A lag that may have passed the threshold is of no use to anybody.
        boolean isBehind = isAge(metrics.get(metric), value) && leftNanos(metric, value) == 0;
        long cachedUntil = isBehind
                ? value.atNanos()
                : Math.min(value.atNanos() + settings.cache().toNanos(), latest);
        long soonest = value.atNanos() + (nowNanos >= settledNanos ? restNanos(metric, value) : 0);
        dueNanos[metric] = Math.max(dueNanos[metric], Math.max(soonest, cachedUntil));
        if (intervalNanos <= settings.interval().toNanos()) {
            dueNanos[metric] = Math.min(dueNanos[metric], latest);
        }
        cachedUntilNanos[metric] = cachedUntil;
    }

    /** A fixed grid, so that a slow answer does not shift those after it; what was missed is left out. */
    private static long next(long askedNanos, long nowNanos, long intervalNanos) {
        return askedNanos + intervalNanos * (1 + (nowNanos - askedNanos) / intervalNanos);
    }

    /** For how long the server is left in peace. Where a lag goes can only be told of one that is looked at closely. */
    private long restNanos(int metric, Value value) {
        MetricSpec spec = metrics.get(metric);
        boolean isFarBelow =
                isAge(spec, value) && value.value() <= Trend.LITTLE_LAG * lowestThreshold(metric, value.atNanos());
        return isFarBelow && !spec.foresight() && !demand.wantsLoad(value.atNanos())
                ? Math.min(
                        leftNanos(metric, value) / PARTS,
                        Math.min(settings.longest().toNanos(), spec.freshnessNanos() / PARTS))
                : 0;
    }

    private static boolean isAge(MetricSpec spec, Value value) {
        return spec.isAge() && !value.mayJump();
    }

    /** The last instant to ask at, so that the answer is there before the lag could have passed the threshold, even a slow one. */
    private long latestNanos(int metric, Value value, long answerNanos) {
        long left = isAge(metrics.get(metric), value) ? leftNanos(metric, value) : 0;
        long slowNanos = Math.min(left / SLOW_PARTS, settings.deadline().toNanos());
        long spare = Math.max(2 * answerNanos + SPARE_NANOS, slowNanos);
        return left == 0 ? Long.MAX_VALUE : value.atNanos() + Math.max(SPARE_NANOS / 2, left - spare);
    }

    /** For how long after it was read a lag is within each threshold that somebody asks with; 0 if it is not. */
    private long leftNanos(int metric, Value value) {
        double left = Math.max(0, lowestThreshold(metric, value.atNanos()) - value.value());
        return (long) Math.min(left * NANOS, LONGEST_NANOS);
    }

    /** Read checks bring thresholds of their own for the first metric. */
    private double lowestThreshold(int metric, long nowNanos) {
        double own = metrics.get(metric).threshold();
        return metric == 0 ? Math.min(own, demand.lowestThreshold(nowNanos)) : own;
    }
}
