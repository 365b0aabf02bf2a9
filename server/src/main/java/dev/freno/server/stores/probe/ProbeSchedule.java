package dev.freno.server.stores.probe;

import dev.freno.core.reading.LagTrend;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when each metric of one server is probed next. Lag cannot grow faster than the clock, so a reading far below
 * the threshold stays valid for a while, and the next probe can wait. A metric that fails or exceeds its threshold is
 * probed once in every interval.
 *
 * <p>Guarded by the store's lock.
 */
public final class ProbeSchedule {
    /** A new or recovered server is probed in every interval for this long, even if its lag is low. */
    private static final long WARM_UP_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * The pause before a replica's next probe is at most the time that its lag needs to reach the threshold, divided by
     * this number. With a lag of 0 s and a threshold of 1 s, the pause is at most 0.5 s.
     */
    private static final int PAUSE_DIVISOR = 2;

    /** A safety margin for a probe's round trip, so that the result arrives before the previous reading expires. */
    private static final long ROUND_TRIP_MARGIN_NANOS = Duration.ofMillis(20).toNanos();

    /**
     * The time reserved for a slow probe is the time that the lag needs to reach the threshold, divided by this number,
     * and at most the probe timeout.
     */
    private static final int RESERVE_DIVISOR = 4;

    private static final double NANOS_PER_SECOND = 1e9;

    /** Caps computed durations, so that a huge threshold does not overflow into a due time in the past. */
    private static final double LONGEST_NANOS = Duration.ofDays(365).toNanos();

    /** The needs of a store's recent checks, which determine how often its hosts are probed. Thread-safe. */
    @FunctionalInterface
    public interface ClientDemand {
        /**
         * Returns the lowest custom threshold that recent checks passed for the first metric; infinity if there was
         * none.
         */
        double lowestThreshold(long nowNanos);

        /**
         * Returns whether a client has recently requested the store's load, as a job does to slow down before a
         * refusal.
         */
        default boolean isLoadRequested(long nowNanos) {
            return false;
        }
    }

    private final List<MetricSpec> metrics;
    private final ProbeSettings settings;
    private final ClientDemand demand;
    private final long[] dueNanos;
    /**
     * For each metric, until when its last good reading is cached, and so stays valid even if the server fails. Never
     * later than the metric's next probe.
     */
    private final long[] cachedUntilNanos;

    private long warmUpEndNanos = Long.MAX_VALUE;

