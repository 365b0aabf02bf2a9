package dev.freno.core.turn;

import dev.freno.core.turn.SimulatedApp.Gate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A job that starts five seconds after any other job of its app has the lag and the speed that it has on a new node. */
@Tag("slow")
@ExtendWith(SceneTable.class)
class ConsecutiveJobsSimulationTest {
    private static final double FIRST_END = 8;
    private static final double SECOND_START = FIRST_END + 5;

    enum Job {
        CHEAP_ROWS(Gate.BLOCK, 1, 0.002, 200, 1e8),
        CHEAP_CHUNKS(Gate.WAIT, 16, 0.022, 5e4, 1e8),
        COSTLY_CHUNKS(Gate.WAIT, 16, 0.022, 5e4, 2e6),
        SLOW_STATEMENTS(Gate.WAIT, 8, 0.022, 250, 1e4),
        CHEAP_COPY(Gate.GHOST, 1, 0.022, 2e5, 1e8),
        COSTLY_COPY(Gate.GHOST, 1, 0.022, 2e5, 2e6),
        COSTLY_GEM(Gate.GEM, 16, 0.022, 5e4, 2e6);

        private final Gate gate;
        private final int workers;
        private final double chunkTime;
        private final double bytes;
        private final double replicaSpeed;

        Job(Gate gate, int workers, double chunkTime, double bytes, double replicaSpeed) {
            this.gate = gate;
            this.workers = workers;
            this.chunkTime = chunkTime;
            this.bytes = bytes;
            this.replicaSpeed = replicaSpeed;
        }

        SimulatedApp addTo(SimulatedStore store) {
            return BacklogSimulationTest.addJob(store, gate, workers, chunkTime, (_, _) -> bytes);
        }
    }

    private static SceneRuns runPair(Job first, double firstEnd, Job second) {
        return SceneRuns.ofFewerSeeds(store -> {
            SimulatedApp earlier = first.addTo(store);
            earlier.end = firstEnd;
            SimulatedApp later = second.addTo(store);
            later.start = SECOND_START;
            later.turns = earlier.turns;
            store.bytesPerSecond = time -> (time < SECOND_START ? first : second).replicaSpeed;
            store.measureLagFrom = SECOND_START;
            store.measureWorkFrom = SECOND_START;
            store.seconds = SECOND_START + 8;
        });
    }

    @ParameterizedTest
    @EnumSource
    void jobBehavesAsOnANewNode(Job second) {
        SceneRuns alone = runPair(second, 0, second);
        double lag = alone.median(run -> run.worstLag);
        double work = alone.median(SimulatedStore::appliedWork);
        SceneRuns mostLag = alone;
        SceneRuns leastWork = alone;
        for (Job first : Job.values()) {
            SceneRuns pair = runPair(first, FIRST_END, second);
            if (pair.median(run -> run.worstLag) > mostLag.median(run -> run.worstLag)) {
                mostLag = pair;
            }
            if (pair.median(SimulatedStore::appliedWork) < leastWork.median(SimulatedStore::appliedWork)) {
                leastWork = pair;
            }
        }

        mostLag.assertAtMost("further lag", run -> run.worstLag - lag, 0.5);
        // The sessions of a job with plain checks count as the application's, which delays the next job by a second.
        leastWork.assertAtLeast("speed", run -> run.appliedWork() / work, 0.75);
    }
}
