package dev.freno.core.turn;

import static dev.freno.core.turn.SceneRuns.assertLagAndSpeed;

import dev.freno.core.turn.SimulatedApp.ChunkSizes;
import dev.freno.core.turn.SimulatedApp.Gate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests jobs that write rows, whose cost follows their size and not their duration. The store has {@code Foresight}. */
@Tag("slow")
@ExtendWith(SceneTable.class)
class BacklogSimulationTest {
    static SimulatedApp addJob(SimulatedStore store, Gate gate, int workers, double chunk, ChunkSizes sizes) {
        store.seconds = 30;
        store.slowness = _ -> 0;
        store.bytesPerSecond = _ -> 2e6;
        store.chunkJitter = 0.5;
        store.isWorkInBytes = true;
        store.hasForesight = true;
        SimulatedApp app = store.addApp(workers, chunk);
        app.gate = gate;
        app.sizes = sizes;
        app.reusesTurns = true;
        return app;
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            gate,  workers, bytes, quiet, step, tail, distance, lag, speed
            WAIT,  16,      5e4,   false, 0,    0,    0,        1,   0.9
            BLOCK, 16,      5e4,   true,  0,    0.5,  0,        1,   0.9
            WAIT,  16,      5e4,   true,  0.3,  0,    0,        1.2, 0.85
            GEM,   16,      5e4,   false, 0,    0,    0,        1.7, 0.85
            GEM,   16,      5e4,   true,  0,    0.5,  0,        1.7, 0.8
            GEM,   16,      5e4,   true,  0.3,  0,    0,        1.7, 0.75
            PLAIN, 16,      5e4,   true,  0,    0,    0,        2,   0.9
            GHOST, 1,       2e5,   false, 0,    0,    0,        1.7, 0.9
            GHOST, 1,       2e5,   true,  0.3,  0,    0,        1.7, 0.9
            GHOST, 1,       2e5,   false, 0,    0,    0.6,      2.2, 0.7
            """)
    void steadyJobKeepsTheLagLowHoweverItAsks(
            Gate gate,
            int workers,
            double bytes,
            boolean isQuiet,
            double step,
            double tail,
            double distance,
            double lag,
            double speed) {
        assertLagAndSpeed(lag, speed, store -> {
            addJob(store, gate, workers, 0.022, (_, _) -> bytes);
            store.isPrimaryQuiet = isQuiet;
            store.replicaStep = step;
            store.heavyTail = tail;
            store.distance = _ -> distance;
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 0.004, 800, 200, 1e5, 1", "16, 0.022, 3000, 400, 5e4, 1.5"})
    void fullKeyRangesAfterEmptyOnesOvershootLittle(
            int workers, double duration, int empty, int full, double bytes, double lag) {
        assertLagAndSpeed(
                lag,
                0.75,
                store -> addJob(
                        store, Gate.WAIT, workers, duration, (_, chunk) -> chunk % (empty + full) < empty ? 0 : bytes));
    }

    @ParameterizedTest
    @CsvSource({"1, 1.8", "10, 10"})
    void wideTableAfterANarrowOneOvershootsLittle(double threshold, double lag) {
        assertLagAndSpeed(lag, 0.9, store -> {
            addJob(store, Gate.WAIT, 16, 0.022, (time, _) -> time % 20 < 10 ? 5e3 : 1e5);
            store.threshold = threshold;
            store.seconds = 60;
        });
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            gate,  prepare, compute, bytes, lag, speed
            WAIT,  1.5,     0,       1e5,   1.5, 0.75
            WAIT,  1,       0,       1e5,   1.5, 0.8
            BLOCK, 1,       0,       1e5,   1.5, 0.8
            WAIT,  0,       1,       1e5,   1.5, 0.8
            WAIT,  1,       0,       2e3,   1,   0.8
            """)
    void workersWithLongTurnsKeepTheLagLow(
            Gate gate, double prepare, double compute, double bytes, double lag, double speed) {
        assertLagAndSpeed(lag, speed, store -> {
            SimulatedApp app = addJob(store, gate, 64, 0.02, (_, _) -> bytes);
            app.prepareTime = prepare;
            app.computeTime = compute;
        });
    }

