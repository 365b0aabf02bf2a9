package dev.freno.bench.users;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.bench.Percentiles;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OpenLoopLoadTest {
    private static final long MILLI = 1_000_000;

    /** A clock that advances only when a test moves it, or when the code under test sleeps. */
    private static final class MovableClock implements OpenLoopLoad.Clock {
        private long nanos = 77;

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public void sleepUntil(long wanted) {
            nanos = Math.max(nanos, wanted);
        }
    }

    /** A transaction starts every 10 ms and takes 1 ms, except for the third, which takes 50 ms. */
    @Test
    void latencyAfterAStallIsMeasuredFromTheScheduledStart() throws SQLException {
        MovableClock clock = new MovableClock();
        OpenLoopLoad load = new OpenLoopLoad(
                LongStream.range(0, 10).map(i -> i * 10 * MILLI).toArray(), clock);
        int[] done = {0};
        load.runTransactions(() -> clock.nanos += (done[0]++ == 2 ? 50 : 1) * MILLI);

        Percentiles latencies = load.latencies();
        assertThat(latencies.max()).isEqualTo(50);
        assertThat(latencies.percentile(0.9))
                .as("planned 10 ms after the stall began")
                .isEqualTo(41);
        assertThat(latencies.percentile(0.8)).isEqualTo(32);
        assertThat(latencies.percentile(0.4)).as("not touched by the stall").isEqualTo(1);
    }

    @Test
    void surgeScheduleDoublesTheTransactionRateInTheMiddle() {
        long[] steady = OpenLoopLoad.generateSchedule(1_000, Duration.ofSeconds(24), false, new SplittableRandom(1));
        long[] surge = OpenLoopLoad.generateSchedule(1_000, Duration.ofSeconds(24), true, new SplittableRandom(1));
        assertThat(steady).isSorted().hasSizeBetween(23_000, 25_000);
        assertThat(surge).isSorted();
        assertThat((double) between(surge, 4, 20) / between(steady, 4, 20)).isCloseTo(2, within(0.1));
        assertThat((double) between(surge, 20, 24) / between(steady, 20, 24)).isCloseTo(1, within(0.1));
    }

    private static long between(long[] plan, int fromSecond, int untilSecond) {
        return Arrays.stream(plan)
                .filter(nanos -> nanos >= fromSecond * 1_000 * MILLI && nanos < untilSecond * 1_000 * MILLI)
                .count();
    }
}
