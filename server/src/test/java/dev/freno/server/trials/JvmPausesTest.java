package dev.freno.server.trials;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class JvmPausesTest {
    private final JvmPauses pauses = new JvmPauses();

    @Test
    void pausesWithinThePeriodMoveItsStartBack() {
        recordGap(8_700, 8_900);
        recordGap(9_200, 9_900);

        assertThat(halfASecondBefore(10_000)).isEqualTo(8_600);
    }

    @Test
    void pausesBeforeAndAfterThePeriodAreNotCounted() {
        recordGap(8_000, 9_500);
        recordGap(10_000, 11_000);

        assertThat(halfASecondBefore(10_000)).isEqualTo(9_500);
    }

    @Test
    void pauseThatOutlastsThePeriodCountsOnlyUntilThePeriodEnds() {
        recordGap(9_800, 12_000);

        assertThat(halfASecondBefore(10_000)).isEqualTo(9_300);
    }

    @Test
    void shortGapCountsAsRunningTime() {
        recordGap(9_800, 9_899);

        assertThat(halfASecondBefore(10_000)).isEqualTo(9_500);
    }

    private void recordGap(long startMillis, long endMillis) {
        pauses.recordGap(nanos(startMillis), nanos(endMillis));
    }

    private long halfASecondBefore(long millis) {
        return Duration.ofNanos(pauses.subtractRunningTime(nanos(millis), Duration.ofMillis(500)))
                .toMillis();
    }

    private static long nanos(long millis) {
        return Duration.ofMillis(millis).toNanos();
    }
}
