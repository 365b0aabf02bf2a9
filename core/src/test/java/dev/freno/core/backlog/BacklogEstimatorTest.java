package dev.freno.core.backlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.freno.core.store.InstanceKey;
import org.junit.jupiter.api.Test;

/** Tests single estimates. {@code BacklogSimulationTest} tests the jobs that they pace. */
class BacklogEstimatorTest {
    private final BacklogEstimator estimator = new BacklogEstimator(new InstanceKey("db2", 3306), 1);
    private double now = 100;

    /** Lets the primary write for a while. The replica needs {@code slowness} seconds for each second of these writes. */
    private void write(double seconds, double bytesPerSecond, double slowness) {
        double start = now;
        for (int step = 1; step <= 100 * seconds; step++) {
            now = start + step / 100.0;
            estimator.recordWrite(bytesPerSecond / 100, now);
            if (step % 5 == 0) {
                estimator.recordProgress(start + (now - start) / slowness, now);
            }
        }
    }

    private Backlog afterBurst(double bytes) {
        estimator.recordWrite(bytes, now);
        return estimator.estimate(now);
    }

    @Test
    void backlogOfASlowReplicaIsItsMissingBytesDividedByItsSpeed() {
        write(1, 20e6, 4);

        Backlog backlog = estimator.estimate(now);
        assertThat(backlog.bytes()).isCloseTo(15e6, withinPercentage(4));
        assertThat(backlog.seconds()).isCloseTo(3, withinPercentage(15));
        assertThat(backlog.isFull()).isTrue();
    }

    @Test
    void burstFillsTheBacklogAtOnceUntilTheReplicaHasAppliedIt() {
        assertThat(afterBurst(5e6).isFull()).isTrue();

        estimator.recordProgress(now, now + 0.05);

        assertThat(estimator.estimate(now + 0.05).fill()).isZero();
    }

    @Test
    void burstThatOnePositionCoversDoesNotInflateTheSpeed() {
        // The whole burst was credited to the short time since the previous position.
        write(1, 1e3, 1);
        estimator.recordWrite(1e3, now + 0.05);
        estimator.recordWrite(2e6, now + 0.1);
        estimator.recordProgress(now + 0.06, now + 0.8);
        estimator.recordWrite(1e3, now + 1.05);
        now += 1.1;
        estimator.recordProgress(now, now);
        write(0.1, 1e3, 1);

        assertThat(afterBurst(2e6).seconds()).isCloseTo(1, withinPercentage(15));
    }

    @Test
    void nextJobDoesNotInheritAHighSpeed() {
        write(1, 50e6, 1);
        write(1, 1e3, 1);
        assertThat(estimator.estimate(now).bytesPerSecond()).isGreaterThan(40e6);

        now += 1;
        assertThat(afterBurst(1e6).isFull()).isTrue();
    }

    @Test
    void firstStepOfAJobIsNotAveragedWithThoseOfThePreviousJob() {
        write(1, 50e6, 1);
        now += 2;
        write(0.05, 1e6, 1);

        assertThat(afterBurst(1e6).isFull()).isTrue();
    }

    @Test
    void lowSpeedOutlastsThePauseBetweenTwoBatches() {
        write(1, 4e4, 4);
        estimator.recordProgress(now, now + 3);
        now += 13;

        assertThat(afterBurst(1e4).isFull()).isTrue();
    }

    @Test
    void backlogAtTheAssumedSpeedIsAGuessUntilTheReplicaIsLate() {
        assertThat(afterBurst(2e6).isGuess()).isTrue();
        now += 0.1;
        assertThat(afterBurst(1e3).isGuess()).isTrue();

        estimator.recordProgress(now - 1, now + 2.5);
        assertThat(estimator.estimate(now + 2.5)).matches(backlog -> backlog.isFull() && !backlog.isGuess());
    }

    @Test
    void guessEndsIfLargeWritesGoOn() {
        estimator.recordWrite(2e6, now);
        now += 0.06;
        assertThat(afterBurst(2e6).isGuess()).as("a second batch").isTrue();
        now += 0.02;

        assertThat(afterBurst(2e5).isGuess()).isFalse();
    }

