package dev.freno.core.turn;

import static dev.freno.core.turn.SceneRuns.assertLagAndSpeed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.turn.SimulatedApp.Gate;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** If the application catches up beside one worker after an incident, it also does beside many workers with turns. */
@Tag("slow")
@ExtendWith(SceneTable.class)
class OverloadSimulationTest {
    /** Workers that do not end their turns cannot show that their chunks are quick, so a surge starts them one by one. */
    private static final double SPEED_OF_SILENT_WORKERS = 0.15;

    private static SimulatedApp addJob(SimulatedStore store, Gate gate, int workers, double chunk) {
        store.slowness = _ -> 0;
        store.idleCountInterval = 1;
        SimulatedApp app = store.addApp(workers, chunk);
        app.gate = gate;
        app.reusesTurns = true;
        return app;
    }

    /** Judges the application's wait in the last five seconds, and the chunks at once while its requests queue. */
    private static SceneRuns assertRecovery(double seconds, Consumer<SimulatedStore> scene) {
        return SceneRuns.ofFewerSeeds(store -> {
                    store.seconds = seconds;
                    store.primary = new SimulatedPrimary(store.time);
                    store.primary.measureWaitFrom = seconds - 5;
                    scene.accept(store);
                })
                .show("chunks in overload", run -> run.chunksInOverload.getAverage())
                .assertAtMost("wait", run -> run.primary.longestWait(), 1);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            gate,  pool, from, until, hold
            WAIT,  16,   5,    20,    0.8
            BLOCK, 16,   5,    20,    0.8
            WAIT,  16,   -5,   15,    0.8
            BLOCK, 16,   -5,   15,    0.8
            WAIT,  16,   -10,  15,    0.8
            WAIT,  16,   5,    125,   0.8
            BLOCK, 16,   -5,   300,   0.8
            WAIT,  5,    5,    20,    0.8
            WAIT,  8,    -5,   15,    0.8
            WAIT,  16,   5,    65,    3
            WAIT,  16,   -5,   55,    3
            WAIT,  16,   5,    20,    15
            WAIT,  16,   -5,   15,    20
            BLOCK, 16,   5,    35,    30
            """)
    void applicationCatchesUpAfterAStall(Gate gate, int pool, double from, double until, double hold) {
        // Slow chunks were taken for idle threads, and the sessions of the exhausted pool became the normal number.
        assertRecovery(until + (until - from) + 25, store -> {
            addJob(store, gate, 16, 0.16);
            store.primary.poolSize = pool;
            store.primary.stall(from, until, hold);
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            gate,  workers, chunk, tail, from, until
            WAIT,  16,      0.16,  0,    5,    15
            BLOCK, 16,      0.16,  0.5,  -5,   10
            WAIT,  16,      0.16,  0.5,  5,    185
            WAIT,  64,      0.02,  0,    5,    25
            WAIT,  4,       0.16,  0,    -5,   25
            WAIT,  16,      0.6,   0,    5,    25
            """)
    void applicationCatchesUpAfterASurge(Gate gate, int workers, double chunk, double tail, double from, double until) {
        assertRecovery(until + 2 * (until - from) + 45, store -> {
            addJob(store, gate, workers, chunk);
            store.heavyTail = tail;
            store.primary.idleTimeOfRequest = 0.05;
            store.primary.requestRate = time -> time > from && time < until ? 130 : 50;
        });
    }

    @ParameterizedTest
    @CsvSource({"WAIT, 0.5, 0", "BLOCK, 0, 1", "WAIT, 0, 1"})
    void applicationCatchesUpBesideTurnsThatShowLittleOfTheirSlowdown(Gate gate, double computeTime, double tail) {
        assertRecovery(150, store -> {
            addJob(store, gate, 16, 0.16).computeTime = computeTime;
            store.heavyTail = tail;
            store.primary.stall(20, 50, 0.8);
        });
    }

    @Test
    void nextJobOnTheSameThreadsSparesTheApplication() {
        // At the end of the first job, its workers looked like idle threads, so the primary did not limit the next job.
        assertRecovery(60, store -> {
            addJob(store, Gate.WAIT, 16, 0.16).pause = time -> time > 10 ? Math.max(0, 20 - time) : 0;
            store.primary.stall(17, 32, 0.8);
        });
    }

