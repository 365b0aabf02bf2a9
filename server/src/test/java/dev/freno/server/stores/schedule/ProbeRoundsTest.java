package dev.freno.server.stores.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.StoreState;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.stores.schedule.ProbeRounds.Round;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests what wakes a dormant store, and how long checks wait, with a simulated clock. */
class ProbeRoundsTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final Duration STANDBY = Duration.ofSeconds(1);
    private static final long PAUSE = 5 * SECOND;
    private static final long CHECK = 35 * SECOND;

    private static final StoreState STATE = StoreState.withoutReadings(new StoreSpec(
            new StoreKey("mysql", "main"),
            List.of(new MetricSpec("default", 1, SECOND, MetricUnitKind.AGE, false)),
            HostIgnoreRules.NONE));

    private final AtomicInteger probeRequests = new AtomicInteger();
    private final ProbeRounds rounds = newRounds(LIMIT);

    private ProbeRounds newRounds(Duration limit) {
        ProbeRounds created = new ProbeRounds(new StoreDemand(), limit);
        created.setProbeAllCallback(probeRequests::incrementAndGet);
        return created;
    }

    private static boolean isDone(CompletionStage<Void> stage) {
        return stage.toCompletableFuture().isDone();
    }

    private Round runningRound() {
        return Objects.requireNonNull(rounds.runningRound());
    }

    private CompletionStage<Void> checkDormantStore() {
        assertThat(rounds.becomeDormant(PAUSE)).isTrue();
        assertThat(rounds.needsNewReadings(null, STATE, CHECK)).isTrue();
        return rounds.awaitNewReadings();
    }

    @Test
    void checkOfAnAwakeStoreNeitherWaitsNorTriggersAProbe() {
        assertThat(rounds.mayHoldChecks()).isFalse();
        assertThat(rounds.needsNewReadings(null, STATE, CHECK)).isFalse();
        assertThat(isDone(rounds.awaitNewReadings())).isTrue();
        assertThat(probeRequests).hasValue(0);
    }

    @Test
    void checksWakeADormantStoreOnceAndShareOneRound() {
        List<CompletionStage<Void>> waiting = new ArrayList<>(List.of(checkDormantStore()));
        for (int i = 1; i < 100; i++) {
            assertThat(rounds.needsNewReadings(null, STATE, CHECK + i)).isTrue();
            waiting.add(rounds.awaitNewReadings());
        }
        assertThat(probeRequests).hasValue(1);
        assertThat(rounds.isDormant()).isFalse();
        assertThat(runningRound().sinceNanos()).isEqualTo(CHECK);
        assertThat(runningRound().gapNanos()).isEqualTo(CHECK - PAUSE);
        assertThat(waiting).noneMatch(ProbeRoundsTest::isDone);

        rounds.finishRound(runningRound(), CHECK + SECOND);
        assertThat(waiting).allMatch(ProbeRoundsTest::isDone);
        assertThat(rounds.needsNewReadings(null, STATE, CHECK + 2 * SECOND)).isFalse();
    }

    @Test
    void roundOutlastsTheWaitOfItsChecksAndKeepsTheStoreAwake() {
        CompletionStage<Void> waiting = checkDormantStore();
        rounds.enforceWaitLimit(runningRound(), CHECK + LIMIT.toNanos() - 1);
        assertThat(isDone(waiting)).isFalse();
        rounds.enforceWaitLimit(runningRound(), CHECK + LIMIT.toNanos());

        assertThat(isDone(waiting)).isTrue();
        assertThat(rounds.needsNewReadings(null, STATE, CHECK + LIMIT.toNanos()))
                .isFalse();
        assertThat(rounds.becomeDormant(CHECK + LIMIT.toNanos())).isFalse();
    }

    @Test
    void roundOfTheBudgetLeavesTheStoreDormant() {
        assertThat(rounds.startBudgetRound(PAUSE)).as("awake").isFalse();
        rounds.becomeDormant(PAUSE);
        assertThat(rounds.startBudgetRound(CHECK)).isTrue();
        assertThat(rounds.isPaused()).isFalse();

        rounds.finishRound(runningRound(), CHECK + SECOND);
        assertThat(rounds.isPaused()).isTrue();
    }

    @Test
    void checkDuringARoundOfTheBudgetWaitsForARoundOfItsOwn() {
        rounds.becomeDormant(PAUSE);
        rounds.startBudgetRound(CHECK - 1);
        Round ofBudget = runningRound();
        assertThat(rounds.needsNewReadings(null, STATE, CHECK)).isTrue();
        CompletionStage<Void> waiting = rounds.awaitNewReadings();

        rounds.finishRound(ofBudget, CHECK + 1);
        assertThat(isDone(waiting)).isFalse();
        assertThat(runningRound().gapNanos()).isEqualTo(CHECK - PAUSE);
    }

    @Test
    void waitEndsByTimerEvenIfTheTimerThreadIsStuck() {
        ProbeRounds stuck = newRounds(Duration.ofMillis(20));
        stuck.becomeDormant(PAUSE);
        assertThat(stuck.needsNewReadings(null, STATE, CHECK)).isTrue();
        stuck.awaitNewReadings()
                .toCompletableFuture()
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
        assertThat(stuck.needsNewReadings(null, STATE, CHECK + 1)).isFalse();
    }

    @Test
    void lossOfLeadershipReleasesWaitingChecks() {
        CompletionStage<Void> waiting = checkDormantStore();
        rounds.onBecameFollower();
        assertThat(isDone(waiting)).isTrue();
    }

    /** A reading from the previous leader's term could allow writes that the previous leader had already refused. */
    @Test
    void newLeaderRequiresReadingsNewerThanItsElection() {
        rounds.onBecameFollower();
        rounds.onBecameLeader(STANDBY, CHECK);
        assertThat(runningRound().sinceNanos()).isEqualTo(CHECK);
        assertThat(rounds.needsNewReadings(null, STATE, CHECK)).isTrue();
    }

    /** Regression: an election woke all stores at once, which starved the few that jobs were asking about. */
    @Test
    void electionWakesNoDormantStore() {
        rounds.onBecameFollower();
        rounds.becomeDormant(PAUSE);
        rounds.onBecameLeader(STANDBY, CHECK);
        assertThat(rounds.isPaused()).isTrue();

        assertThat(rounds.needsNewReadings(null, STATE, CHECK)).isTrue();
        assertThat(isDone(rounds.awaitNewReadings())).isFalse();
    }

    /** However checks and the timer interleave, no check may wait forever. */
    @Test
    void concurrentChecksTriggerExactlyOneWakeUpPerDormancy() throws InterruptedException {
        AtomicBoolean isOver = new AtomicBoolean();
        Queue<CompletionStage<Void>> waited = new ConcurrentLinkedQueue<>();
        List<Thread> clients = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            clients.add(Thread.ofPlatform().start(() -> {
                while (!isOver.get()) {
                    if (rounds.needsNewReadings(null, STATE, CHECK)) {
                        waited.add(rounds.awaitNewReadings());
                    }
                }
            }));
        }
        int dormancies = 0;
        for (int i = 0; i < 20_000; i++) {
            dormancies += rounds.becomeDormant(PAUSE) ? 1 : 0;
            finishRunningRound();
        }
        isOver.set(true);
        for (Thread client : clients) {
            client.join();
        }
        rounds.needsNewReadings(null, STATE, CHECK);
        finishRunningRound();

        assertThat(probeRequests.get()).isPositive().isEqualTo(dormancies);
        assertThat(waited).allMatch(ProbeRoundsTest::isDone);
    }

    private void finishRunningRound() {
        Round round = rounds.runningRound();
        if (round != null) {
            rounds.finishRound(round, CHECK);
        }
    }

    @Test
    void checkOverTheWaitingLimitDoesNotWait() {
        checkDormantStore();
        for (int i = 1; i < ProbeRounds.MAX_WAITING; i++) {
            assertThat(isDone(rounds.awaitNewReadings())).isFalse();
        }
        assertThat(isDone(rounds.awaitNewReadings())).isTrue();
    }

    @Test
    void oneWaiterCannotCompleteTheWaitOfOthers() {
        checkDormantStore().toCompletableFuture().complete(null);
        assertThat(isDone(rounds.awaitNewReadings())).isFalse();
    }
}
