package dev.freno.core.turn;

import dev.freno.core.turn.SimulatedApp.Gate;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Jobs and an application share the lanes of a primary. Each scene judges its second half: the application's p95, and
 * the share of the spare lanes that the jobs get.
 */
@Tag("slow")
@ExtendWith(SceneTable.class)
class BottleneckSimulationTest {
    private static final double REQUEST_TIME = 0.025;

    /** Has the defaults, which each word of a scene's name changes. */
    private static final class Scene {
        int lanes = 4;
        double loadAtStart = 0.6;
        double loadFromMiddle = 0.6;
        int pool = 16;
        int workers = 16;
        int apps = 1;
        int connections = Integer.MAX_VALUE;
        int reports;
        double reportsFrom = 5;
        double nodeStart = -15;
        double chunk = 0.15;
        double seconds = 60;
        Gate gate = Gate.BLOCK;
        boolean hasBatches;
        boolean hasNewWorkers;
        boolean stalls;
        double stallsAt = 10;
        boolean hasElection;
        double roundTrip;
        double idleUntil = Double.NEGATIVE_INFINITY;

        Scene(String name) {
            for (String word : name.split(" ")) {
                apply(word);
            }
        }

        private void apply(String word) {
            switch (word) {
                case "blocks" -> gate = Gate.BLOCK;
                case "wait" -> gate = Gate.WAIT;
                case "batches" -> hasBatches = true;
                case "processes" -> hasNewWorkers = true;
                case "one-worker" -> workers = 1;
                case "six-apps" -> workers = apps = 6;
                case "thirty-apps" -> workers = apps = 30;
                case "long-chunks" -> chunk = 0.4;
                case "short-chunks" -> chunk = 0.02;
                case "own-pool" -> {
                    workers = 25;
                    connections = 3;
                }
                case "small-pool" -> pool = 4;
                case "idle-before" -> idleUntil = -4;
                case "idle-at-first" -> idleUntil = -12;
                case "stall" -> stalls = true;
                case "late-stall" -> {
                    stalls = true;
                    stallsAt = 400;
                    seconds = 900;
                }
                case "election" -> hasElection = true;
                case "10-ms" -> roundTrip = 0.01;
                case "30-ms" -> roundTrip = 0.03;
                case "reports" -> reports = 6;
                case "backup" -> {
                    reports = 4;
                    reportsFrom = -20;
                    nodeStart = -120;
                }
                case "five-minutes" -> seconds = 300;
                case "for-long" -> seconds = 900;
                case "half-load" -> setServer(4, 16, 0.5, 0.5);
                case "rising" -> setServer(4, 16, 0.1, 0.6);
                case "one-lane" -> setServer(1, 16, 0.6, 0.6);
                case "morning" -> setServer(8, 32, 0.2, 0.75);
                case "idle" -> setServer(16, 16, 0, 0);
                case "calm" -> setServer(32, 16, 0.05, 0.05);
                case "large" -> setServer(32, 48, 0.15, 0.15);
                case "busier" -> setServer(32, 48, 0.03, 0.25);
                default -> throw new IllegalArgumentException(word);
            }
        }

        private void setServer(int laneCount, int poolSize, double firstLoad, double laterLoad) {
            lanes = laneCount;
            pool = poolSize;
            loadAtStart = firstLoad;
            loadFromMiddle = laterLoad;
        }

        void addTo(SimulatedStore store) {
            store.time.now = nodeStart;
            store.seconds = seconds;
            store.measureWorkFrom = seconds / 2;
            store.slowness = _ -> 0;
            store.threshold = 3; // allows the longest reuse of turns, as on a primary without replicas
            store.idleCountInterval = 1;
            store.chunkJitter = 0.3;
            store.roundTrip = () -> roundTrip;
            store.probesOnConnection = 3; // the sessions, the position and the written bytes
            store.electionAt = hasElection ? stallsAt + 3 : Double.POSITIVE_INFINITY;
            store.primary = createPrimary(store.time);
            for (int i = 0; i < apps; i++) {
                SimulatedApp app = store.addApp(workers / apps, chunk);
                app.gate = gate;
                app.reusesTurns = !hasNewWorkers && !hasBatches;
                app.batchSize = hasBatches ? 3 * workers : 0;
                app.hasNewWorkerForEachChunk = hasNewWorkers;
            }
        }

        private SimulatedPrimary createPrimary(SimulatedTime time) {
            SimulatedPrimary primary = new SimulatedPrimary(time);
            primary.lanes = lanes;
            primary.poolSize = pool;
            primary.connectionsOfJobs = connections;
            primary.diskTimeOfRequest = REQUEST_TIME;
            primary.diskShareOfChunk = 1;
            primary.measureWaitFrom = seconds / 2;
            primary.requestRate = at -> at < idleUntil
                    ? 2
                    : (loadAtStart + (loadFromMiddle - loadAtStart) * Math.clamp(2 * at / seconds, 0, 1))
                            * lanes
                            / REQUEST_TIME;
            IntStream.range(0, stalls ? lanes : 0).forEach(_ -> primary.stall(stallsAt, stallsAt + 6, 6));
            IntStream.range(0, reports)
                    .forEach(
                            _ -> time.after(reportsFrom + time.random.nextDouble(2) - time.now, primary::startReports));
            return primary;
        }

        double spareLaneSeconds() {
            return Math.min(workers, lanes * (1 - loadFromMiddle) - reports) * seconds / 2;
        }
    }

