package dev.freno.core.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.DoubleUnaryOperator;
import org.junit.jupiter.api.Test;

class TurnLedgerTest {
    private final TurnLedger ledger = new TurnLedger();
    private final AppTurns app = new AppTurns(false);

    @Test
    void workersAndTurnsInFlightAreBounded() {
        for (int i = 0; i < 2 * TurnLedger.MAX_IN_FLIGHT; i++) {
            ledger.grantTurn(app, "w" + i, false, 0);
        }
        ledger.expireTurns(0);
        assertThat(app.runningTurns()).isEqualTo(TurnLedger.MAX_WORKERS);
        assertThat(ledger.inFlight()).isEqualTo(TurnLedger.MAX_WORKERS + TurnLedger.MAX_IN_FLIGHT);
    }

    @Test
    void turnThatEndsAfterItsTimeoutWaitsForTheReplicasAgain() {
        ledger.grantTurn(app, "w1", false, 0);
        ledger.expireTurns(12);
        ledger.recordLag(0, 1, 0, 12.1);
        assertThat(ledger.inFlight()).isZero();

        ledger.endTurn("w1", false, 15);
        ledger.recordLag(0.5, 1, 0, 15.4);
        assertThat(ledger.inFlight()).isOne();
        ledger.recordLag(0.5, 1, 0, 15.6);
        assertThat(ledger.inFlight()).isZero();
    }

    @Test
    void firstWorkerThatReturnsRevivesOnlyRecentTurns() {
        // Each worker that had exited since the job's start counted as running again.
        for (int second = 0; second < 100; second += 2) {
            ledger.expireTurns(second);
            ledger.grantTurn(app, "w" + second, false, second);
        }

        ledger.endTurn("w98", true, 99);

        assertThat(app.runningTurns()).isOne();
    }

    private int countChunks(DoubleUnaryOperator lagByTime) {
        return countChunks(260, lagByTime);
    }

    /** Returns the chunks of 50 ms that one worker starts in its last ten seconds, at a threshold of 60 s. */
    private int countChunks(int seconds, DoubleUnaryOperator lagByTime) {
        int chunks = 0;
        for (int step = 0; step < seconds * 20; step++) {
            double now = step / 20.0;
            ledger.endTurn("w1", false, now);
            ledger.recordLag(lagByTime.applyAsDouble(now), 60, 0, now);
            if (ledger.requestRoom(app, now) == TurnLimit.NONE) {
                ledger.grantTurn(app, "w1", false, now);
                chunks += now >= seconds - 10 ? 1 : 0;
            }
        }
        return chunks;
    }

    @Test
    void usualDelayOfAnEarlierJobIsForgottenAlthoughItsLastTurnEndsLate() {
        // A distant replica had no delay for the earlier job's empty turns, so the next job's window shrank.
        ledger.grantTurn(app, "w1", false, 0);
        ledger.grantTurn(app, "w1", false, 0.02);
        ledger.expireTurns(0.5);
        ledger.recordLag(0, 1, 0, 0.55);

        AppTurns next = new AppTurns(false);
        assertThat(ledger.requestRoom(next, 2.5)).isEqualTo(TurnLimit.NONE);
        ledger.grantTurn(next, "w1", false, 2.5);
        ledger.endTurn("w1", true, 2.52);
        ledger.recordLag(0.6, 1, 0, 3.15);

        assertThat(next.targetDelay()).isGreaterThan(0.6);
    }

    @Test
    void jobThatWaitsForARareHeartbeatIsNotIdle() {
        // Each wait of more than 3 s reset the window, so the job ran two chunks for each heartbeat.
        assertThat(countChunks(now -> now % 5)).isGreaterThan(180);
    }

    @Test
    void jobResumesSoonAfterAStallBelowAHighThreshold() {
        // The pause that drains the replicas lasted longer than the stall, although the replicas had caught up.
        assertThat(countChunks(now -> now > 195 && now < 245 ? now - 195 : 0.1)).isGreaterThan(180);
    }

    @Test
    void drainEndsSoonAfterTheReplicasHaveCaughtUp() {
        // The job stood still for most of a minute beside idle replicas.
        assertThat(countChunks(395, now -> now < 380 ? Math.clamp(now - 190, 0.1, 45) : 0.1))
                .isGreaterThan(150);
    }

    @Test
    void turnsWithoutReplicasDoNotDelayTheTurnsAfterAReplicaHasReturned() {
        // Each grant moved the time of the next grant further ahead, so the app waited for minutes.
        countChunks(_ -> 0.1);
        ledger.endTurn("w1", false, 260);
        ledger.recordLag(0, 1, 0, 260.6);

        ledger.recordNoReplicas();
        for (int turn = 0; turn < 10_000; turn++) {
            ledger.grantTurn(app, "w1", false, 261 + turn / 1000.0);
        }
        ledger.endTurn("w1", false, 271);
        ledger.recordNoReplicas();
        ledger.recordLag(0, 1, 0, 272);

        assertThat(ledger.requestRoom(app, 272)).isEqualTo(TurnLimit.NONE);
    }

