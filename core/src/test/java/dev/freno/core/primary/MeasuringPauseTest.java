package dev.freno.core.primary;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MeasuringPauseTest {
    private static final int COUNTS_PER_SECOND = 20;

    private final UsualSessions usual = new UsualSessions();
    private final MeasuringPause pause = new MeasuringPause(usual, new Surge(usual));
    private double now;

    @ParameterizedTest
    @CsvSource({"16, 10", "32, 25", "200, 50"})
    void jobWithShortChunksIsPausedTwiceAMinute(int turns, int sessions) {
        assertThat(countPauses(turns, sessions, 60)).isEqualTo(2);
    }

    @Test
    void furtherSessionsAreCheckedAtOnce() {
        assertThat(countPauses(32, 20, 10)).isEqualTo(1);
        assertThat(countPauses(32, 24, 1)).isEqualTo(1);
    }

    @Test
    void checkWhoseCountsHaveFailedIsRepeatedSoon() {
        for (int count = 0; count < 10 * COUNTS_PER_SECOND && !pause.isOn(); count++) {
            now += 1.0 / COUNTS_PER_SECOND;
            pause.recordCount(20, 32, 0, now);
            pause.requestCheck(now);
        }
        pause.recordCount(20, 32, 0, now);
        assertThat(pause.isChecking()).isTrue();

        pause.cancel();

        assertThat(countPauses(32, 20, 5)).isEqualTo(1);
    }

    /** Runs a job whose chunks all end before the first count of a pause. */
    private int countPauses(int turns, int sessions, int seconds) {
        int pauses = 0;
        for (int count = 0; count < seconds * COUNTS_PER_SECOND; count++) {
            now += 1.0 / COUNTS_PER_SECOND;
            if (pause.isOn()) {
                pauses++;
                pause.recordCount(0, 0, 0.01, now);
            } else {
                pause.recordCount(sessions, turns, 0, now);
            }
            pause.requestCheck(now);
        }
        return pauses;
    }
}