    @Test
    void batchAfterAStallDuringATinyWriteIsAGuess() {
        // A replica that kept up was said to need 19 minutes for the batch, and the job's check was refused at once.
        write(1, 20e6, 1);
        estimator.recordWrite(300, now + 0.01);
        now += 0.3;
        estimator.recordProgress(now - 0.05, now);
        assertThat(afterBurst(1.8e6).seconds()).isGreaterThan(60);

        estimator.recordProgress(now - 0.05, now);
        now += 0.08;
        assertThat(afterBurst(300).isGuess()).isTrue();
    }

    @Test
    void batchThatCommitsLateDuringAStallDoesNotEndTheGuess() {
        // The batch was taken for a writer that ignores the delay, so the job's next check was refused at once.
        write(1, 20e6, 1);
        write(0.35, 1e3, Double.POSITIVE_INFINITY);
        now += 0.06;

        assertThat(afterBurst(1.8e6).isGuess()).isTrue();
        assertThat(afterBurst(1.8e6).isGuess()).as("a further batch").isFalse();
    }

    @Test
    void backlogOfAReplicaThatLagsAtAKnownSpeedIsNoGuess() {
        write(1, 4e6, 2);
        estimator.recordProgress(now, now + 1);
        now += 1.1;

        assertThat(afterBurst(2e6)).matches(backlog -> backlog.isFull() && !backlog.isGuess());
    }

    @Test
    void smallWriteThatTheReplicaDoesNotFinishFillsTheBacklog() {
        write(1, 1e3, 1);
        write(0.4, 1e3, Double.POSITIVE_INFINITY);

        assertThat(estimator.estimate(now).isFull()).isTrue();
    }

    @Test
    void stalledReplicaHoldsJobsAlsoAfterItsSpeedIsForgotten() {
        // The queue had drained at the measured speed, but the next step was then expected at the assumed speed.
        BacklogEstimator stalled = new BacklogEstimator(new InstanceKey("db2", 3306), 60);
        stalled.recordWrite(4e6, 0);
        stalled.recordProgress(0.5, 0.5);
        stalled.recordWrite(160e6, 1);

        stalled.recordProgress(0.5, 40);

        assertThat(stalled.estimate(40).isFull()).isTrue();
    }

    @Test
    void replicaThatAppliesWritesFromBeforeTheFirstCountIsLateButNotStalled() {
        estimator.recordWrite(1e3, now);
        estimator.recordProgress(now - 60, now);
        estimator.recordProgress(now - 50, now + 5);

        assertThat(estimator.estimate(now + 5).stalledFor()).isZero();
        assertThat(estimator.estimate(now + 5).seconds()).isEqualTo(5);
    }

    @Test
    void stallIsReportedAlsoIfThePrimaryWritesRarely() {
        for (now = 0; now < 180; now += 60) {
            estimator.recordWrite(1e3, now);
            estimator.recordProgress(now, now + 0.05);
        }
        estimator.recordProgress(now - 0.05, now);
        estimator.recordWrite(1e3, now);

        assertThat(estimator.estimate(now + 12).stalledFor()).isEqualTo(12);
    }

    @Test
    void jitterOfARareHeartbeatDoesNotMakeTheNextBeatOverdue() {
        // A reading that was 3 ms younger counted as a step, so half a second without a step held the jobs.
        for (int step = 1; step <= 1000; step++) {
            now = step / 100.0;
            estimator.recordWrite(1e3, now);
            if (step % 5 == 0) {
                estimator.recordProgress(Math.floor(2 * now) / 2 + (step % 10 == 0 ? -0.003 : 0.003), now);
                assertThat(now > 2 && estimator.estimate(now).isFull()).isFalse();
            }
        }
    }

    @Test
    void writesBeyondTheLimitAreMergedWithoutLosingBytes() {
        int writes = 3 * BacklogEstimator.MAX_WRITES;
        for (int i = 1; i <= writes; i++) {
            estimator.recordWrite(1, i);
        }

        estimator.recordProgress(writes - 1, writes);

        assertThat(estimator.estimate(writes).bytes()).isEqualTo(writes - BacklogEstimator.MAX_WRITES + 1);
    }
}
