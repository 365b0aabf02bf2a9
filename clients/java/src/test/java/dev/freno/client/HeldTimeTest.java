package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class HeldTimeTest {
    private static final long START = Long.MAX_VALUE - 1000; // nanoTime may overflow

    private final WaitStatistics held = new WaitStatistics(START);

    private static long at(int minutes) {
        return START + Duration.ofMinutes(minutes).toNanos();
    }

    @Test
    void waitSummaryCoversOnlyTheLastHour() {
        held.recordWait(at(0), at(50), "replica-1:3306");
        assertThat(held.summarize(at(50))).isEqualTo("for 100 % of the last 50 min, by replica-1:3306");

        held.recordWait(at(70), at(100), "replica-2:3306");
        assertThat(held.summarize(at(100))).isEqualTo("for 65 % of the last hour, mostly by replica-2:3306");
        assertThat(held.summarize(at(300))).isEqualTo("for 0 % of the last hour");
    }

    @Test
    void waitSummaryIsDueHourlyAndOnlyAfterLongWaits() {
        held.recordWait(at(0), at(1), "");
        assertThat(held.isSummaryDue(at(61))).isFalse();

        for (int minute = 62; minute < 182; minute++) {
            held.recordWait(at(minute), at(minute) + Duration.ofSeconds(20).toNanos(), "replica-2:3306");
            assertThat(held.isSummaryDue(at(minute + 1)))
                    .as("minute %s", minute)
                    .isEqualTo(minute == 79 || minute == 139);
        }
        assertThat(held.summarize(at(182))).isEqualTo("for 33 % of the last hour, by replica-2:3306");
    }
}
