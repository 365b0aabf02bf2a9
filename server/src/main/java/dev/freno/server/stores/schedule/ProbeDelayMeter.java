package dev.freno.server.stores.schedule;

import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/** Averages the wake-up delays of probe threads over short periods. Any thread may record, but only one ends periods. */
final class ProbeDelayMeter {
    static final int PERIODS = 9;

    private static final long NOT_LATE = Long.MAX_VALUE;

    private final LongAdder totalNanos = new LongAdder();
    private final LongAdder wakeUps = new LongAdder();
    private final long[] meanNanos = new long[PERIODS];
    private int oldest;
    private long firstLateNanos = NOT_LATE;

    void recordWakeUp(long delayNanos) {
        totalNanos.add(delayNanos);
        wakeUps.increment();
    }

    /** Ends a period, and returns its mean delay. */
    long endPeriod() {
        long count = wakeUps.sumThenReset();
        long mean = totalNanos.sumThenReset() / Math.max(1, count);
        meanNanos[oldest] = mean;
        oldest = (oldest + 1) % PERIODS;
        return mean;
    }

    ProbeDelay summarizeRecentPeriods(long nowNanos) {
        long[] sorted = meanNanos.clone();
        Arrays.sort(sorted);
        long peakNanos = sorted[PERIODS - 1];
        if (peakNanos < ProbeDelay.LATE_NANOS) {
            firstLateNanos = NOT_LATE;
            return new ProbeDelay(peakNanos, sorted[PERIODS / 2], 0);
        }
        firstLateNanos = Math.min(firstLateNanos, nowNanos);
        return new ProbeDelay(peakNanos, sorted[PERIODS / 2], nowNanos - firstLateNanos);
    }
}