    @Test
    void turnThatEndedBeforeTheFirstLagDoesNotMakeLaterTurnsInfinitelyHeavy() {
        // Without a threshold, the chunk time of that turn was 0.
        ledger.requestRoom(app, 0);
        ledger.grantTurn(app, "w1", false, 0);
        ledger.endTurn("w1", false, 0.002);
        ledger.recordLag(0, 1, 0, 0.05);
        ledger.grantTurn(app, "w1", false, 0.05);
        ledger.endTurn("w1", false, 0.052);
        assertThat(ledger.requestRoom(app, 0.052)).isEqualTo(TurnLimit.NONE);
    }

    @Test
    void newAppDoesNotWaitForTheUnendedTurnsOfAnotherApp() {
        // Two silent workers filled the window of a healthy store for more than a second.
        ledger.recordLag(0, 1, 0, 0);
        ledger.requestRoom(app, 0);
        ledger.grantTurn(app, "w1", false, 0);
        ledger.grantTurn(app, "w2", false, 0);
        assertThat(ledger.requestRoom(app, 0)).isEqualTo(TurnLimit.REPLICA);
        assertThat(ledger.requestRoom(new AppTurns(false), 0)).isEqualTo(TurnLimit.NONE);
    }

    @Test
    void turnWithoutReplicasIsReusedWhateverTheLastLagWas() {
        ledger.recordLag(5, 1, 0, 0);
        ledger.recordNoReplicas();
        assertThat(ledger.grantTurn(app, "w1", true, 0)).isEqualTo(0.15);
    }

    @Test
    void shortStallOfTheNodeWhileWorkersWaitKeepsTheWindow() {
        countChunks(_ -> 0.1);
        for (int turn = 0; ledger.requestRoom(app, 260) == TurnLimit.NONE; turn++) {
            assertThat(turn).as("the turns that fit into the window").isLessThan(TurnLedger.MAX_WORKERS);
            ledger.grantTurn(app, "more" + turn, false, 260);
        }
        double before = app.windowSize();
        ledger.requestRoom(app, 260.5);
        assertThat(app.windowSize()).isEqualTo(before).isGreaterThan(Window.INITIAL_SIZE);
    }

    /** Runs a turn every 50 ms until second 10, each for a new worker, while the replicas keep up. */
    private void runSilentWorkers() {
        for (int step = 0; step < 200; step++) {
            double now = step / 20.0;
            ledger.expireTurns(now);
            ledger.recordLag(0.01, 1, 0, now);
            if (ledger.requestRoom(app, now) == TurnLimit.NONE) {
                ledger.grantTurn(app, "w" + step, false, now);
            }
        }
        ledger.expireTurns(10.3);
        ledger.recordLag(0.01, 1, 0, 10.35);
    }

    @Test
    void shortSilenceOfSilentWorkersKeepsTheirWindow() {
        runSilentWorkers();
        for (int turn = 0; turn < 3; turn++) {
            assertThat(ledger.requestRoom(app, 11)).isEqualTo(TurnLimit.NONE);
            ledger.grantTurn(app, "next" + turn, false, 11);
        }
    }

    @Test
    void nextJobKeepsToItsWindowBesidePlainWritersUntilItsTurnsAreMeasured() {
        runSilentWorkers();
        ledger.recordLag(2, 1, 0, 20);
        ledger.requestRoom(app, 20.1);
        ledger.grantTurn(app, "next1", false, 20.1);
        ledger.grantTurn(app, "next2", false, 20.1);
        ledger.recordPlainWrite(20.2);
        assertThat(ledger.requestRoom(app, 20.2)).isEqualTo(TurnLimit.REPLICA);
    }

    @Test
    void fullBacklogHoldsAnAppWhoseWindowHasRoom() {
        ledger.recordLag(0, 1, 1, 0);
        assertThat(ledger.requestRoom(app, 0)).isEqualTo(TurnLimit.REPLICA);

        ledger.recordLag(0, 1, 0.9, 0);
        assertThat(ledger.requestRoom(app, 0)).isEqualTo(TurnLimit.NONE);
    }

    @Test
    void turnIsReusedOnlyWhileTheBacklogAndTheLagLeaveRoom() {
        double withoutBacklog = reuseTimeAt(0, 0);

        assertThat(reuseTimeAt(0, 0.8)).isPositive().isLessThan(withoutBacklog / 4);
        assertThat(reuseTimeAt(0, 1.5)).isZero();
        assertThat(reuseTimeAt(0.995, 0)).isLessThan(0.0051);
    }

    @Test
    void backlogShortensTheReuseBelowAHighThresholdToo() {
        ledger.recordLag(0, 10, 0, 0);
        double withoutBacklog = ledger.grantTurn(app, "w1", true, 0);

        ledger.recordLag(3, 10, 0.7, 0);

        assertThat(ledger.grantTurn(app, "w1", true, 0)).isPositive().isLessThan(withoutBacklog / 2);
    }

