package dev.freno.server.counters;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.primary.Count;
import dev.freno.core.primary.PrimaryGate;
import dev.freno.core.primary.PrimaryLoad;
import dev.freno.server.responses.AppAtWork;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PrimaryTrackerTest {
    private static final AppAtWork PLAIN = new AppAtWork("gh-ost", "mysql/main1", 0, null, "", "", 0, 0);
    private static final AppAtWork WITH_TURNS = new AppAtWork("purge", "mysql/main1", 16, 1.0, "", "", 0, 0);
    private static final PrimaryLoad CALM = new PrimaryLoad(2, 2, 0, 0, 0);

    private final PrimaryTracker tracker = new PrimaryTracker();
    private final PrimaryGate gate = new PrimaryGate();
    private long nowNanos;
    private int eventsWithCapacity;

    /** Returns the number of events. */
    private int overloadFor(int seconds, AppAtWork... apps) {
        int events = 0;
        for (int second = 0; second <= seconds; second++) {
            nowNanos += PrimaryMonitor.INTERVAL.toNanos();
            events += tracker.recordSample(new PrimaryLoad(17, 2, 0, second, 0), List.of(apps), nowNanos) ? 1 : 0;
        }
        return events;
    }

    private void recordSamples(int seconds, @Nullable PrimaryLoad load) {
        for (int second = 0; second < seconds; second++) {
            nowNanos += PrimaryMonitor.INTERVAL.toNanos();
            assertThat(tracker.recordSample(load, List.of(), nowNanos)).isFalse();
        }
    }

    /** Regression: the alert was resolved in the middle of a stall. */
    @Test
    void alertOutlastsMissingCountsAndEndsWithTheOverload() {
        overloadFor(30, WITH_TURNS);
        recordSamples(120, null);
        assertThat(tracker.hasLastingOverload()).isTrue();
        assertThat(overloadFor(40, WITH_TURNS)).isZero();

        recordSamples(5, CALM);
        assertThat(tracker.hasLastingOverload()).isFalse();
    }

    @Test
    void alertEndsIfTheCountsDoNotReturn() {
        overloadFor(30, WITH_TURNS);
        recordSamples(600, null);

        assertThat(tracker.hasLastingOverload()).isFalse();
    }

    @Test
    void eachIncidentCausesOneEvent() {
        assertThat(overloadFor(300, WITH_TURNS)).isEqualTo(1);
        assertThat(overloadFor(300, WITH_TURNS)).isZero();
        recordSamples(120, CALM);
        assertThat(overloadFor(30, WITH_TURNS)).isEqualTo(1);
    }

    @Test
    void shortOverloadsAndThoseWithoutJobsCauseNoEvent() {
        assertThat(overloadFor(29, WITH_TURNS) + overloadFor(29, WITH_TURNS)).isZero();
        assertThat(overloadFor(300)).isZero();
        assertThat(tracker.hasLastingOverload()).isFalse();
    }

    @Test
    void capacityIsAdvisedForAWhileAfterAnOverloadBesidePlainChecks() {
        overloadFor(10, WITH_TURNS, new AppAtWork("held", "mysql/main1", 0, null, "PAUSE", "a pause", 0, 0));
        assertThat(tracker.findAdvice(CALM, nowNanos)).isNull();

        overloadFor(10, PLAIN);
        assertThat(tracker.findAdvice(CALM, nowNanos)).contains("gh-ost asked without taking turns", "--capacity");
        assertThat(tracker.findAdvice(new PrimaryLoad(2, 2, 8, 0, 0), nowNanos)).isNull();
        assertThat(tracker.findAdvice(CALM, nowNanos + Duration.ofHours(1).toNanos()))
                .isNull();
    }

    @Test
    void capacityIsAdvisedWhenAGuessHasLongHeldWorkers() {
        assertThat(tracker.findAdvice(new PrimaryLoad(3, 2, 0, 0, 10), 0)).isNull();
        assertThat(tracker.findAdvice(new PrimaryLoad(3, 2, 0, 0, 120), 0)).contains("2 min", "--capacity");
    }

    /** Passes the counts through a real gate with a capacity of 4, each for a quarter of a second, and returns the report. */
    private PrimaryLoad repeatCounts(int seconds, List<AppAtWork> apps, int turns, int... sessions) {
        gate.setCapacity(4);
        for (int count = 0; count < 20 * seconds; count++) {
            nowNanos += Duration.ofMillis(50).toNanos();
            gate.recordCount(new Count(sessions[count / 5 % sessions.length], turns, turns, 0), nowNanos / 1e9);
            if (count % 20 == 19) {
                eventsWithCapacity += tracker.recordSample(gate.load(nowNanos / 1e9), apps, nowNanos) ? 1 : 0;
            }
        }
        return tracker.correctLoad(Objects.requireNonNull(gate.load(nowNanos / 1e9)), nowNanos);
    }

    @Test
    void capacityThatOnlyJobsFillGetsNoAdvice() {
        repeatCounts(60, List.of(), 0, 1);
        PrimaryLoad load = repeatCounts(60, List.of(WITH_TURNS, PLAIN), 3, 4, 5);

        assertThat(load.isOverloaded()).isFalse();
        assertThat(tracker.findAdvice(load, nowNanos)).isNull();
    }

    /** Regression: too low a capacity was reported like a lock, with the same advice. */
    @Test
    void capacityThatTheApplicationUsuallyFillsIsTooLowAndNoOverload() {
        repeatCounts(60, List.of(), 0, 3, 5, 6, 6, 5);
        PrimaryLoad load = repeatCounts(120, List.of(WITH_TURNS), 0, 5, 6, 4);

        assertThat(load.isOverloaded()).isFalse();
        assertThat(eventsWithCapacity).isZero();
        assertThat(tracker.findAdvice(load, nowNanos)).contains("application alone", "raise it above 5");
        assertThat(tracker.findAdvice(repeatCounts(5, List.of(PLAIN), 0, 5), nowNanos))
                .contains("during a pause", "raise it above 5");
    }

    @Test
    void queueAboveTooLowACapacityIsAnOverloadFromItsOwnStart() {
        repeatCounts(60, List.of(), 0, 3, 5, 6, 6, 5);
        repeatCounts(120, List.of(WITH_TURNS), 0, 5);
        PrimaryLoad load = repeatCounts(40, List.of(WITH_TURNS), 0, 30);

        assertThat(load.overloadedSeconds()).isEqualTo(40);
        assertThat(eventsWithCapacity).isEqualTo(1);
        assertThat(tracker.findAdvice(load, nowNanos)).startsWith("The sessions stay high");
    }

    /** Regression: the usual number followed such a load without a limit, so the alert never fired. */
    @Test
    void loadThatCreepsFarAboveTheCapacityIsAnOverload() {
        repeatCounts(600, List.of(), 0, 3, 5, 4);
        for (int sessions = 5; sessions <= 7; sessions++) {
            repeatCounts(600, List.of(WITH_TURNS), 0, sessions);
        }
        assertThat(eventsWithCapacity).isZero();
        for (int sessions = 8; sessions <= 16; sessions++) {
            repeatCounts(600, List.of(WITH_TURNS), 0, sessions);
        }

        assertThat(eventsWithCapacity).isEqualTo(1);
        assertThat(tracker.hasLastingOverload()).isTrue();
    }

    @Test
    void applicationThatGetsBusierButKeepsFallingBelowTheCapacityIsNoOverload() {
        for (int sessions = 4; sessions <= 16; sessions++) {
            repeatCounts(600, List.of(WITH_TURNS), 0, 3, sessions, sessions, sessions, sessions, sessions, sessions);
        }
        PrimaryLoad load = repeatCounts(120, List.of(WITH_TURNS), 0, 16);

        assertThat(eventsWithCapacity).isZero();
        assertThat(tracker.findAdvice(load, nowNanos)).contains("the capacity is too low");
    }

    /** Regression: these workers were never reported as an overload, and the advice was to raise the capacity. */
    @Test
    void workersThatKeepOvershootingTheCapacityAreAnOverload() {
        repeatCounts(20, List.of(), 0, 1);
        PrimaryLoad load = repeatCounts(600, List.of(PLAIN), 0, 3, 21, 17, 13, 9, 5, 4);

        assertThat(load.overloadedSeconds()).isGreaterThan(590);
        assertThat(load.usualSessions()).isLessThan(2);
        assertThat(eventsWithCapacity).isEqualTo(1);
        assertThat(tracker.findAdvice(load, nowNanos))
                .contains("gh-ost", "throttle")
                .doesNotContain("too low");

        PrimaryLoad throttled = repeatCounts(10, List.of(), 0, 1);
        assertThat(tracker.hasLastingOverload()).isFalse();
        assertThat(tracker.findAdvice(throttled, nowNanos)).isNull();
    }

    @Test
    void lockIsNotBlamedOnAnAppWithPlainChecksAndNeverBecomesUsual() {
        repeatCounts(60, List.of(PLAIN), 0, 1);
        PrimaryLoad load = repeatCounts(2 * 3600, List.of(PLAIN), 0, 21);

        assertThat(load.usualSessions()).isLessThan(2);
        assertThat(tracker.hasLastingOverload()).isTrue();
        assertThat(tracker.findAdvice(load, nowNanos)).contains("lock").doesNotContain("gh-ost", "too low");
    }

    @Test
    void nodeThatStartsDuringAStallStillAlerts() {
        PrimaryLoad load = repeatCounts(40, List.of(WITH_TURNS), 0, 21);

        assertThat(eventsWithCapacity).isEqualTo(1);
        assertThat(tracker.findAdvice(load, nowNanos)).contains("If the application is slow, look for a lock");
    }

    private static AppAtWork plainApp(String name) {
        return new AppAtWork(name, "mysql/main1", 0, null, "", "", 0, 0);
    }

    /** Regression: the advice blamed the app that comes first in the alphabet. */
    @Test
    void adviceNamesAllAppsOfTheLatestOverloadEvenIfOneHasStopped() {
        overloadFor(10, PLAIN);
        recordSamples(120, CALM);
        overloadFor(10, plainApp("cleanup"), plainApp("audit"));
        overloadFor(10, plainApp("audit"));

        assertThat(tracker.findAdvice(CALM, nowNanos)).contains("while audit and cleanup asked");
    }

    @Test
    void manyAppsAreCountedUpToALimitAndNoneIsNamed() {
        overloadFor(
                10, IntStream.range(0, 500).mapToObj(i -> plainApp("app" + i)).toArray(AppAtWork[]::new));

        assertThat(tracker.findAdvice(CALM, nowNanos)).contains("while " + CheckCounters.MAX_APPS + " apps asked");
    }
}