    private static void assertScene(String name, boolean hasCapacity, double maxP95, double minShare) {
        Scene scene = new Scene(name);
        Consumer<SimulatedStore> setUp = store -> {
            scene.addTo(store);
            store.ledger.primary().setCapacity(hasCapacity ? scene.lanes : 0);
        };
        // One lane serves few requests, so its p95 scatters widely, and further seeds cost little.
        SceneRuns runs = scene.lanes == 1 ? SceneRuns.of(setUp) : SceneRuns.ofFewerSeeds(setUp);
        runs.assertAtMost("p95", run -> run.primary.waitAt(0.95), maxP95)
                .assertAtLeast("share", run -> run.appliedWork() / scene.spareLaneSeconds(), minShare);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            scene,                           p95, share
            blocks,                          0.2, 0.7
            half-load stall,                 0.2, 0.7
            six-apps,                        0.2, 0.7
            one-lane one-worker long-chunks, 0.7, 0.7
            small-pool,                      0.2, 0.7
            morning,                         0.2, 0.7
            wait batches,                    0.2, 0.7
            wait processes,                  0.2, 0.7
            rising own-pool,                 0.2, 0.7
            idle,                            0.1, 0.95
            large,                           0.1, 0.95
            busier,                          0.1, 0.95
            calm reports,                    0.1, 0.95
            calm reports one-worker,         0.1, 0.95
            """)
    void turnsFillThePrimaryUpToItsCapacity(String scene, double maxP95, double minShare) {
        assertScene(scene, true, maxP95, minShare);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            scene,                                 p95, share
            blocks,                                0.1, 0.4
            half-load stall,                       0.1, 0.4
            morning,                               0.1, 0.4
            six-apps,                              0.6, 0.5
            six-apps for-long,                     0.6, 0.5
            six-apps wait short-chunks,            0.6, 0.5
            six-apps small-pool,                   1.5, 0.4
            six-apps half-load stall,              0.6, 0.4
            thirty-apps,                           0.6, 0.5
            one-lane one-worker long-chunks,       0.6, 0.5
            one-lane one-worker long-chunks stall, 0.6, 0.5
            wait batches,                          0.6, 0.5
            wait batches short-chunks,             0.6, 0.4
            wait batches half-load stall,          0.6, 0.4
            wait processes,                        0.6, 0.5
            wait batches idle-before,              0.6, 0.5
            six-apps idle-before,                  0.6, 0.4
            rising own-pool,                       1,   0.4
            own-pool,                              1,   0.4
            small-pool,                            1,   0.4
            """)
    void applicationsQueueGoesFirstWithoutACapacity(String scene, double maxP95, double minShare) {
        // Each app's first turn and the turns of idle threads were never limited, and turns without a session hid the
        // queue.
        assertScene(scene, false, maxP95, minShare);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            scene,                                share
            idle,                                 0.85
            idle wait batches,                    0.7
            idle wait batches long-chunks,        0.7
            idle wait processes long-chunks,      0.7
            large,                                0.85
            large six-apps,                       0.85
            busier,                               0.7
            busier one-worker,                    0.85
            busier six-apps,                      0.5
            calm reports,                         0.85
            calm reports one-worker,              0.85
            calm reports one-worker short-chunks, 0.85
            calm reports six-apps,                0.5
            """)
    void primaryWithRoomLeavesJobsAtLeastHalfTheirSpeed(String scene, double minShare) {
        assertScene(scene, false, 0.1, minShare);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            scene,                                  p95, share
            six-apps half-load stall election,      0.6, 0.4
            six-apps half-load late-stall election, 0.6, 0.4
            half-load stall election,               0.1, 0.4
            """)
    void leaderThatIsElectedDuringAStallSparesTheApplication(String scene, double maxP95, double minShare) {
        // The new leader took the sessions of the exhausted pool for the usual number.
        assertScene(scene, false, maxP95, minShare);
    }

    @ParameterizedTest
    @CsvSource({"large election", "large six-apps election", "calm reports election"})
    void electionBesideAPrimaryWithRoomSlowsJobsLittle(String scene) {
        assertScene(scene, false, 0.1, 0.85);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            scene,                     capacity, p95, share
            blocks 10-ms,              true,     0.2, 0.7
            blocks 30-ms,              true,     0.2, 0.6
            six-apps 30-ms,            false,    0.6, 0.5
            six-apps small-pool 10-ms, false,    1.5, 0.4
            six-apps small-pool 30-ms, false,    2,   0.4
            large 30-ms,               false,    0.1, 0.85
            """)
    void distantNodeProtectsTheApplication(String scene, boolean hasCapacity, double maxP95, double minShare) {
        // The node took its round trip for the server's work, and so counted only twice a second at 30 ms.
        assertScene(scene, hasCapacity, maxP95, minShare);
    }

    @Test
    void newNodeCorrectsItsLowFirstCounts() {
        // The usual sessions stayed a sixth too low, and one job in ten fell to a single worker on a primary with room.
        Scene scene = new Scene("large idle-at-first");
        SceneRuns.of(scene::addTo).assertAtLeast("share", run -> run.appliedWork() / scene.spareLaneSeconds(), 0.85);
    }

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            scene,                                 share
            idle backup one-worker,                0.85
            idle backup six-apps,                  0.85
            calm backup one-worker,                0.85
            calm backup,                           0.85
            idle backup wait batches five-minutes, 0.7
            """)
    void jobThatStartsDuringAParallelBackupKeepsItsSpeed(String scene, double minShare) {
        // Without chunks from before the surge, the job had at most half of one worker's speed for an hour.
        assertScene(scene, false, 0.1, minShare);
    }
}
