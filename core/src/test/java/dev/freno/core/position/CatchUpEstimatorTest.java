package dev.freno.core.position;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CatchUpEstimatorTest {
    private static final int MB = 1_000_000;
    private static final long LOOK = Duration.ofMillis(50).toNanos();

    private final CatchUpEstimator backlog = new CatchUpEstimator();
    private double applied;
    private double missing;
    private long nanos;

    /** A replication position: a byte offset on one timeline. */
    private record Log(int history, double bytes) implements ReplicationPosition {
        @Override
        public boolean contains(ReplicationPosition other) {
            return missingBytes(other) == 0;
        }

        @Override
        public double missingBytes(ReplicationPosition other) {
            return other instanceof Log log && log.history == history ? Math.max(0, log.bytes - bytes) : Double.NaN;
        }
    }

    /**
     * Simulates probes of a replica for the given time, at the given write and apply rates in bytes. Returns the last
     * estimate of the catch-up time in seconds.
     */
    private double estimateAfter(Duration time, double writtenPerSecond, double appliedPerSecond) {
        double seconds = 0;
        for (long end = nanos + time.toNanos(); nanos < end; ) {
            nanos += LOOK;
            double some = Math.min(appliedPerSecond * LOOK / 1e9, missing + writtenPerSecond * LOOK / 1e9);
            applied += some;
            missing += writtenPerSecond * LOOK / 1e9 - some;
            seconds = backlog.estimateCatchUpSeconds(new Log(1, applied), missing, nanos);
        }
        return seconds;
    }

    @Test
    void replicaThatKeepsUpHasZeroCatchUpTime() {
        assertThat(estimateAfter(Duration.ofSeconds(9), 500 * MB, 600 * MB)).isZero();
    }

    @Test
    void fastReplicaWithALargeBacklogHasAShortCatchUpTime() {
        missing = 50 * MB;
        assertThat(estimateAfter(Duration.ofSeconds(1), 500 * MB, 500 * MB)).isCloseTo(0.1, within(0.01));
    }

    /** The replica's lag is only 0.2 s at this point, but the estimate already exceeds one second. */
    @Test
    void stalledReplicaQuicklyGetsALongCatchUpTime() {
        estimateAfter(Duration.ofSeconds(1), 50 * MB, 60 * MB);
        assertThat(estimateAfter(Duration.ofMillis(200), 50 * MB, 0)).isGreaterThan(1);
    }

    @Test
    void catchUpTimeOfASlowReplicaIsBacklogDividedByApplyRate() {
        missing = 10 * MB;
        assertThat(estimateAfter(Duration.ofSeconds(1), 5 * MB, 5 * MB)).isCloseTo(2, within(0.6));
    }

    /** The apply rate of an idle period does not show how fast the replica can apply changes. */
    @Test
    void noCatchUpTimeIsEstimatedRightAfterAnIdlePeriod() {
        estimateAfter(Duration.ofSeconds(5), 1_000, 60 * MB);
        missing = 20 * MB;
        assertThat(estimateAfter(Duration.ofNanos(LOOK), 0, 0)).isZero();
    }

    @Test
    void noCatchUpTimeIsEstimatedRightAfterATimelineChange() {
        estimateAfter(Duration.ofSeconds(1), 50 * MB, 0);
        assertThat(backlog.estimateCatchUpSeconds(new Log(2, 0), 50 * MB, nanos + LOOK))
                .isZero();
    }
}
