package dev.freno.core.primary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CountScheduleTest {
    private final CountSchedule schedule = new CountSchedule(CountSchedule.IDLE_INTERVAL);

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            round trip, work,  interval
            0.0002,     0.001, 0.05
            0.03,       0.001, 0.05
            0.0002,     0.01,  0.16
            0.03,       0.01,  0.16
            0.0002,     0.5,   1
            """)
    void onlyTheServersWorkLengthensTheInterval(double roundTrip, double work, double interval) {
        recordQueries(roundTrip, work);

        assertThat(schedule.interval(true)).isCloseTo(interval, within(1e-9));
        assertThat(schedule.interval(false)).isEqualTo(1);
    }

    @Test
    void singleSlowQueriesDoNotChangeTheInterval() {
        recordQueries(0.001, 0.01);

        schedule.recordRoundTrip(0.2);
        schedule.recordCount(0.3, 1);

        assertThat(schedule.interval(true)).isCloseTo(0.16, within(1e-9));
    }

    @Test
    void intervalFollowsAPrimaryThatHasMovedAway() {
        recordQueries(0.0002, 0.001);
        recordQueries(0.03, 0.001);

        assertThat(schedule.interval(true)).isEqualTo(CountSchedule.FREQUENT_INTERVAL);
    }

    @Test
    void pausesAfterFailuresGrowToAMinuteOnlyWithoutACapacity() {
        List<Double> intervals = new ArrayList<>();
        for (int failure = 0; failure < 8; failure++) {
            schedule.recordFailure(false);
            intervals.add(schedule.interval(true));
        }
        assertThat(intervals).containsExactly(1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 60.0, 60.0);

        schedule.recordFailure(true);
        assertThat(schedule.interval(true)).isEqualTo(1);
    }

    private void recordQueries(double roundTrip, double work) {
        for (int query = 0; query < 16; query++) {
            schedule.recordRoundTrip(roundTrip);
            schedule.recordCount(roundTrip + work, 1);
        }
    }
}
