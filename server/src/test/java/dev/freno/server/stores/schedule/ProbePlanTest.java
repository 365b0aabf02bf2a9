package dev.freno.server.stores.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The whole schedule of an awake store, with the default probe interval of 50 ms. All times are milliseconds. */
class ProbePlanTest {
    private static final long MILLI = 1_000_000;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # demand | standby | threshold | shortage                 | floor | metric | position | status | trend
        WATCHED  |       0 |      1000 | NONE                     |     0 |     50 |      100 |   1000 | false
        ASKED    |       0 |      1000 | NONE                     |     0 |     50 |      100 |   1000 | false
        PACED    |       0 |      1000 | NONE                     |     0 |     50 |       50 |   1000 | true
        ASKED    |       0 |       200 | NONE                     |     0 |     50 |       20 |   1000 | false
        PACED    |       0 |       200 | NONE                     |     0 |     50 |       20 |   1000 | true
        ASKED    |       0 |         0 | NONE                     |     0 |     50 |       10 |   1000 | false
        ASKED    |       0 |     30000 | NONE                     |     0 |     50 |      500 |   1000 | false
        ASKED    |       0 |  Infinity | NONE                     |     0 |     50 |      500 |   1000 | false
        WATCHED  |    1000 |      1000 | NONE                     |     0 |   1000 |      500 |   1000 | false
        WATCHED  |    5000 |      1000 | NONE                     |     0 |   5000 |     2500 |   5000 | false
        WATCHED  |      20 |      1000 | NONE                     |     0 |     50 |      100 |   1000 | false
        PACED    |       0 |      1000 | NONE                     |   150 |    150 |       50 |   1000 | true
        PACED    |       0 |      1000 | UNASKED_STORES_SLOWED    |     0 |     50 |       50 |   1000 | true
        PACED    |       0 |      1000 | PACING_SUSPENDED         |     0 |     50 |      100 |   1000 | false
        ASKED    |       0 |      1000 | PACING_SUSPENDED         |   150 |    150 |      150 |   1000 | false
        PACED    |       0 |      1000 | ONE_ROUND_FOR_EACH_CHECK |   400 |    400 |      200 |   1000 | false
        """)
    void intervalsFollowDemandRoleThresholdAndBudget(
            DemandLevel demand,
            long standby,
            double threshold,
            Shortage shortage,
            long floor,
            long metric,
            long position,
            long status,
            boolean followsTrend) {
        ProbePlan plan = ProbePlan.of(
                demand,
                Duration.ofMillis(50),
                Duration.ofMillis(standby),
                threshold / 1_000,
                new ProbeBudget.Limits(shortage, floor * MILLI));

        assertThat(plan).isEqualTo(new ProbePlan(metric * MILLI, position * MILLI, status * MILLI, followsTrend));
    }
}
