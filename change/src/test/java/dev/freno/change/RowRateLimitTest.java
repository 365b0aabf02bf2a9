package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.freno.change.run.StepResult;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.TableRowCount.Action;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs jobs in simulated time. A chunk takes a fixed overhead and 10 µs for each row that it examines. */
class RowRateLimitTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long OVERSLEPT_NANOS = Duration.ofMillis(3).toNanos();
    private static final int LARGEST_CHUNK = 5_000;

    private RowRateLimit limit = new RowRateLimit(1, 0);
    private long now;
    private long seen;
    private double changed;
    private int chunkRows;
    private double mostChangedInAChunk;

    private static List<TableRowCount> deleted(long rows) {
        return List.of(new TableRowCount("orders", Action.DELETED, rows));
    }

    private void startJob(long rate, long rowsOfEarlierRuns) {
        limit = new RowRateLimit(rate, now);
        seen = rowsOfEarlierRuns;
        changed = (double) rowsOfEarlierRuns;
        chunkRows = 50;
        limit.recordStep(
                this::limitNextChunk,
                new StepResult.JobReady(
                        "", "", seen, seen, false, false, deleted(seen), StepResult.RestartBehavior.RESUMES),
                0,
                now);
    }

    private int limitNextChunk(int maxRows) {
        chunkRows = Math.min(maxRows, Math.min(LARGEST_CHUNK, 2 * chunkRows));
        return chunkRows;
    }

    /** Returns the rows that the job changed in a second. */
    private double runFor(int seconds, double matchingShare, int overheadMillis) {
        long start = now;
        double changedBefore = changed;
        while (now - start < seconds * SECOND) {
            Duration time = Duration.ofMillis(overheadMillis).plusNanos(10_000L * chunkRows);
            now += time.toNanos();
            seen += chunkRows;
            changed += chunkRows * matchingShare;
            mostChangedInAChunk = Math.max(mostChangedInAChunk, chunkRows * matchingShare);
            StepResult.ChunkDone chunk =
                    new StepResult.ChunkDone(1, seen, 0, (long) changed, "", time, false, deleted((long) changed), 0);
            limit.recordStep(this::limitNextChunk, chunk, 0, now);
            Duration pause = limit.remainingPause(now);
            now += pause.isZero() ? 0 : pause.toNanos() + OVERSLEPT_NANOS;
        }
        return (changed - changedBefore) * SECOND / (now - start);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 3", "100, 1, 3", "10000, 1, 3", "100, 0.01, 3", "10000, 0.5, 3", "100, 1, 400"})
    void jobReachesItsRateWhateverShareOfRowsMatchesAndHoweverSlowTheNetworkIs(
            long rate, double matchingShare, int overheadMillis) {
        startJob(rate, 0);
        assertThat(runFor(30, matchingShare, overheadMillis)).isCloseTo(rate, withinPercentage(5));
    }

    @Test
    void chunksShrinkToAFifthOfASecondsRows() {
        startJob(100, 0);
        runFor(10, 1, 3);
        assertThat(mostChangedInAChunk).isEqualTo(20);
    }

    @Test
    void burstAfterRowsThatDoNotMatchIsBoundedAndPaidFor() {
        startJob(100, 0);
        runFor(5, 0, 3);
        assertThat(runFor(30, 1, 3)).isCloseTo(100, withinPercentage(5));
        assertThat(mostChangedInAChunk).isEqualTo(1_000);
    }

    @Test
    void jobDoesNotCatchUpAfterALongWait() {
        startJob(100, 0);
        runFor(5, 1, 3);
        now += 3_600 * SECOND;
        assertThat(runFor(10, 1, 3)).isCloseTo(100, withinPercentage(5));
    }

    @Test
    void rowsOfEarlierRunsCauseNoPause() {
        startJob(100, 1_000_000);
        assertThat(runFor(10, 1, 3)).isCloseTo(100, withinPercentage(5));
        assertThat(changed).isLessThan(1_001_100);
    }

    @Test
    void movedRowCountsOnceAndChildRowsCountToo() {
        TableRowCount orders = new TableRowCount("orders", Action.DELETED, 10);
        assertThat(RowRateLimit.countRows(List.of(new TableRowCount("archive", Action.INSERTED, 10), orders)))
                .isEqualTo(10);
        assertThat(RowRateLimit.countRows(List.of(new TableRowCount("items", Action.DELETED, 30), orders)))
                .isEqualTo(40);
    }
}
