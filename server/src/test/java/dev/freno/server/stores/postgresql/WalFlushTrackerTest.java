package dev.freno.server.stores.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Times are in milliseconds, and LSNs in bytes. */
class WalFlushTrackerTest {
    private static final long MILLI = 1_000_000;
    private static final long USUAL = 200 * MILLI;
    private static final long LONG = 10_000 * MILLI;

    private final WalFlushTracker commits = new WalFlushTracker();

    private long at(long millis, String ended, long written, long logEnd, long delayNanos) {
        return commits.commitsFlushedUntilNanos(ended, written, logEnd, delayNanos, millis * MILLI) / MILLI;
    }

    /**
     * Regression: standbys were assumed to have commits from up to 30 seconds after the last commit that they could
     * have received.
     */
    @Test
    void flushedWalIsCompleteOnlyUpToTheLastFlushedAsynchronousCommit() {
        assertThat(at(100_000, "1:1:", 1_000, 1_000, LONG)).isEqualTo(100_000);
        assertThat(at(101_000, "2:2:", 1_000, 2_000, LONG)).isEqualTo(100_000);
        assertThat(at(102_000, "3:3:", 1_000, 3_000, LONG)).isEqualTo(100_000);
        assertThat(at(103_000, "4:4:", 2_500, 4_000, LONG)).isEqualTo(101_000);
        assertThat(at(104_000, "4:4:", 2_500, 5_000, LONG)).isEqualTo(101_000);
        assertThat(at(105_000, "4:4:", 4_000, 5_000, LONG)).isEqualTo(105_000);
    }

    @Test
    void flushedWalIsCompleteUpToNowWithSynchronousCommits() {
        assertThat(at(100_000, "1:1:", 1_000, 1_000, USUAL)).isEqualTo(100_000);
        assertThat(at(100_100, "2:2:", 2_000, 2_500, USUAL)).isEqualTo(100_100);
        assertThat(at(100_200, "3:3:", 3_000, 3_500, USUAL)).isEqualTo(100_200);
        assertThat(at(100_900, "3:3:", 3_000, 3_700, USUAL)).isEqualTo(100_900);
    }

    @Test
    void flushedWalIsCompleteUpToNowWhileNoTransactionEnds() {
        at(100_000, "1:1:", 1_000, 1_000, LONG);
        assertThat(at(101_000, "1:1:", 1_000, 9_000_000, LONG)).isEqualTo(101_000);
        assertThat(at(150_000, "1:1:", 8_192_000, 20_000_000, LONG)).isEqualTo(150_000);
    }

    /**
     * The transaction may have committed asynchronously, but no commit stays unflushed for longer than the flush delay.
     */
    @Test
    void flushedWalIsCompleteAgainOnceTheFlushDelayHasPassed() {
        at(100_000, "1:1:", 1_000, 1_000, USUAL);
        assertThat(at(100_100, "2:2:", 1_000, 2_000, USUAL)).isEqualTo(100_000);
        assertThat(at(100_600, "2:2:", 1_500, 2_000, LONG)).isEqualTo(100_000);
        assertThat(at(100_800, "2:2:", 1_500, 2_000, USUAL)).isEqualTo(100_800);
    }

    @Test
    void unflushedPageHeaderDoesNotMakeTheWalIncomplete() {
        assertThat(at(100_000, "1:1:", 16_384, 16_408, LONG)).isEqualTo(100_000);
    }

    @Test
    void firstProbeAssumesTheLongestFlushDelay() {
        assertThat(at(100_000, "1:1:", 1_000, 2_000, LONG)).isEqualTo(70_000);
    }

    @Test
    void sampleOverflowNeverOverestimatesWalCompleteness() {
        at(100_000, "0", 0, 0, LONG);
        for (int question = 1; question <= WalFlushTracker.MAX_SAMPLES + 100; question++) {
            assertThat(at(100_000 + question, "" + question, 1, 10 + question, LONG))
                    .isLessThanOrEqualTo(100_001);
        }
        assertThat(at(110_000, "new", 10 + WalFlushTracker.MAX_SAMPLES + 50, 9_999, LONG))
                .isEqualTo(100_000 + WalFlushTracker.MAX_SAMPLES);
    }
}
