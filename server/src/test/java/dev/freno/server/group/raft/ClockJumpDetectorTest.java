package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ClockJumpDetectorTest {
    private final ClockJumpDetector clock = new ClockJumpDetector();

    private static Moment at(Duration run, Duration wall) {
        return new Moment(run.toNanos(), wall.toMillis());
    }

    @Test
    void clockJumpIsMeasuredAndMarksTheClockUnstableForAnHour() {
        assertThat(clock.isClockStable(at(Duration.ofHours(9), Duration.ofHours(9))))
                .isFalse();
        assertThat(clock.detectJump(at(Duration.ZERO, Duration.ofHours(5)))).isZero();
        assertThat(clock.detectJump(at(Duration.ofHours(1), Duration.ofHours(6).plusMillis(900))))
                .as("a correction")
                .isZero();
        assertThat(clock.isClockStable(at(Duration.ofHours(1), Duration.ofHours(6))))
                .isTrue();

        assertThat(clock.detectJump(at(Duration.ofHours(1), Duration.ofHours(4))))
                .isEqualTo(Duration.ofHours(-2).minusMillis(900));

        assertThat(clock.isClockStable(at(Duration.ofMinutes(119), Duration.ofHours(5))))
                .isFalse();
        assertThat(clock.isClockStable(at(Duration.ofHours(2), Duration.ofHours(5))))
                .isTrue();
    }
}
