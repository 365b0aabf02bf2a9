package dev.freno.server.stores.schedule;

import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/** Averages the wake-up delays of probe threads over short periods. Any thread may record, but only one ends periods. */
final class ProbeDelayMeter {
    static final int PERIODS = 9;

    private final LongAdder totalNanos = new LongAdder();
    private final LongAdder wakeUps = new LongAdder();
    private final long[] meanNanos = new long[PERIODS];
    private int oldest;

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

    ProbeDelay summarizeRecentPeriods() {
        long[] sorted = meanNanos.clone();
        Arrays.sort(sorted);
        return new ProbeDelay(sorted[PERIODS - 1], sorted[PERIODS / 2]);
    }
}
