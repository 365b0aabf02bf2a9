package dev.freno.core.turn;

import static dev.freno.core.turn.SceneRuns.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.turn.SimulatedApp.Gate;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** While the replicas keep up, compares jobs of random habits with one worker that does not ask. */
@Tag("slow")
@ExtendWith(SceneTable.class)
class WorkerHabitsTest {
    private record Habits(
            int workers,
            int idleThreads,
            int batchSize,
            boolean hasNewWorkers,
            Gate gate,
            double chunkTime,
            double computeTime,
            double pause,
            double heavyTail,
            int moreSessions,
            int sessionsPerChunk,
            double hiccup) {
        static Habits generate(SplittableRandom random) {
            return new Habits(
                    (int) pick(random, 1, 1, 2, 4, 16),
                    (int) pick(random, 0, 1, 3, 31, 200),
                    (int) pick(random, 0, 0, 4, 20),
                    random.nextInt(6) == 0,
                    random.nextInt(4) == 0 ? Gate.BLOCK : Gate.WAIT,
                    pick(random, 0.005, 0.05, 0.3, 2),
                    pick(random, 0, 0, 0.1, 1),
                    pick(random, 0, 0, 1, 5),
                    pick(random, 0, 0.5),
                    (int) pick(random, 0, 6, 50),
                    (int) pick(random, 0, 3),
                    pick(random, 0, 0.25));
        }

        private static double pick(SplittableRandom random, double... values) {
            return values[random.nextInt(values.length)];
        }

        void addTo(SimulatedStore store, int runningWorkers) {
            SimulatedApp app = store.addApp(runningWorkers, chunkTime);
            app.idleThreads = idleThreads;
            app.batchSize = batchSize;
            app.hasNewWorkerForEachChunk = hasNewWorkers;
            app.gate = gate;
            app.computeTime = computeTime;
            app.pause = time -> Math.max(0, pause - time % 12);
            store.seconds = Math.max(60, 100 * chunkTime);
            store.slowness = _ -> 0;
            store.heavyTail = heavyTail;
            store.distance = time -> Math.max(0, hiccup - Math.abs(time) % 1.7);
            store.applicationSessions = chunks -> (store.time.now > 10 ? moreSessions : 0) + sessionsPerChunk * chunks;
        }
    }

    @Test
    void jobKeepsMostOfOneWorkersSpeedUnlessItsShortChunksWaitForCounts() {
        // The idle threads of a pool counted as running chunks, so a busier application left the job a chunk in 2 s.
        List<Double> limitedSpeeds = new ArrayList<>();
        for (int seed = 0; seed < 300; seed++) {
            Habits habits = Habits.generate(new SplittableRandom(seed));

            double alone =
                    simulate(seed, false, store -> habits.addTo(store, 1)).appliedWork();
            double paced = simulate(seed, true, store -> habits.addTo(store, habits.workers))
                    .appliedWork();

            // Chunks without a reported end cannot show that they do not queue, so a surge limits them to one for each
            // count.
            boolean isLimitedByCounts = habits.gate == Gate.WAIT
                    && habits.moreSessions > 0
                    && habits.chunkTime + habits.computeTime <= 0.05;
            assertThat(paced / alone).as("seed %d: %s", seed, habits).isGreaterThan(isLimitedByCounts ? 0.1 : 0.7);
            if (isLimitedByCounts) {
                limitedSpeeds.add(paced / alone);
            }
        }
        limitedSpeeds.sort(null);
        int jobs = limitedSpeeds.size();
        SceneTable.addFigure("speed of short chunks", limitedSpeeds.get(jobs / 2), limitedSpeeds.get(jobs / 10));
    }
}