    @ParameterizedTest
    @CsvSource({"1.5", "2"})
    void slowQueriesOfAJobAreNotTakenForTheApplicationsSessions(double queryTime) {
        // The primary's limit fell to one turn, and the following standstill released all workers at once.
        assertLagAndSpeed(1.5, 0.7, store -> addJob(store, Gate.WAIT, 64, queryTime, (_, _) -> 1e5));
    }

    @ParameterizedTest
    @CsvSource({"WAIT, 1", "GEM, 1.5"})
    void jobYieldsToAnApplicationThatGetsBusier(Gate gate, double lag) {
        assertLagAndSpeed(lag, 0.7, store -> {
            addJob(store, gate, 16, 0.022, (_, _) -> 5e4);
            addJob(store, Gate.NONE, 2, 0.02, (time, _) -> time % 12 < 6 ? 2e3 : 14e3);
        });
    }

    @ParameterizedTest
    @CsvSource({"GHOST, 1, 2e5", "GEM, 4, 5e4"})
    void turnsAndPlainChecksShareTheReplica(Gate gate, int workers, double bytes) {
        assertLagAndSpeed(1.7, 0.9, store -> {
                    addJob(store, gate, workers, 0.022, (_, _) -> bytes);
                    addJob(store, Gate.WAIT, 8, 0.022, (_, _) -> 5e4);
                })
                .assertBetween("share", SimulatedStore::shareOfLastApp, 0.1, 0.8);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            gate,  workers, bytes, distance, step, application, speed
            WAIT,  1,       2e5,   0,        0,    0,           0.95
            GEM,   16,      5e4,   0,        0,    0,           0.9
            GHOST, 1,       2e5,   0,        0,    1e5,         0.95
            WAIT,  1,       2e5,   0.6,      0,    1e5,         0.85
            GEM,   16,      2e3,   0.6,      0,    1e5,         0.9
            GEM,   16,      2e3,   0.6,      0,    0,           0.9
            GEM,   1,       2e5,   0.6,      0,    0,           0.85
            GHOST, 1,       2e5,   0.6,      0,    0,           0.9
            GHOST, 1,       2e5,   0.6,      0,    1e5,         0.9
            WAIT,  1,       2e5,   0,        0.3,  0,           0.9
            GEM,   16,      200,   0,        0.3,  0,           0.9
            GEM,   16,      2e4,   0,        0.3,  1e4,         0.9
            GHOST, 1,       2e5,   0,        0.3,  0,           0.9
            GEM,   4,       2e5,   0.3,      0.3,  0,           0.85
            """)
    void jobIsNotHeldForWhatWaitingWouldNotRemove(
            Gate gate, int workers, double bytes, double distance, double step, double applicationBytes, double speed) {
        assertLagAndSpeed(1, speed, store -> {
            addJob(store, gate, workers, 0.022, (_, _) -> bytes);
            addJob(store, Gate.NONE, 1, 0.02, (_, _) -> applicationBytes).start = -5;
            store.bytesPerSecond = _ -> 1e8;
            store.isPrimaryQuiet = true;
            store.distance = _ -> distance;
            store.replicaStep = step;
        });
    }

    @ParameterizedTest
    @CsvSource({"GEM, 4, 0.022, 0.05", "GHOST, 1, 0.022, 0.05", "WAIT, 8, 0.022, 0.05", "WAIT, 32, 0.5, 0"})
    void timeBetweenProbesIsNoQueueBelowALowThreshold(Gate gate, int workers, double chunk, double distance) {
        assertLagAndSpeed(0.2, 0.85, store -> {
            addJob(store, gate, workers, chunk, (_, _) -> 2e4);
            store.threshold = 0.2;
            store.bytesPerSecond = _ -> 1e8;
            store.distance = _ -> distance;
        });
    }

    @ParameterizedTest
    @CsvSource({"GEM, 0", "GHOST, 1e4"})
    void jobRegainsItsSpeedAfterTheReplicaHasBecomeDistant(Gate gate, double applicationBytes) {
        assertLagAndSpeed(1, 0.8, store -> {
            addJob(store, gate, 1, 0.022, (_, _) -> 5e4);
            addJob(store, Gate.NONE, 1, 0.02, (_, _) -> applicationBytes);
            store.seconds = 90;
            store.bytesPerSecond = _ -> 1e8;
            store.isPrimaryQuiet = true;
            store.distance = time -> time > 10 ? 0.6 : 0;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.008, true", "0.016, true", "0.016, false"})
    void reuseDoesNotMultiplyTheGrowthOfAWindow(double chunk, boolean hasByteCounts) {
        assertLagAndSpeed(hasByteCounts ? 1 : 1.2, 0.9, store -> {
            addJob(store, Gate.WAIT, 16, chunk, (_, _) -> 5e4);
            store.isPrimaryQuiet = true;
            store.replicaStep = 0.3;
            store.hasByteCounts = hasByteCounts;
        });
    }

    @ParameterizedTest
    @CsvSource({"GEM, 16, 5e4, 2", "GHOST, 1, 2e5, 10"})
    void nextJobDoesNotRelyOnOneFastMomentOfASlowReplica(Gate gate, int workers, double bytes, double gap) {
        assertLagAndSpeed(1.7, 0.8, store -> {
            addJob(store, Gate.WAIT, 16, 0.022, (_, _) -> 5e4).end = 8;
            SimulatedApp cheapBurst = addJob(store, Gate.NONE, 8, 0.022, (_, _) -> 1e5);
            cheapBurst.start = 9;
            cheapBurst.end = 9.2;
            addJob(store, gate, workers, 0.022, (_, _) -> bytes).start = 9 + gap;
            store.bytesPerSecond = time -> time > 8.5 && time < 10 ? 1e8 : 2e6;
            store.measureWorkFrom = 9 + gap;
        });
    }

    @ParameterizedTest
    @CsvSource({"0, 4", "15, 1.5"})
    void smallSlowStatementsAreHeldToo(double measureLagFrom, double lag) {
        assertLagAndSpeed(lag, 0.8, store -> {
            addJob(store, Gate.GEM, 8, 0.02, (_, _) -> 250);
            store.slowness = _ -> 1;
            store.measureLagFrom = measureLagFrom;
        });
    }

    @ParameterizedTest
    @CsvSource({"0, 0.02, 1.3", "0, 0.012, 2.3", "10, 0.012, 1.5", "10, 0.006, 3"})
    void singleRowsOfManyWorkersAreHeldEarly(double start, double chunk, double lag) {
        assertLagAndSpeed(lag, 0.8, store -> {
            addJob(store, Gate.NONE, 1, 0.025, (_, _) -> 600).start = -5;
            addJob(store, Gate.GEM, 16, chunk, (_, _) -> 600).start = start;
            store.bytesPerSecond = _ -> 1.5e5;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.17, 1e6, 2e6, 1.5", "0.12, 1e6, 3e6, 1.35", "0.1, 3e3, 1e4, 1.35"})
    void ghostWithRareChunksIsRefusedWithoutDelay(double chunk, double bytes, double speed, double lag) {
        // Between two chunks, gh-ost seemed to have stopped, and wrote on while its check waited.
        assertLagAndSpeed(lag, 0.95, store -> {
            addJob(store, Gate.GHOST, 1, chunk, (_, _) -> bytes);
            store.bytesPerSecond = _ -> speed;
            store.chunkJitter = 0.1;
            store.measureLagFrom = 5;
        });
    }

    @ParameterizedTest
    @CsvSource({"GHOST, 1, 1e6", "GEM, 16, 25e4"})
    void plainChecksKeepTheLagOfAFastReplicaLow(Gate gate, int workers, double bytes) {
        SceneRuns.assertLagAndSpeed(1.7, 0.8, store -> {
            addJob(store, gate, workers, 0.02, (_, _) -> bytes);
            store.bytesPerSecond = _ -> 1e7;
        });
    }
}
