package dev.freno.core.turn;

import static dev.freno.core.turn.SceneRuns.assertLagAndSpeed;
import static dev.freno.core.turn.SceneRuns.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.turn.SimulatedApp.Gate;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rule with chunks that are logged as statements: all have the same size, whatever they cost. */
@Tag("slow")
@ExtendWith(SceneTable.class)
class TurnSimulationTest {

    @Test
    void plainChecksLetTheLagReachManyThresholds() {
        assertThat(simulate(0, false, store -> store.addApp(32, 0.02)).worstLag).isGreaterThan(20);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            workers, chunk, slowness, distance, lag, speed
            1,       0.02,  10,       0,        1,   0.9
            8,       0.02,  1,        0,        1,   0.9
            200,     0.02,  1,        0,        1,   0.9
            64,      0.02,  0.1,      0,        1,   0.9
            16,      0.3,   1,        0,        1.5, 0.75
            1,       0.7,   0.9,      0,        1.5, 0.9
            32,      0.02,  1,        0.6,      1,   0.75
            8,       0.02,  0,        0.6,      1,   0.75
            8,       0.02,  0,        0.8,      1,   0.6
            1,       0.02,  0,        0,        1,   0.98
            16,      0.02,  0,        0,        1,   0.9
            16,      1,     0,        0,        1,   0.9
            16,      5,     0,        0,        1,   0.85
            """)
    void steadyJobKeepsTheLagLowAndTheReplicaBusy(
            int workers, double chunk, double slowness, double distance, double lag, double speed) {
        assertLagAndSpeed(lag, speed, store -> {
            store.addApp(workers, chunk);
            store.slowness = _ -> slowness;
            store.distance = _ -> distance;
        });
    }

    @Test
    void singleWorkerThatJoinsManyWorkersGetsAFairShare() {
        assertLagAndSpeed(1, 0.9, store -> {
                    store.addApp(32, 0.02);
                    store.addApp(1, 0.02).start = 5;
                })
                .assertBetween("share", SimulatedStore::shareOfLastApp, 0.3, 0.7);
    }

    @ParameterizedTest
    @CsvSource({"0.005, 0.1", "0.1, 0.005", "0.01, 0.05", "0.02, 0.2"})
    void appsWithShortAndLongChunksShareTheReplicaEvenly(double firstChunk, double secondChunk) {
        // Both apps got a similar number of turns, so the long chunks took up to nine tenths of the replica's time.
        assertLagAndSpeed(1, 0.9, store -> {
                    store.addApp(8, firstChunk);
                    store.addApp(8, secondChunk).start = 3;
                })
                .assertBetween("share", SimulatedStore::shareOfLastApp, 0.35, 0.65);
    }

    @Test
    void appWithHeavyChunksDoesNotInheritTheWindowOfLightChunks() {
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(8, 0.005);
            store.addApp(8, 0.1).start = 15;
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            first chunk, first slowness, gap, second chunk
            0.02,        0,              0.2, 0.1
            0.005,       1,              0.7, 0.1
            0.02,        0,              2.5, 0.02
            1,           0,              3.5, 0.1
            5,           0,              9,   0.15
            0.02,        0,              0.2, 0.2
            0.005,       0,              10,  0.2
            """)
    void nextJobOfAnAppDoesNotInheritTheLimitsOfLighterChunks(
            double firstChunk, double firstSlowness, double gap, double secondChunk) {
        assertLagAndSpeed(1, 0.8, store -> {
            SimulatedApp first = store.addApp(16, firstChunk);
            first.pause = time -> time > 3 && time < 3.5 ? 0.5 : 0;
            first.end = 30;
            store.seconds = 50;
            SimulatedApp second = store.addApp(32, secondChunk);
            second.start = first.end + gap;
            second.turns = first.turns;
            store.slowness = time -> time < second.start ? firstSlowness : 1;
        });
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "4, 1", "4, 5"})
    void nextJobOnTheSameThreadsStartsWithASmallWindow(double gap, double secondChunkFactor) {
        // The threads ended their old turns by asking again, which hid the pause, and even enlarged the window.
        assertLagAndSpeed(1, 0.7, store -> {
            SimulatedApp app = store.addApp(32, 0.02);
            app.pause = time -> time > 20 ? Math.max(0, 20 + gap - time) : 0;
            app.chunkFactor = time -> time < 20 + gap ? 1 : secondChunkFactor;
            store.slowness = time -> time > 20 && time < 20 + gap ? 0 : 1;
        });
    }

    @ParameterizedTest
    @CsvSource({"2", "3"})
    void nextBatchOfAPoolDoesNotInheritTheShortTimeout(double pause) {
        // The threads looked idle at the end of a batch, and the next batch put the replica 3 s behind.
        SceneRuns.of(store -> {
                    SimulatedApp pool = store.addApp(24, 0.15);
                    pool.batchSize = 60;
                    pool.pauseAfterBatch = pause;
                    store.seconds = 70;
                })
                .assertAtMost("lag", run -> run.worstLag, 1.5);
    }

    @Test
    void jobAfterAShortJobAndALongGapStartsWithASmallWindow() {
        assertLagAndSpeed(1, 0.8, store -> {
            SimulatedApp first = store.addApp(16, 0.005);
            first.end = 3;
            SimulatedApp second = store.addApp(32, 0.1);
            second.start = 5.8;
            second.turns = first.turns;
            store.slowness = time -> time < second.start ? 0 : 1;
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            period, pause, distance, heartbeat
            0.5,    0.3,   0,        0.05
            5,      0.3,   0,        0.05
            5,      2,     0,        0.05
            5,      1,     0.6,      0.05
            13,     3.3,   0.5,      0.05
            30,     0.3,   0.6,      0.05
            30,     0.2,   0,        0.5
            """)
    void jobThatPausesBetweenBatchesIsNotSlowed(double period, double pause, double distance, double heartbeat) {
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(8, 0.02).pause = time -> Math.max(0, pause - time % period);
            store.slowness = _ -> 0;
            store.distance = _ -> distance;
            store.positionInterval = heartbeat;
            store.seconds = 120;
        });
    }

    @Test
    void replicaThatDropsToAThirdOfItsSpeedOvershootsLittle() {
        assertLagAndSpeed(1.5, 0.9, store -> {
            store.addApp(32, 0.02);
            store.slowness = time -> time > 15 && time < 28 ? 3 : 1;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.3", "0.7"})
    void replicaWhoseSpeedFluctuatesStaysBelowTheThreshold(double interval) {
        // One fast moment of the replica doubled the window, and the next slow moment let the lag pass the threshold.
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(8, 0.02);
            store.slowness = time -> new SplittableRandom((long) (time / interval)).nextDouble(1, 3);
        });
    }

    @ParameterizedTest
    @CsvSource({"0.5", "0"})
    void chunksOfSeveralSecondsSettleBelowAHighThreshold(double slowness) {
        // Each such chunk was taken for a silent worker, so all workers ran at once.
        assertLagAndSpeed(10, 0.9, store -> {
            store.addApp(32, 3);
            store.slowness = _ -> slowness;
            store.threshold = 10;
            store.seconds = 300;
            store.measureLagFrom = 120;
        });
    }

    @Test
    void lagThatOthersBeginToCauseBecomesTheUsualDelay() {
        assertLagAndSpeed(1, 0.65, store -> {
            store.addApp(8, 0.02);
            store.slowness = _ -> 0;
            store.distance = time -> time > 10 ? 0.6 : 0;
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            first distance, second distance, second slowness, speed
            0,              0.6,             1,               0.55
            0,              0.6,             0,               0.55
            0.6,            0,               0,               0.9
            0,              0,               0,               0.9
            """)
    void nextJobKeepsMostOfItsSpeedWhateverTheReplicaDidEarlier(
            double firstDistance, double secondDistance, double secondSlowness, double speed) {
        // The new distance counted as a queue, and the byte rate of the heartbeats as the replica's speed.
        assertLagAndSpeed(1, speed, store -> {
            store.addApp(8, 0.02).end = 10;
            store.addApp(16, 0.02).start = 13.5;
            store.seconds = 28.5;
            store.measureWorkFrom = 13.5;
            store.slowness = time -> time < 10 ? 1 : time < 13 ? 0 : secondSlowness;
            store.distance = time -> time < 10.5 ? firstDistance : secondDistance;
        });
    }

    @Test
    void rareHeartbeatsDoNotSlowAJob() {
        assertLagAndSpeed(1, 0.8, store -> {
            store.addApp(8, 0.02);
            store.slowness = _ -> 0;
            store.positionInterval = 0.5;
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 0.8, true", "2, 0.5, true", "2, 0.5, false"})
    void rareHeartbeatsDoNotSlowAJobWithLongChunks(double chunk, double heartbeat, boolean hasByteCounts) {
        // The wait for the next heartbeat counted as a queue, so the window hardly grew.
        assertLagAndSpeed(1, 0.8, store -> {
            store.addApp(16, chunk);
            store.slowness = _ -> 0;
            store.positionInterval = heartbeat;
            store.hasByteCounts = hasByteCounts;
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "16, 0", "32, 1"})
    void workersThatNeverEndTheirTurnsAreLimitedButNotSlowed(int workers, double slowness) {
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(workers, 0.02).hasNewWorkerForEachChunk = true;
            store.slowness = _ -> slowness;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.1, 1", "0.15, 0.5", "0.2, 0.5", "0.3, 0.5"})
    void silentWorkersWithLongerChunksSettleBelowTheThreshold(double chunk, double slowness) {
        // Their turns counted as applied before their chunks had committed, so the window doubled again and again.
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(32, chunk).hasNewWorkerForEachChunk = true;
            store.slowness = _ -> slowness;
            store.measureLagFrom = 10;
        });
    }

    @Test
    void silentWorkerRegainsItsSpeedAfterAShortStallBelowAHighThreshold() {
        assertLagAndSpeed(10, 0.85, store -> {
            store.addApp(1, 0.02).hasNewWorkerForEachChunk = true;
            store.slowness = _ -> 0;
            store.threshold = 10;
            store.distance = time -> time > 10 && time < 12 ? 12 - time : 0;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.5", "2", "6"})
    void workersThatComputeBetweenChunksAreNotSlowed(double computeTime) {
        assertLagAndSpeed(1, 0.9, store -> store.addApp(16, 0.02).computeTime = computeTime);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            workers, chunk, compute, lag
            64,      0.05,  0.3,     1
            200,     0.02,  1,       1
            32,      0.1,   0.5,     1
            32,      0.1,   1,       1
            """)
    void workersThatComputeBetweenChunksDoNotWriteInBursts(int workers, double chunk, double computeTime, double lag) {
        // The replica had applied most of a burst before its turns ended, so the window grew and the bursts recurred.
        assertLagAndSpeed(lag, 0.8, store -> {
            store.addApp(workers, chunk).computeTime = computeTime;
            store.measureLagFrom = 10;
        });
    }

    @Test
    void workersThatComputeBetweenChunksOvershootLittleWithoutByteCounts() {
        assertLagAndSpeed(1.3, 0.8, store -> {
            store.addApp(32, 0.1).computeTime = 0.5;
            store.hasByteCounts = false;
            store.measureLagFrom = 10;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.3, 1", "0.4, 1.3"})
    void longChunksOfEqualLengthKeepASteadyWindow(double chunk, double lag) {
        // The window shrank until no backlog showed, and then doubled again.
        assertLagAndSpeed(lag, 0.9, store -> {
            store.addApp(16, chunk);
            store.chunkJitter = 0.005;
        });
    }

    @Test
    void manyWorkersThatComputeForHalfAMinuteAreNotSlowed() {
        // Their turns were spread over the whole half minute, although each had timed out after two seconds.
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(100, 0.02).computeTime = 30;
            store.slowness = _ -> 0;
            store.seconds = 150;
        });
    }

    @Test
    void freeChunksDoNotInflateTheWindowWithoutBound() {
        assertLagAndSpeed(2.5, 0.9, store -> {
            store.addApp(8, 0.02);
            store.slowness = time -> time > 20 ? 1 : 0;
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            workers, first chunk, first slowness, reuses turns, lag
            32,      0.005,       0,              true,         7
            32,      0.005,       0,              false,        7
            8,       0.005,       0,              true,         2
            32,      0.005,       1,              true,         1.8
            32,      0.025,       1,              false,        1.2
            """)
    void longerChunksDoNotUseTheWindowOfShortChunks(
            int workers, double firstChunk, double firstSlowness, boolean reusesTurns, double lag) {
        // After many empty chunks, turns let the lag grow almost as far as plain checks do.
        assertLagAndSpeed(lag, 0.9, store -> {
            SimulatedApp app = store.addApp(workers, 1);
            app.chunkFactor = time -> time < 15 ? firstChunk : 0.1;
            app.reusesTurns = reusesTurns;
            store.slowness = time -> time < 15 ? firstSlowness : 1;
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 0.95", "16, 0, 0.93", "16, 0.6, 0.8"})
    void occasionalLongChunksDoNotSlowAJobWhileTheReplicaKeepsUp(int workers, double distance, double speed) {
        assertLagAndSpeed(1, speed, store -> {
            SimulatedApp app = store.addApp(workers, 0.01);
            app.chunkFactor = time -> new SplittableRandom(Double.doubleToLongBits(time)).nextInt(20) == 0 ? 20 : 1;
            app.reusesTurns = true;
            store.slowness = _ -> 0;
            store.distance = _ -> distance;
        });
    }

    @ParameterizedTest
    @CsvSource({"BLOCK", "WAIT"})
    void tasksThatWorkForSecondsBeforeTheyWriteSettleBelowTheThreshold(Gate gate) {
        // Their turns timed out before their writes, so all tasks ran in waves.
        assertLagAndSpeed(1.2, 0.75, store -> {
            SimulatedApp app = store.addApp(150, 0.05);
            app.gate = gate;
            app.prepareTime = 3;
            store.chunkJitter = 0.33;
            store.seconds = 80;
            store.measureLagFrom = 25;
        });
    }

    @ParameterizedTest
    @CsvSource({"8, 3, 0.55", "4, 1, 0.87"})
    void parallelAppliersGetChunksThatOverlap(int appliers, double slowness, double speed) {
        // Evenly spaced chunks did not overlap on the primary, so the replica applied them one after the other.
        assertLagAndSpeed(1, speed, store -> {
            store.addApp(32, 0.02);
            store.appliers = appliers;
            store.slowness = _ -> slowness;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.001, 100, 0", "0.005, 20, 0", "0.005, 4, 0.5"})
    void reusedTurnCoversNoMoreChunksThanTheReplicaBears(double chunk, double slowness, double heavyTail) {
        // One turn covered 20 ms of chunks, for which the replica needed seconds.
        assertLagAndSpeed(1.3, 0.9, store -> {
            store.addApp(1, chunk).reusesTurns = true;
            store.slowness = _ -> slowness;
            store.heavyTail = heavyTail;
        });
    }

    @Test
    void reuseLeavesRoomForTheDistanceOfAReplica() {
        // From a certain window on, each turn covered two chunks, and the lag passed the threshold.
        assertLagAndSpeed(1, 0.8, store -> {
            store.addApp(32, 0.02).reusesTurns = true;
            store.distance = _ -> 0.6;
            store.chunkJitter = 0.02;
        });
    }

    @Test
    void slowFirstChunkDoesNotSpaceOutTheQuickOnes() {
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(1, 0.05).chunkFactor = time -> time < 1 ? 160 : 1;
            store.slowness = _ -> 0;
            store.chunkJitter = 0.01;
        });
    }

    @Test
    void secondRunOfAJobWithLongBlocksStartsAsFastAsTheFirst() {
        assertLagAndSpeed(1, 0.75, store -> {
            SimulatedApp first = store.addApp(1, 8);
            first.gate = Gate.BLOCK;
            first.end = 5;
            SimulatedApp second = store.addApp(32, 8);
            second.gate = Gate.BLOCK;
            second.turns = first.turns;
            second.start = 30;
            store.seconds = 75;
            store.slowness = _ -> 0;
        });
    }

    @Test
    void hundredsOfAppsShareTheWindowOfTheStore() {
        assertLagAndSpeed(1, 0.9, store -> IntStream.range(0, 200).forEach(_ -> store.addApp(1, 0.02)));
    }

    @Test
    void endOfAStallReleasesNoHerdEvenBesideAnIdlePoller() {
        assertLagAndSpeed(1, 0.7, store -> {
            store.addApp(200, 0.02);
            store.addIdlePoller();
            store.distance = time -> time > 10 && time < 20 ? 20 - time : 0;
            store.measureLagFrom = 21;
        });
    }

    @Test
    void overshootOfOneFastWorkerDiesOutBesideAnIdlePoller() {
        assertLagAndSpeed(1.2, 0.8, store -> {
            store.addApp(1, 0.02);
            store.slowness = _ -> 10;
            store.addIdlePoller();
            store.distance = time -> time > 5 && time < 8 ? 8 - time : 0;
            store.measureLagFrom = 25;
        });
    }

    @ParameterizedTest
    @CsvSource({"2, 1, 4", "1, 5, 12"})
    void appWithTurnsIsNotStarvedByPlainWriters(int plainWorkers, double slowness, double lag) {
        assertLagAndSpeed(lag, 0.9, store -> {
                    store.addApp(plainWorkers, 0.02).gate = Gate.PLAIN;
                    store.addApp(8, 0.02);
                    store.slowness = _ -> slowness;
                })
                .assertBetween("share", SimulatedStore::shareOfLastApp, 0.25, 1);
    }

    @Test
    void silentWorkersAreNotStarvedByPlainWriters() {
        assertLagAndSpeed(4, 0.9, store -> {
                    store.addApp(2, 0.02).gate = Gate.PLAIN;
                    store.addApp(8, 0.02).hasNewWorkerForEachChunk = true;
                })
                .assertBetween("share", SimulatedStore::shareOfLastApp, 0.2, 1);
    }

    @ParameterizedTest
    @CsvSource({"8, 0, 0.05", "1, 0.5, 0.7"})
    void lowPriorityGetsWhatTheOtherAppLeaves(int otherWorkers, double minShare, double maxShare) {
        assertLagAndSpeed(1, 0.8, store -> {
                    store.addApp(otherWorkers, 0.02).computeTime = 0.03;
                    store.addApp(32, 0.02).turns = new AppTurns(true);
                })
                .assertBetween("share", SimulatedStore::shareOfLastApp, minShare, maxShare);
    }

    @ParameterizedTest
    @CsvSource({"1, 0.9, 1.05", "8, 3.7, 9"})
    void primaryRunsAboutAsManyChunksAsItHasFreeCores(int freeCores, double minChunks, double maxChunks) {
        assertLagAndSpeed(1, 0, store -> {
                    store.addApp(32, 0.02);
                    store.slowness = _ -> 0;
                    store.applicationSessions = chunks -> 1 + 3 * Math.max(0, chunks - freeCores);
                })
                .assertBetween("chunks at once", run -> run.appliedWork() / run.seconds, minChunks, maxChunks);
    }

    @ParameterizedTest
    @CsvSource({"0.5", "3", "30"})
    void applicationThatTheJobDoesNotAffectDoesNotSlowTheJob(double sessions) {
        assertLagAndSpeed(1, 0.9, store -> {
            store.addApp(16, 0.02);
            store.slowness = _ -> 0;
            store.applicationSessions = _ -> sessions;
        });
    }
}