    public ProbeSchedule(List<MetricSpec> metrics, ProbeSettings settings, ClientDemand demand) {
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

    /** Moves the next probe of every metric to the given instant, or to the end of the metric's cache time if later. */
    public void probeAt(long atNanos) {
        for (int metric = 0; metric < dueNanos.length; metric++) {
            probeAt(metric, atNanos);
        }
    }

    public void probeAt(int metric, long atNanos) {
        dueNanos[metric] = Math.max(atNanos, cachedUntilNanos[metric]);
    }

    /** Ends the cache time of a metric's last reading. */
    public void expireCachedReading(int metric) {
        cachedUntilNanos[metric] = Long.MIN_VALUE;
    }

    /**
     * Records a lost connection, so that for a second after the server returns it is probed in every interval, even if
     * its lag is low.
     */
    public void restartWarmUp() {
        warmUpEndNanos = Long.MAX_VALUE;
    }

    /**
     * Schedules the next probe of a metric after a probe has finished.
     *
     * @param reading null if the probe gave no reading by itself
     * @param intervalNanos the present probe interval
     */
    public void scheduleAfterProbe(
            int metric, @Nullable Reading reading, long askedNanos, long nowNanos, long intervalNanos) {
        dueNanos[metric] = nextSlotNanos(askedNanos, nowNanos, intervalNanos);
        if (reading == null) {
            return;
        }
        if (!(reading instanceof Value value)) {
            warmUpEndNanos = Long.MAX_VALUE;
            expireCachedReading(metric);
            return;
        }
        warmUpEndNanos = Math.min(warmUpEndNanos, nowNanos + WARM_UP_NANOS);
        long latest = latestProbeNanos(metric, value, nowNanos - askedNanos);
        // A lag at or above the threshold is not cached, so that recovery is noticed at once.
        boolean isBehind = isClockBoundedLag(metrics.get(metric), value) && nanosUntilThreshold(metric, value) == 0;
        long cachedUntil = isBehind
                ? value.atNanos()
                : Math.min(value.atNanos() + settings.cache().toNanos(), latest);
        long soonest = value.atNanos() + (nowNanos >= warmUpEndNanos ? allowedPauseNanos(metric, value) : 0);
        dueNanos[metric] = Math.max(dueNanos[metric], Math.max(soonest, cachedUntil));
        if (intervalNanos <= settings.interval().toNanos()) {
            dueNanos[metric] = Math.min(dueNanos[metric], latest);
        }
        cachedUntilNanos[metric] = cachedUntil;
    }

    /**
     * Returns when the next probe is due, counted in whole intervals from the start of the last probe, so that a slow
     * probe does not delay later ones. Intervals that have already passed are skipped.
     */
    private static long nextSlotNanos(long askedNanos, long nowNanos, long intervalNanos) {
        return askedNanos + intervalNanos * (1 + (nowNanos - askedNanos) / intervalNanos);
    }

    /**
     * Returns for how long the probes of a replica can pause because its lag is far below the threshold. Returns 0 if
     * freno needs frequent samples to compute the lag's trend: to predict the lag, or because a client has requested
     * the store's load.
     */
    private long allowedPauseNanos(int metric, Value value) {
        MetricSpec spec = metrics.get(metric);
        boolean isFarBelow = isClockBoundedLag(spec, value)
                && value.value() <= LagTrend.HARMLESS_LAG_FRACTION * lowestThreshold(metric, value.atNanos());
        return isFarBelow && !spec.foresight() && !demand.isLoadRequested(value.atNanos())
                ? Math.min(
                        nanosUntilThreshold(metric, value) / PAUSE_DIVISOR,
                        Math.min(settings.maxInterval().toNanos(), spec.freshnessNanos() / PAUSE_DIVISOR))
                : 0;
    }

    private static boolean isClockBoundedLag(MetricSpec spec, Value value) {
        return spec.isAgeOfLastWrite() && !value.mayJump();
    }

    /**
     * Returns the latest instant at which the next probe may start, so that even a slow answer arrives before the
     * replica's lag could exceed the threshold.
     */
    private long latestProbeNanos(int metric, Value value, long answerNanos) {
        long left = isClockBoundedLag(metrics.get(metric), value) ? nanosUntilThreshold(metric, value) : 0;
        long slowNanos = Math.min(left / RESERVE_DIVISOR, settings.deadline().toNanos());
        long spare = Math.max(2 * answerNanos + ROUND_TRIP_MARGIN_NANOS, slowNanos);
        return left == 0 ? Long.MAX_VALUE : value.atNanos() + Math.max(ROUND_TRIP_MARGIN_NANOS / 2, left - spare);
    }

    /**
     * Returns for how long after a reading the lag is certain to stay within the lowest threshold in use, since lag
     * grows by at most one second per second; 0 if the lag is above that threshold.
     */
    private long nanosUntilThreshold(int metric, Value value) {
        double left = Math.max(0, lowestThreshold(metric, value.atNanos()) - value.value());
        return (long) Math.min(left * NANOS_PER_SECOND, LONGEST_NANOS);
    }

    /**
     * Returns a metric's configured threshold or, for the store's first metric, a lower threshold that recent read
     * checks have requested.
     */
    private double lowestThreshold(int metric, long nowNanos) {
        double own = metrics.get(metric).threshold();
        return metric == 0 ? Math.min(own, demand.lowestThreshold(nowNanos)) : own;
    }
}
