package dev.freno.core.primary;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class UsualSessionsTest {
    @Test
    void pauseWithFreelyVaryingSessionsRaisesTheUsualNumberMostOfTheWay() {
        assertThat(meanAfterPause(2, 6)).isBetween(3.5, 4.0);
    }

    @Test
    void pauseWithAnAlmostFullPoolRaisesTheUsualNumberLess() {
        assertThat(meanAfterPause(3, 5)).isLessThan(meanAfterPause(2, 6));
    }

    @Test
    void pauseWithASmallExhaustedPoolLeavesTheUsualNumber() {
        assertThat(meanAfterPause(4, 4)).isLessThan(2.1);
    }

    /** The application usually has two sessions on average. In the pause, its sessions alternate between two numbers. */
    private static double meanAfterPause(int low, int high) {
        UsualSessions usual = new UsualSessions();
        for (int count = 0; count < 600; count++) {
            usual.recordCount(count % 5, 1);
        }
        Sample counts = Sample.EMPTY;
        for (int count = 0; count < 10; count++) {
            counts = counts.plus(low).plus(high);
        }
        usual.recordPause(counts, false);
        return usual.mean();
    }
}
