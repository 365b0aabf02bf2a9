package dev.freno.server.counters;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.primary.PrimaryLoad;
import dev.freno.server.responses.AppAtWork;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PrimaryTrackerTest {
    private static final AppAtWork PLAIN = new AppAtWork("gh-ost", "mysql/main1", 0, null, "", "", 0, 0);
    private static final AppAtWork WITH_TURNS = new AppAtWork("purge", "mysql/main1", 16, 1.0, "", "", 0, 0);
    private static final PrimaryLoad CALM = new PrimaryLoad(2, 2, 0, 0, 0);

    private final PrimaryTracker tracker = new PrimaryTracker();
    private long nowNanos;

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

    @Test
    void capacityThatOnlyJobsFillIsNotTooLow() {
        assertThat(tracker.findAdvice(new PrimaryLoad(8, 2, 8, 0, 0), 0)).isNull();
        assertThat(tracker.findAdvice(new PrimaryLoad(8, 8, 8, 0, 0), 0)).contains("too low");
        assertThat(tracker.findAdvice(new PrimaryLoad(12, 2, 8, 40, 0), 0)).contains("too low");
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

        assertThat(tracker.findAdvice(CALM, nowNanos)).contains("while audit, cleanup asked");
    }

    @Test
    void manyAppsAreCountedUpToALimitAndNoneIsNamed() {
        overloadFor(
                10, IntStream.range(0, 500).mapToObj(i -> plainApp("app" + i)).toArray(AppAtWork[]::new));

        assertThat(tracker.findAdvice(CALM, nowNanos)).contains("while " + CheckCounters.MAX_APPS + " apps asked");
    }
}
