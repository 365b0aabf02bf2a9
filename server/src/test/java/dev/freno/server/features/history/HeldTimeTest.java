package dev.freno.server.features.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Random;
import org.junit.jupiter.api.Test;

class HeldTimeTest {
    private static final int STEP = 10_000;
    private static final int STEPS = 360;

    private static ThrottledTimeEstimate of(long[]... checks) {
        ThrottledTimeEstimate time = ThrottledTimeEstimate.NONE;
        for (long[] step : checks) {
            time = time.addTimeStep(STEP, step[0], step[1]);
        }
        return time;
    }

    private static long[] checks(long refused, long allowed) {
        return new long[] {refused, allowed};
    }

    private static final long[] REFUSED = checks(1, 0);
    private static final long[] ALLOWED = checks(0, 1);
    private static final long[] SILENT = checks(0, 0);

    @Test
    void throttledTimeIncludesPausesBetweenChecksUntilOneIsAllowed() {
        ThrottledTimeEstimate time =
                of(ALLOWED, REFUSED, SILENT, SILENT, REFUSED, SILENT, ALLOWED, SILENT, REFUSED, ALLOWED);

        assertThat(time.millis()).isEqualTo(5 * STEP + ThrottledTimeEstimate.MIN_SLEEP_MILLIS);
        assertThat(time.longestMillis()).isEqualTo(5 * STEP);
    }

    /** Regression: waits of one or two seconds were shown as 10 s each. */
    @Test
    void shortWaitsAreNotRoundedUpToWholeTimeSteps() {
        ThrottledTimeEstimate time = of(ALLOWED, checks(2, 0), ALLOWED, checks(3, 0), ALLOWED);

        assertThat(time.millis()).isEqualTo(5 * ThrottledTimeEstimate.MIN_SLEEP_MILLIS);
        assertThat(time.longestMillis()).isEqualTo(3 * ThrottledTimeEstimate.MIN_SLEEP_MILLIS);
    }

    @Test
    void throttledTimeEndsSoonAfterTheAppStopsChecking() {
        ThrottledTimeEstimate time = ThrottledTimeEstimate.NONE.addTimeStep(STEP, 1, 0);
        for (int i = 0; i < STEPS; i++) {
            time = time.addTimeStep(STEP, 0, 0);
        }

        assertThat(time.millis()).isEqualTo(STEP + ThrottledTimeEstimate.GIVE_UP_MILLIS);
    }

    /** An app that works for a minute after a short wait is not throttled during that minute. */
    @Test
    void stepWithAllowedAndRefusedChecksDoesNotExtendIntoIdleSteps() {
        assertThat(of(checks(2, 1), SILENT, SILENT, ALLOWED).millis()).isEqualTo(2 * STEP / 3);
    }

    @Test
    void ruleThatRefusesHalfOfTheChecksCausesOnlyShortWaits() {
        ThrottledTimeEstimate time = ThrottledTimeEstimate.NONE;
        for (int i = 0; i < STEPS; i++) {
            time = time.addTimeStep(STEP, 10, 10);
        }

        assertThat(time.millis()).isBetween((long) STEPS * STEP / 2, (long) STEPS * STEP);
        assertThat(time.longestMillis()).isLessThanOrEqualTo(2 * STEP);
    }

    /** Counters lose the order of checks within a time step, so each change of verdict may add an error of one step. */
    @Test
    void throttledTimeEstimateErrsByAtMostOneStepPerVerdictChange() {
        for (long seed = 1; seed <= 500; seed++) {
            Random random = new Random(seed);
            long[][] checks = new long[STEPS][2];
            long held = 0;
            long refusedAt = -1;
            int changes = 0;
            boolean isRefused = false;
            long rest = 500L + random.nextInt(25_000);
            long turn = 0;
            for (long at = 0; at < (long) STEPS * STEP; at += 1 + random.nextLong(2 * rest)) {
                if (at >= turn) {
                    isRefused = !isRefused;
                    turn = at + random.nextLong(600_000);
                }
                checks[(int) (at / STEP)][isRefused ? 0 : 1]++;
                if (refusedAt >= 0) {
                    held += at - refusedAt;
                }
                changes += isRefused == refusedAt >= 0 ? 0 : 1;
                refusedAt = isRefused ? at : -1;
            }

            assertThat(of(checks).millis())
                    .as("seed %d, %d changes", seed, changes)
                    .isCloseTo(held, within((changes + 1L) * STEP));
        }
    }
}
