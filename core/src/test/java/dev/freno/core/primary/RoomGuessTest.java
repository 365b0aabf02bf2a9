package dev.freno.core.primary;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the reasons for which turns wait beside an application that usually has two active sessions. */
class RoomGuessTest {
    private static final double COUNT_INTERVAL = 0.05;
    private static final double QUICK_QUERY = 0.001;
    private static final double CHUNK_TIME = 0.3;

    private final RoomGuess guess = new RoomGuess(null);
    private final ChunkTrial trial = new ChunkTrial(false);
    private double now;

    @BeforeEach
    void learnTheUsualSessions() {
        for (int count = 0; count < 600; count++) {
            guess.recordCount(new Count(count % 5, 0, 0, QUICK_QUERY), 1, ++now);
        }
        countFor(1, 2, 0, QUICK_QUERY);
    }

    @Test
    void secondTurnWaitsUntilCountsHaveShownThatTheFirstOneIsHarmless() {
        assertThat(requestRoom(0)).isEqualTo(HoldReason.NONE);
        assertThat(requestRoom(1)).isEqualTo(HoldReason.LIMIT);

        countFor(2, 2, 1, QUICK_QUERY);

        assertThat(requestRoom(1)).isEqualTo(HoldReason.NONE);
    }

    @Test
    void exhaustedPoolHoldsAllTurnsExceptThoseOfTheFloor() {
        countFor(1, 16, 0, QUICK_QUERY);

        assertThat(requestRoom(0)).isEqualTo(HoldReason.QUEUE);
        assertThat(guess.requestRoom(new Demand(trial, 0, false, 0), true, 0, now))
                .isEqualTo(HoldReason.NONE);
    }

    @Test
    void onlyOneTurnStartsWhenTheQueueHasJustDrained() {
        countFor(1, 16, 0, QUICK_QUERY);
        countFor(COUNT_INTERVAL, 3, 0, QUICK_QUERY);

        assertThat(requestRoom(0)).isEqualTo(HoldReason.NONE);
        assertThat(requestRoom(1)).isEqualTo(HoldReason.SURGE);
    }

    @Test
    void slowCountsBesideSeveralTurnsAreAShortageOfCores() {
        countFor(1, 2, 4, 0.02);

        assertThat(requestRoom(4)).isEqualTo(HoldReason.CORES);
    }

    @Test
    void turnsPauseForAMeasurementIfTheApplicationHasSomewhatMoreSessions() {
        countFor(2, 4, 1, QUICK_QUERY);

        assertThat(requestRoom(1)).isEqualTo(HoldReason.PAUSE);
    }

    @Test
    void appWhoseChunksAreAsQuickAsBeforeWorksDuringASurge() {
        assertThat(requestRoomAfterChunksInSurge(CHUNK_TIME)).isEqualTo(HoldReason.NONE);
    }

    @Test
    void appWhoseChunksHaveBecomeSlowerWaitsDuringASurge() {
        assertThat(requestRoomAfterChunksInSurge(2 * CHUNK_TIME)).isEqualTo(HoldReason.QUEUE);
    }

    @Test
    void furtherSurgeStopsAnAppThatHasPassedItsTrial() {
        assertThat(requestRoomAfterChunksInSurge(CHUNK_TIME)).isEqualTo(HoldReason.NONE);

        countFor(1, 40, 0, QUICK_QUERY);

        assertThat(requestRoom(0)).isEqualTo(HoldReason.QUEUE);
    }

    @Test
    void chunksThatBecomeMuchQuickerDoNotProveMoreTurns() {
        countFor(1, 16, 0, QUICK_QUERY);
        assertThat(requestRoom(1)).isEqualTo(HoldReason.QUEUE);
        runChunks(4 * CHUNK_TIME, 16, 1);
        assertThat(requestRoom(1)).isEqualTo(HoldReason.NONE);

        runChunks(CHUNK_TIME, 16, 2);

        assertThat(requestRoom(1)).isEqualTo(HoldReason.QUEUE);
    }

    @Test
    void firstTurnOfAnAppDoesNotWaitForTheLimit() {
        Demand firstTurn = new Demand(new ChunkTrial(false), 0, false, 1);

        assertThat(requestRoom(1)).isEqualTo(HoldReason.LIMIT);
        assertThat(guess.requestRoom(firstTurn, false, 0, now)).isEqualTo(HoldReason.NONE);
    }

    @Test
    void smallSurgeThatReturnsAfterItsQueueHasDrainedBecomesUsual() {
        countFor(1, 8, 0, QUICK_QUERY);
        countFor(COUNT_INTERVAL, 1, 0, QUICK_QUERY);
        assertThat(requestRoom(1)).isEqualTo(HoldReason.PAUSE);

        for (int count = 0; count < 22; count++) {
            countFor(COUNT_INTERVAL, count % 2 == 0 ? 10 : 6, 0, QUICK_QUERY);
        }

        assertThat(guess.usual().mean()).isGreaterThan(6);
    }

    @Test
    void steadySessionsBecomeUsualOnlyAfterAnHour() {
        countFor(59 * 60, 16, 0, QUICK_QUERY);
        assertThat(guess.usual().mean()).isLessThan(3);
        assertThat(requestRoom(0)).isEqualTo(HoldReason.QUEUE);

        countFor(60 * 60, 16, 0, QUICK_QUERY);
        assertThat(guess.usual().mean()).isGreaterThan(15);
        assertThat(requestRoom(0)).isEqualTo(HoldReason.NONE);
    }

    private HoldReason requestRoomAfterChunksInSurge(double chunkTime) {
        runChunks(CHUNK_TIME, 2, 1);
        countFor(1, 16, 0, QUICK_QUERY);
        assertThat(requestRoom(0)).isEqualTo(HoldReason.QUEUE);
        runChunks(chunkTime, 16, 1);
        return requestRoom(0);
    }

    private void runChunks(double chunkTime, int applicationSessions, int running) {
        for (int chunk = 0; chunk < 10; chunk++) {
            double startedAt = now;
            boolean isTimed = guess.recordStart(trial, running, now);
            countFor(chunkTime, applicationSessions, running, QUICK_QUERY);
            guess.recordEnd(now);
            if (isTimed) {
                guess.recordChunkTime(trial, startedAt, now);
            }
        }
    }

    private HoldReason requestRoom(int running) {
        return guess.requestRoom(new Demand(trial, running, false, running), false, 0, now);
    }

    private void countFor(double seconds, int applicationSessions, int running, double queryTime) {
        for (int count = 0; count < Math.round(seconds / COUNT_INTERVAL); count++) {
            now += COUNT_INTERVAL;
            guess.recordCount(
                    new Count(applicationSessions + running, running, running, queryTime), COUNT_INTERVAL, now);
        }
    }
}
