package dev.freno.core.turn;

import dev.freno.core.turn.SimulatedApp.Gate;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Measures what freno costs jobs and the primary while the replica keeps up. */
@Tag("slow")
@ExtendWith(SceneTable.class)
class HealthyStoreSimulationTest {
    private static SimulatedApp addJob(SimulatedStore store, Gate gate, int workers, double chunk, double bytes) {
        SimulatedApp app = BacklogSimulationTest.addJob(store, gate, workers, chunk, (_, _) -> bytes);
        store.bytesPerSecond = _ -> 1e8;
        store.isPrimaryQuiet = true;
        store.idleCountInterval = 1;
        store.requestTime = 0.001;
        return app;
    }

    /** The time is that from a worker's request until its chunk has ended, relative to the chunk alone. */
    private static void assertCost(double maxTime, double maxRequests, Consumer<SimulatedStore> scene) {
        SceneRuns.of(scene)
                .assertAtMost("time", run -> 1 + run.lastApp().timeWaited / run.lastApp().timeWorked, maxTime)
                .assertAtMost("requests a chunk", run -> (double) run.requests / run.lastApp().chunks, maxRequests)
                .assertAtMost("refusals", run -> run.refusals, 0);
    }

    @ParameterizedTest
    @CsvSource({"BLOCK, 1.2", "WAIT, 1.2", "BLOCK, 0.3", "BLOCK, 5"})
    void pagesOfSingleRowsHardlyAsk(Gate gate, double fetchTime) {
        assertCost(fetchTime < AppTurns.IDLE_SECONDS ? 1.1 : 1.4, 0.1, store -> {
            SimulatedApp app = addJob(store, gate, 1, 0.0005, 200);
            app.pause = _ -> app.chunks % 200 == 0 ? fetchTime : 0;
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 0.001", "1, 0.02", "8, 0.001", "16, 0.02"})
    void shortJobSoonReachesItsFullSpeed(int workers, double chunk) {
        assertCost(1.3, chunk < 0.01 ? 0.1 : 0.6, store -> {
            addJob(store, Gate.WAIT, workers, chunk, 2e3);
            store.seconds = 3;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.3, 0", "0, 0.6"})
    void loopOverRowsHardlyAsksBesideAReplicaThatReportsLate(double step, double distance) {
        assertCost(1.3, 0.1, store -> {
            addJob(store, Gate.WAIT, 1, 0.0005, 200);
            store.replicaStep = step;
            store.distance = _ -> distance;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.02, 0.05", "0.07, 0"})
    void clientThatRestsAfterARefusalIsNotRefused(double chunk, double computeTime) {
        assertCost(1.1, 1.1, store -> {
            SimulatedApp app = addJob(store, Gate.GEM, 1, chunk, 1.8e6);
            app.computeTime = computeTime;
            app.restAfterRefusal = 10;
        });
    }

    @ParameterizedTest
    @CsvSource({"0.2", "0.25", "0.3"})
    void shortStallsOfTheReplicaHardlyCauseRefusals(double stall) {
        // The speed during a stall counted as measured, so the next batch filled the backlog.
        SceneRuns.of(store -> {
                    addJob(store, Gate.GEM, 1, 0.02, 1.8e6).computeTime = 0.05;
                    store.isPrimaryQuiet = false;
                    store.bytesPerSecond = time -> time % 5 > 4.93 ? 1.8e6 / stall : 6e7;
                })
                .assertAtMost("refusals", run -> run.refusals, 1);
    }

    @ParameterizedTest
    @CsvSource({"0.15, 2e3", "0.3, 2e3", "0.3, 2e4"})
    void shortStallsHardlyRefuseALightJob(double stall, double bytes) {
        SceneRuns.of(store -> {
                    addJob(store, Gate.GEM, 1, 0.02, bytes);
                    store.chunkJitter = 0.1;
                    store.isPrimaryQuiet = false;
                    store.bytesPerSecond = time -> time % 5 > 4.981 ? bytes / stall : bytes / 0.005;
                })
                .assertAtMost("refusals", run -> run.refusals, 1);
    }

    @Test
    void batchesAreNotRefusedBesideADistantReplica() {
        // The replica's speed was forgotten in each pause, so each batch began with refusals.
        SceneRuns.assertLagAndSpeed(1, 0.85, store -> {
            addJob(store, Gate.GEM, 1, 0.03, 1e6).pause = time -> time % 3 < 1 ? 0 : 3 - time % 3;
            store.distance = _ -> 0.3;
        });
    }

    @Test
    void turnWithoutWritesLetsTheNextJobSpeedUpBesideADistantReplica() {
        // The empty turn set the usual delay, so the job's window hardly grew for up to eight thresholds.
        SceneRuns.assertLagAndSpeed(1, 0.4, store -> {
            addJob(store, Gate.BLOCK, 1, 0.03, 0).end = 0.021;
            addJob(store, Gate.BLOCK, 8, 0.024, 3e4).start = 1;
            store.distance = _ -> 0.3;
            store.seconds = 5;
        });
    }

    @Test
    void pollerBesideALightApplicationCostsFewQueries() {
        SceneRuns.of(store -> {
                    addJob(store, Gate.NONE, 1, 0.001, 200).computeTime = 0.1;
                    store.addIdlePoller();
                })
                .show("queries a second", run -> run.primaryQueries / run.seconds)
                .assertAtMost("refusals", run -> run.refusals, 0);
    }
}