    @Test
    void manyWorkersReuseTheirTurnsAsLongAsOneWorkerUnlessTheyAreHeldBack() {
        // On a healthy store, further requests cost 16 workers a fifth of their speed.
        double ofOneWorker = reuseTimeAt(0, 0);

        for (int worker = 2; worker <= 16; worker++) {
            assertThat(ledger.grantTurn(app, "w" + worker, true, 0)).isEqualTo(ofOneWorker);
        }
        assertThat(ledger.grantTurn(app, "w17", false, 0)).isLessThan(ofOneWorker);
    }

    private double reuseTimeAt(double lag, double backlogFill) {
        ledger.recordLag(lag, 1, backlogFill, 0);
        return ledger.grantTurn(app, "w1", true, 0);
    }

    @Test
    void exhaustedPoolLeavesAnAppWithSlowerChunksOneTurn() {
        // The pool's sessions became the normal number within seconds, and missing counts lifted the limit.
        for (int step = 0; step < 600; step++) {
            double now = step / 20.0;
            boolean isStalled = now >= 10;
            if (now < 25) {
                ledger.recordActiveSessions(isStalled ? 17 : 1, 1, 0, now);
            }
            if (step % (isStalled ? 30 : 2) == 0) {
                ledger.endTurn("w1", false, now);
                ledger.requestRoom(app, now);
                ledger.grantTurn(app, "w1", false, now);
            }
            ledger.expireTurns(now);
            if (now > 10.5) {
                assertThat(ledger.requestRoom(app, now)).as("second %s", now).isEqualTo(TurnLimit.PRIMARY);
            }
        }
    }

    @Test
    void jobThatPausesForTheApplicationIsNotAlsoHeldByASurge() {
        for (int second = 0; second <= 10; second++) {
            ledger.recordActiveSessions(second < 5 ? 0 : 16, 0, 0, second);
        }
        AppTurns change = new AppTurns(false, true);
        ledger.grantTurn(app, "w1", false, 10);
        assertThat(ledger.requestRoom(new AppTurns(false), 10)).isEqualTo(TurnLimit.PRIMARY);
        assertThat(ledger.requestRoom(change, 10)).isEqualTo(TurnLimit.NONE);

        ledger.primary().setCapacity(4);
        assertThat(ledger.requestRoom(change, 10)).isEqualTo(TurnLimit.PRIMARY);
    }

    @Test
    void jobOfLowPrioritySharesTheFloorOfAFullPrimary() {
        AppTurns low = new AppTurns(true);
        ledger.primary().setCapacity(4);
        ledger.requestRoom(app, 0);
        ledger.grantTurn(app, "w1", false, 0);
        ledger.endTurn("w1", true, 0.1);
        ledger.recordActiveSessions(16, 0, 0, 0.7);

        assertThat(ledger.requestRoom(app, 0.8)).isEqualTo(TurnLimit.PRIMARY);
        assertThat(ledger.requestRoom(low, 0.8)).isEqualTo(TurnLimit.PRIORITY);
        assertThat(ledger.requestRoom(low, 1)).isEqualTo(TurnLimit.NONE);
    }

    @Test
    void usualSessionsOfLastNightAreForgottenAfterHoursWithoutCounts() {
        for (int second = 0; second < 10; second++) {
            ledger.recordActiveSessions(0, 0, 0, second);
        }
        for (int second = 40_000; second < 40_010; second++) {
            ledger.recordActiveSessions(6, 0, 0, second);
        }

        assertThat(ledger.primary().load(40_010).usualSessions()).isEqualTo(6);
        assertThat(ledger.primary().load(40_010).isOverloaded()).isFalse();
    }

    @Test
    void applicationThatExactlyFillsTheCapacityIsAnOverload() {
        // An exhausted pool of the capacity's size held all jobs, without an event or an alert.
        ledger.primary().setCapacity(8);
        for (int second = 0; second <= 40; second++) {
            ledger.recordActiveSessions(8, 0, 0, second);
        }
        assertThat(ledger.primary().load(40).isOverloaded()).isTrue();

        ledger.recordActiveSessions(8, 3, 0, 41);
        assertThat(ledger.primary().load(41).isOverloaded()).isFalse();
    }

    @Test
    void overloadedPrimaryLeavesAllAppsATenthOfOneWorker() {
        // Each app kept one turn, so eight apps overloaded the primary.
        ledger.requestRoom(app, 0);
        ledger.grantTurn(app, "w1", false, 0);
        for (int count = 0; count < 100; count++) {
            ledger.recordActiveSessions(count * count, 1, 0, count / 1000.0);
        }
        assertThat(ledger.requestRoom(app, 0)).isEqualTo(TurnLimit.PRIMARY);
        AppTurns other = new AppTurns(false);
        assertThat(ledger.requestRoom(other, 0)).isEqualTo(TurnLimit.PRIMARY);

        ledger.endTurn("w1", true, 0.1);
        assertThat(ledger.requestRoom(other, 0.8)).isEqualTo(TurnLimit.PRIMARY);
        assertThat(ledger.requestRoom(other, 1)).isEqualTo(TurnLimit.NONE);
    }
}
