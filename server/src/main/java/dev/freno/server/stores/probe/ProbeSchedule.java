package dev.freno.server.stores.probe;

import dev.freno.core.reading.LagTrend;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides when each metric of one server is probed next. Lag cannot grow faster than the clock, so a lag far below the
 * threshold stays valid for a while, and the next probe can wait. A metric that fails, or a lag at or above its
 * threshold, is probed once in every interval. A metric that can jump, such as the number of running threads, is probed
 * once in every interval unless {@code CacheMillis} delays the probe.
 *
 * <p>Guarded by the store's lock.
 */
public final class ProbeSchedule {
    /**
     * After a server is added or reconnected, it is probed at the full rate for this long. Only then may a low lag
     * reduce the probe rate.
     */
    private static final long WARM_UP_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * The pause before a replica's next probe is at most the time that its lag needs to reach the threshold, divided by
     * this number. With a lag of 0 s and a threshold of 1 s, the pause is at most 0.5 s.
     */
    private static final int PAUSE_DIVISOR = 2;

    /** A safety margin for a probe's round trip, so that the result arrives before the previous reading expires. */
    private static final long ROUND_TRIP_MARGIN_NANOS = Duration.ofMillis(20).toNanos();

    /**
     * Limits how early a probe starts in case the server answers slowly. The head start is the time that the lag needs
     * to reach the threshold, divided by this number, and at most the probe timeout.
     */
    private static final int RESERVE_DIVISOR = 4;

    private static final double NANOS_PER_SECOND = 1e9;

    /** Caps computed durations, so that a huge threshold does not overflow into a due time in the past. */
    private static final double LONGEST_NANOS = Duration.ofDays(365).toNanos();

    private final List<MetricSpec> metrics;
    private final ProbeSettings settings;
    /** Returns the lowest threshold that clients have recently sent for the store's first metric, at a given instant. */
    private final LongToDoubleFunction requestedThreshold;

    private final long[] dueNanos;
    /**
     * For each metric, until when its last good reading may be reused ({@code CacheMillis}), even if the server fails
     * meanwhile. Never later than the metric's next probe.
     */
    private final long[] cachedUntilNanos;

    private long warmUpEndNanos = Long.MAX_VALUE;

    public ProbeSchedule(List<MetricSpec> metrics, ProbeSettings settings, LongToDoubleFunction requestedThreshold) {
        this.metrics = metrics;
        this.settings = settings;
        this.requestedThreshold = requestedThreshold;
        this.dueNanos = new long[metrics.size()];
        this.cachedUntilNanos = new long[metrics.size()];
        Arrays.fill(dueNanos, Long.MIN_VALUE);
        Arrays.fill(cachedUntilNanos, Long.MIN_VALUE);
    }

    public long nextProbeDueNanos(int metric) {
        return dueNanos[metric];
    }

    public boolean isReadingCached(int metric, long nowNanos) {
        return nowNanos < cachedUntilNanos[metric];
    }

    /**
     * Moves the next probe of every metric to the given instant. A metric whose last reading is cached
     * ({@code CacheMillis}) is not probed before that reading expires.
     */
    public void probeAt(long atNanos) {
        for (int metric = 0; metric < dueNanos.length; metric++) {
            probeAt(metric, atNanos);
        }
    }

    public void probeAt(int metric, long atNanos) {
        dueNanos[metric] = Math.max(atNanos, cachedUntilNanos[metric]);
    }

    /** Expires a metric's cached reading before {@code CacheMillis} has passed. */
    public void expireCachedReading(int metric) {
        cachedUntilNanos[metric] = Long.MIN_VALUE;
    }

    /**
     * Records a lost connection, so that the server is probed at the full rate for a second after reconnecting, even if
     * its lag is low.
     */
    public void useFullRateAfterReconnect() {
        warmUpEndNanos = Long.MAX_VALUE;
    }

    /**
     * Schedules the next probe of a metric after a probe has finished.
     *
     * @param reading null if the probe gave no reading by itself
     * @param intervalNanos the present probe interval
     * @param needsTrend whether jobs adjust their speed to the lag, so that even a low lag allows no pause
     */
    public void scheduleAfterProbe(
            int metric,
            @Nullable MetricReading reading,
            long askedNanos,
            long nowNanos,
            long intervalNanos,
            boolean needsTrend) {
        dueNanos[metric] = nextProbeSlotNanos(askedNanos, nowNanos, intervalNanos);
        if (reading == null) {
            return;
        }
        if (!(reading instanceof Value value)) {
            warmUpEndNanos = Long.MAX_VALUE;
            expireCachedReading(metric);
            return;
        }
        warmUpEndNanos = Math.min(warmUpEndNanos, nowNanos + WARM_UP_NANOS);
        long latest = nextProbeDeadlineNanos(metric, value, nowNanos - askedNanos);
        // A lag at or above the threshold is not cached, so that recovery is noticed at once.
        boolean isBehind =
                lagGrowsNoFasterThanClock(metrics.get(metric), value) && nanosUntilThreshold(metric, value) == 0;
        long cachedUntil = isBehind
                ? value.atNanos()
                : Math.min(value.atNanos() + settings.cache().toNanos(), latest);
        long soonest = value.atNanos()
                + (nowNanos >= warmUpEndNanos && !needsTrend ? allowedProbePauseNanos(metric, value) : 0);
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
    private static long nextProbeSlotNanos(long askedNanos, long nowNanos, long intervalNanos) {
        return askedNanos + intervalNanos * (1 + (nowNanos - askedNanos) / intervalNanos);
    }

    /** Returns for how long the probes of a replica can pause because its lag is far below the threshold. */
    private long allowedProbePauseNanos(int metric, Value value) {
        MetricSpec spec = metrics.get(metric);
        boolean isFarBelow = lagGrowsNoFasterThanClock(spec, value)
                && value.value() <= LagTrend.HARMLESS_LAG_FRACTION * lowestThreshold(metric, value.atNanos());

        return isFarBelow
                ? Math.min(
                        nanosUntilThreshold(metric, value) / PAUSE_DIVISOR,
                        Math.min(settings.maxInterval().toNanos(), spec.freshnessNanos() / PAUSE_DIVISOR))
                : 0;
    }

    private static boolean lagGrowsNoFasterThanClock(MetricSpec spec, Value value) {
        return spec.isTimeLagMetric() && !value.mayJump();
    }

    /**
     * Returns the latest instant at which the next probe may start, so that even a slow answer arrives before the
     * replica's lag could exceed the threshold.
     */
    private long nextProbeDeadlineNanos(int metric, Value value, long answerNanos) {
        long left = lagGrowsNoFasterThanClock(metrics.get(metric), value) ? nanosUntilThreshold(metric, value) : 0;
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
     * Returns the threshold that a metric's probes must be frequent enough for. That is the configured threshold or,
     * for the store's first metric, a lower one that clients have recently sent to {@code /check-read}.
     */
    private double lowestThreshold(int metric, long nowNanos) {
        double own = metrics.get(metric).threshold();
        return metric == 0 ? Math.min(own, requestedThreshold.applyAsDouble(nowNanos)) : own;
    }
}
