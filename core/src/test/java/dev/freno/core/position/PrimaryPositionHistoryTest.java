package dev.freno.core.position;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PrimaryPositionHistoryTest {
    private static final long MILLI = 1_000_000;

    private final PrimaryPositionHistory clock = new PrimaryPositionHistory();

    /** A replication position that counts transactions. */
    private record Count(long transactions) implements ReplicationPosition {
        @Override
        public boolean contains(ReplicationPosition other) {
            return other instanceof Count count && transactions >= count.transactions;
        }
    }

    private void primaryIsAt(long transactions, long askedNanos) {
        clock.recordPosition(new Count(transactions), askedNanos);
    }

    private long completeUntil(long transactions) {
        return clock.replicaCaughtUpToNanos(new Count(transactions)).orElse(-1);
    }

    @Test
    void replicaIsCaughtUpToTheLastPrimarySampleThatItHasApplied() {
        primaryIsAt(10, 100);
        primaryIsAt(20, 200);
        primaryIsAt(30, 300);
        assertThat(completeUntil(9)).isEqualTo(-1);
        assertThat(completeUntil(10)).isEqualTo(100);
        assertThat(completeUntil(29)).isEqualTo(200);
        assertThat(completeUntil(30)).isEqualTo(300);
        assertThat(completeUntil(1_000)).isEqualTo(300);
    }

    @Test
    void replicaOfAnIdlePrimaryStaysCaughtUp() {
        for (long asked = 100; asked <= 100_000; asked += 100) {
            primaryIsAt(10, asked);
        }
        assertThat(completeUntil(10)).isEqualTo(100_000);
        assertThat(completeUntil(9)).isEqualTo(-1);
        assertThat(clock.oldestSampleNanos()).isEqualTo(100);
        primaryIsAt(11, 100_100);
        assertThat(completeUntil(10)).isEqualTo(100_000);
    }

    /** After a restored backup or a reset binlog, the old samples would make a lagging replica look caught up. */
    @Test
    void historyIsClearedWhenThePrimaryPositionMovesBackwards() {
        primaryIsAt(10, 100);
        primaryIsAt(20, 200);
        primaryIsAt(5, 300);
        assertThat(completeUntil(4)).isEqualTo(-1);
        assertThat(completeUntil(5)).isEqualTo(300);
        assertThat(clock.oldestSampleNanos()).isEqualTo(300);
    }

    /**
     * Regression: after GTIDs were switched off, the old GTID samples hid the newer binlog coordinates, and jobs were
     * refused for minutes.
     */
    @Test
    void historyIsClearedWhenThePositionFormatChanges() {
        record ByteOffset(long offset) implements ReplicationPosition {
            @Override
            public boolean contains(ReplicationPosition other) {
                return other instanceof ByteOffset place && offset >= place.offset;
            }

            @Override
            public boolean isComparableWith(ReplicationPosition other) {
                return other instanceof ByteOffset;
            }
        }
        primaryIsAt(10, 100);
        clock.recordPosition(new ByteOffset(1), 200);
        clock.recordPosition(new ByteOffset(2), 300);
        assertThat(clock.replicaCaughtUpToNanos(new ByteOffset(1))).hasValue(200);
        assertThat(clock.oldestSampleNanos()).isEqualTo(200);
    }

    @Test
    void hoursOfHistoryNeverUnderstateLagAndOverstateItByAtMostTwoPercent() {
        int hour = 36_000;
        for (int i = 1; i <= 3 * hour; i++) {
            primaryIsAt(i, 100L * i * MILLI);
        }
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 10_000; i++) {
            int applied = 1 + random.nextInt(3 * hour);
            long truth = 100L * applied * MILLI;
            long lag = 300L * hour * MILLI - truth;
            assertThat(completeUntil(applied)).as("%s applied", applied).isBetween(truth - lag / 50, truth);
        }
        assertThat(clock.oldestSampleNanos()).isEqualTo(100 * MILLI);
    }
}
