package dev.freno.server.stores.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.StoreState;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

/** Tests when a store becomes dormant, what wakes it, and how long checks wait, with a simulated clock. */
class OnDemandProbingTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long AFTER = IdleStoreSettings.DEFAULT_IDLE_TIMEOUT.toNanos();
    private static final long LIMIT = Duration.ofSeconds(20).toNanos();
    private static final long START = 5 * SECOND;
    private static final StoreState STATE = StoreState.withoutReadings(new StoreSpec(
            new StoreKey("mysql", "main"),
            List.of(new MetricSpec("default", 1, SECOND, MetricUnitKind.AGE, false)),
            HostIgnoreRules.NONE));

    private final AtomicInteger alarms = new AtomicInteger();
    private final OnDemandProbing readings = readings(Duration.ofSeconds(20));

    private OnDemandProbing readings(Duration limit) {
        OnDemandProbing made = new OnDemandProbing(IdleStoreSettings.DEFAULT_IDLE_TIMEOUT, limit, START);
        made.setProbeAllHostsCallback(alarms::incrementAndGet);
        return made;
    }

    private static boolean isDone(CompletionStage<Void> stage) {
        return stage.toCompletableFuture().isDone();
    }

    private static LongPredicate never() {
        return since -> false;
    }

    private long makeDormant() {
        long now = START + AFTER + 2 * SECOND;
        assertThat(readings.becomeDormantIfIdle(now)).isTrue();
        return now;
    }

    /** After a GET check, the replica was not probed for half a second, so the job's first batch caused a refusal. */
    @Test
    void firstWritesOfAJobEndThePauseOfTheProbesAlsoAfterARequestForTheLoad() {
        readings.recordClientRequestForLoad(START);
        readings.probeFrequently(START + 1);
        assertThat(alarms).hasValue(1);

        readings.probeFrequently(START + SECOND);
        assertThat(alarms).hasValue(1);
    }

    @Test
    void storeStaysAwakeUntilAMinuteWithoutChecksHasPassed() {
        assertThat(readings.becomeDormantIfIdle(START)).isFalse();
        assertThat(readings.becomeDormantIfIdle(START + AFTER)).isFalse();
        assertThat(readings.isDormant()).isFalse();
    }

    @Test
    void storeBecomesDormantOnceAfterAMinuteWithoutChecks() {
        long now = makeDormant();
        assertThat(readings.isDormant()).isTrue();
        assertThat(readings.becomeDormantIfIdle(now + AFTER)).isFalse();
    }

    /** This must hold although the time of the last check is recorded only once a second. */
    @Test
    void storeNeverBecomesDormantWithinAMinuteOfTheLastCheck() {
        SplittableRandom random = new SplittableRandom(7);
        for (int round = 0; round < 1_000; round++) {
            OnDemandProbing asked = readings(IdleStoreSettings.WAKE_LIMIT);
            long last = START;
            for (int i = 0; i < 20; i++) {
                last += random.nextLong(3 * SECOND);
                assertThat(asked.needsNewReadings(null, STATE, last)).isFalse();
            }
            assertThat(asked.becomeDormantIfIdle(last + AFTER - 1))
                    .as("round %s", round)
                    .isFalse();
            assertThat(asked.becomeDormantIfIdle(last + AFTER + SECOND))
                    .as("round %s", round)
                    .isTrue();
        }
    }

    @Test
    void checkOfAnAwakeStoreNeitherWaitsNorTriggersAProbe() {
        assertThat(readings.needsNewReadings(null, STATE, START + AFTER)).isFalse();
        assertThat(isDone(readings.awaitNewReadings())).isTrue();
        assertThat(alarms).hasValue(0);
    }

    @Test
    void checksWakeADormantStoreOnceAndShareOneProbeRound() {
        long now = makeDormant();
        List<CompletionStage<Void>> waiting = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            assertThat(readings.needsNewReadings(null, STATE, now + i)).isTrue();
            waiting.add(readings.awaitNewReadings());
        }
        assertThat(alarms).hasValue(1);
        assertThat(readings.isDormant()).isFalse();
        readings.finishProbeRoundIfDone(never(), now + SECOND);
        assertThat(waiting).noneMatch(OnDemandProbingTest::isDone);
        readings.finishProbeRoundIfDone(since -> true, now + SECOND);
        assertThat(waiting).allMatch(OnDemandProbingTest::isDone);
        assertThat(readings.needsNewReadings(null, STATE, now + 2 * SECOND)).isFalse();
    }

    /** Regression: a lag that was cached while the store was dormant refused the waiting checks. */
    @Test
    void wakeUpRequiresReadingsNewerThanTheFirstCheck() {
        long now = START + 2 * AFTER;
        assertThat(readings.becomeDormantIfIdle(now)).isTrue();
        assertThat(readings.needsNewReadings(null, STATE, now + 7)).isTrue();
        assertThat(readings.needsNewReadings(null, STATE, now + 9)).isTrue();
        AtomicLong since = new AtomicLong();
        readings.finishProbeRoundIfDone(
                nanos -> {
                    since.set(nanos);
                    return false;
                },
                now + 100);
        assertThat(since).hasValue(now + 7);
    }

    /** A reading from the previous leader's term could allow writes that the previous leader had already refused. */
    @Test
    void newLeaderRequiresReadingsNewerThanItsElection() {
        readings.onBecameLeader(START);
        AtomicLong since = new AtomicLong();
        readings.finishProbeRoundIfDone(
                nanos -> {
                    since.set(nanos);
                    return false;
                },
                START + 100);
        assertThat(since).hasValue(START);
    }

    @Test
    void waitingChecksAreReleasedAtTheTimeLimit() {
        long now = makeDormant();
        assertThat(readings.needsNewReadings(null, STATE, now)).isTrue();
        CompletionStage<Void> waiting = readings.awaitNewReadings();
        readings.finishProbeRoundIfDone(never(), now + LIMIT - 1);
        assertThat(isDone(waiting)).isFalse();
        readings.finishProbeRoundIfDone(never(), now + LIMIT);
        assertThat(isDone(waiting)).isTrue();
        assertThat(readings.needsNewReadings(null, STATE, now + LIMIT)).isFalse();
    }

    @Test
    void waitEndsByTimerEvenIfTheProbeLoopIsStuck() {
        OnDemandProbing stuck = readings(Duration.ofMillis(20));
        long now = START + 2 * AFTER;
        assertThat(stuck.becomeDormantIfIdle(now)).isTrue();
        assertThat(stuck.needsNewReadings(null, STATE, now)).isTrue();
        stuck.awaitNewReadings()
                .toCompletableFuture()
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
        assertThat(stuck.needsNewReadings(null, STATE, now + 1)).isFalse();
    }

    @Test
    void lossOfLeadershipReleasesWaitingChecksAndKeepsTheStoreAwake() {
        long now = makeDormant();
        assertThat(readings.needsNewReadings(null, STATE, now)).isTrue();
        CompletionStage<Void> waiting = readings.awaitNewReadings();
        readings.onBecameFollower();
        assertThat(isDone(waiting)).isTrue();
        assertThat(readings.becomeDormantIfIdle(now + SECOND)).isFalse();
    }

    @Test
    void becomingLeaderWakesADormantStoreAndMakesChecksWait() {
        long now = makeDormant();
        readings.onBecameLeader(now);
        assertThat(readings.isDormant()).isFalse();
        assertThat(alarms).hasValue(0);
        assertThat(readings.needsNewReadings(null, STATE, now)).isTrue();
        assertThat(isDone(readings.awaitNewReadings())).isFalse();
    }

    @Test
    void becomingLeaderRestartsTheIdleTimer() {
        readings.onBecameLeader(START + AFTER);
        readings.finishProbeRoundIfDone(since -> true, START + AFTER);
        assertThat(readings.becomeDormantIfIdle(START + AFTER + 2 * SECOND)).isFalse();
    }

    /** However checks and the probe loop interleave, no check may wait forever. */
    @Test
    void concurrentChecksTriggerExactlyOneWakeUpPerDormancy() throws InterruptedException {
        AtomicBoolean over = new AtomicBoolean();
        Queue<CompletionStage<Void>> waited = new ConcurrentLinkedQueue<>();
        List<Thread> clients = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            clients.add(Thread.ofPlatform().start(() -> {
                while (!over.get()) {
                    if (readings.needsNewReadings(null, STATE, START)) {
                        waited.add(readings.awaitNewReadings());
                    }
                }
            }));
        }
        int sleeps = 0;
        for (int i = 0; i < 20_000; i++) {
            sleeps += readings.becomeDormantIfIdle(START + 2 * AFTER) ? 1 : 0;
            readings.finishProbeRoundIfDone(since -> true, START);
        }
        over.set(true);
        for (Thread client : clients) {
            client.join();
        }
        if (readings.isDormant()) {
            // A client may have begun to wait right after the store last became dormant.
            assertThat(readings.needsNewReadings(null, STATE, START)).isTrue();
        }
        readings.onBecameFollower();
        assertThat(alarms.get()).isPositive().isEqualTo(sleeps);
        assertThat(waited).allMatch(OnDemandProbingTest::isDone);
    }

    @Test
    void checkOverTheWaitingLimitDoesNotWait() {
        assertThat(readings.needsNewReadings(null, STATE, makeDormant())).isTrue();
        for (int i = 0; i < OnDemandProbing.MAX_WAITING; i++) {
            assertThat(isDone(readings.awaitNewReadings())).isFalse();
        }
        assertThat(isDone(readings.awaitNewReadings())).isTrue();
    }

    @Test
    void oneWaiterCannotCompleteTheWaitOfOthers() {
        assertThat(readings.needsNewReadings(null, STATE, makeDormant())).isTrue();
        readings.awaitNewReadings().toCompletableFuture().complete(null);
        assertThat(isDone(readings.awaitNewReadings())).isFalse();
    }

    @Test
    void postponedDormancyBeginsAMinuteLater() {
        long minute = Duration.ofMinutes(1).toNanos();
        var probing = new OnDemandProbing(Duration.ofMinutes(1), IdleStoreSettings.WAKE_LIMIT, 0);
        probing.postponeDormancy(minute);

        assertThat(probing.becomeDormantIfIdle(2 * minute)).isFalse();
        assertThat(probing.becomeDormantIfIdle(3 * minute)).isTrue();
    }
}