    @Test
    void jobWhoseChunksSlowEachOtherRegainsItsSpeedBesideABusierApplication() {
        assertLagAndSpeed(1, 0.7, store -> {
            addJob(store, Gate.BLOCK, 8, 0.1).chunkFactor = _ -> 1 + 0.08 * store.runningChunks;
            store.applicationSessions = _ -> store.time.now > 0 ? 8 : 2;
            store.measureWorkFrom = 200;
            store.seconds = 280;
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            gate,  workers, chunks
            BLOCK, 1,       2
            BLOCK, 4,       2
            BLOCK, 16,      2
            BLOCK, 16,      10
            BLOCK, 1,       20
            WAIT,  1,       2
            """)
    void processForEachTaskKeepsPartOfItsSpeedBesideABusierApplication(Gate gate, int workers, int chunks) {
        // The turn of a process that had exited looked like a slow block, so each task waited for ten seconds.
        assertLagAndSpeed(1, workers > 1 ? SPEED_OF_SILENT_WORKERS : 0.55, store -> {
            addJob(store, gate, workers, 0.1).chunksOfProcess = chunks;
            store.applicationSessions = _ -> store.time.now > -3 ? 8 : 0.5;
            store.seconds = 60;
        });
    }

    @Test
    void shortLockWaitsDoNotLiftTheLimitOfBlocksInATightLoop() {
        // Such blocks report only their first end, so their workers were taken for idle threads.
        SceneRuns runs = assertRecovery(75, store -> {
            addJob(store, Gate.BLOCK, 16, 0.02).chunkFactor = time -> time < 20 && time % 1 < 0.03 ? 30 : 1;
            store.primary.stall(20, 35, 0.8);
        });
        assertThat(runs.median(run -> run.chunksInOverload.getAverage())).isLessThan(1.5);
    }

    @ParameterizedTest
    @CsvSource({"1, 0.001, 0.001, 0.9, 3", "0, 0.001, 0.001, 15, 16", "1, 0.03, 0, 14, 16"})
    void slowCountsLimitTheTurnsOnlyIfTheChunksStarveAnApplication(
            double sessions, double distance, double delayPerChunk, double minChunks, double maxChunks) {
        // On MariaDB, sessions that waited for a core looked idle, so all 16 workers ran beside a growing queue.
        SceneRuns.ofFewerSeeds(store -> {
                    addJob(store, Gate.WAIT, 16, 0.08);
                    store.applicationSessions = _ -> sessions;
                    store.roundTrip = () -> store.time.jitter(distance, 0.5);
                    store.countTime = chunks -> store.time.jitter(delayPerChunk * chunks, 0.5);
                })
                .assertBetween("chunks at once", run -> run.appliedWork() / run.seconds, minChunks, maxChunks);
    }

    @ParameterizedTest
    @CsvSource({"0.3", "0.5"})
    void countsThatAreOftenSlowWithoutJobsDoNotLimitTheTurns(double slowShare) {
        // On a busy node, or a link with jitter, harmless workers ran one at a time.
        SceneRuns.ofFewerSeeds(store -> {
                    addJob(store, Gate.WAIT, 16, 0.08);
                    store.applicationSessions = _ -> 1;
                    store.countTime = _ -> store.time.random.nextDouble() < slowShare ? 0.02 : 0.001;
                })
                .assertAtLeast("chunks at once", run -> run.appliedWork() / run.seconds, 12);
    }

    @Test
    void nodeThatStartsDuringAStallSparesTheApplication() {
        assertRecovery(80, store -> {
            addJob(store, Gate.BLOCK, 16, 0.16);
            store.primary.stall(-10, 15, 0.8);
            store.countsFrom = -2;
        });
    }

    @Test
    void jobThatStartsMinutesIntoAStallSparesTheApplication() {
        assertRecovery(500, store -> {
            addJob(store, Gate.WAIT, 16, 0.16).start = 280;
            store.primary.stall(0, 300, 0.8);
        });
    }

    @ParameterizedTest
    @CsvSource({"WAIT", "BLOCK"})
    void jobRegainsItsSpeedAfterAStall(Gate gate) {
        assertLagAndSpeed(1, 0.9, store -> {
            addJob(store, gate, 16, 0.16);
            store.primary = new SimulatedPrimary(store.time);
            store.primary.diskShareOfChunk = 0.001;
            store.primary.stall(5, 20, 0.8);
            store.measureWorkFrom = 50;
            store.seconds = 70;
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            workers, idle threads, batch, new workers, from
            16,      0,            0,     false,       -5
            16,      0,            0,     false,       10
            1,       31,           0,     false,       -5
            1,       31,           0,     false,       10
            4,       3,            0,     false,       10
            4,       28,           4,     false,       10
            8,       0,            20,    false,       10
            4,       0,            0,     true,        -5
            4,       0,            0,     true,        10
            """)
    void applicationThatIsOnlyBusierLeavesAJobPartOfItsSpeed(
            int workers, int idleThreads, int batch, boolean hasNewWorkers, double from) {
        boolean hasSilentWorkers = workers > 1 && (hasNewWorkers || idleThreads + batch > 0);
        assertLagAndSpeed(1, hasSilentWorkers ? SPEED_OF_SILENT_WORKERS : 0.65, store -> {
            SimulatedApp app = addJob(store, Gate.WAIT, workers, 0.05);
            app.reusesTurns = false;
            app.idleThreads = idleThreads;
            app.batchSize = batch;
            app.hasNewWorkerForEachChunk = hasNewWorkers;
            store.applicationSessions = _ -> store.time.now > from ? 20 : 0.5;
            store.chunkJitter = 0.5;
            store.seconds = 60;
        });
    }

    @Test
    void silentWorkersRegainTheirSpeedWhenABusierApplicationHasBecomeUsual() {
        assertLagAndSpeed(1, 0.9, store -> {
            SimulatedApp app = addJob(store, Gate.WAIT, 4, 0.05);
            app.reusesTurns = false;
            app.hasNewWorkerForEachChunk = true;
            store.applicationSessions = _ -> store.time.now > 10 ? 20 : 0.5;
            store.measureWorkFrom = 150;
            store.seconds = 180;
        });
    }
}
