package dev.freno.cli.request;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NoTurnWarningTest {
    private final NoTurnWarning warning = new NoTurnWarning();

    private boolean warnsAfterRequest(int sentSecond, int answeredSecond) {
        return warning.recordNoTurn(SECONDS.toNanos(sentSecond), SECONDS.toNanos(answeredSecond));
    }

    @Test
    void jobWarnsOnceAfterHalfAMinuteWithoutATurn() {
        assertThat(warnsAfterRequest(0, 29)).isFalse();
        assertThat(warnsAfterRequest(29, 30)).isTrue();
        assertThat(warnsAfterRequest(30, 90)).isFalse();
    }

    @Test
    void waitsBetweenTurnsDoNotAddUp() {
        assertThat(warnsAfterRequest(0, 20)).isFalse();
        warning.recordPermission();
        assertThat(warnsAfterRequest(20, 40)).isFalse();
    }
}
