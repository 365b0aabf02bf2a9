package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class HungDiskDetectorTest {
    private static final CommandResult UNKNOWN = new CommandResult.OutcomeUnknown("no answer within PT3S");

    private final MovableMoments moments = new MovableMoments();
    private boolean othersAreAhead = true;
    private int resignations;
    private final HungDiskDetector disk =
            new HungDiskDetector("/data", () -> othersAreAhead, () -> resignations++, moments);

    private void heartbeats(CommandResult... results) {
        for (CommandResult result : results) {
            disk.recordTestWrite(result);
        }
    }

    /** Regression: a leader whose disk hung without an error kept leading, and every command failed. */
    @Test
    void leaderResignsAfterTwoConsecutiveHeartbeatsAreNotWritten() {
        heartbeats(UNKNOWN, new CommandResult.Committed(), UNKNOWN);
        assertThat(resignations).isZero();

        heartbeats(UNKNOWN);
        assertThat(resignations).isEqualTo(1);
    }

    @Test
    void leaderStaysWhenTheFollowersHaveNotWrittenTheHeartbeatEither() {
        othersAreAhead = false;
        heartbeats(UNKNOWN, UNKNOWN, UNKNOWN);
        assertThat(resignations).isZero();
    }

    @Test
    void leaderResignsAtMostOnceInTenMinutes() {
        heartbeats(UNKNOWN, UNKNOWN, UNKNOWN, UNKNOWN);
        assertThat(resignations).isEqualTo(1);

        moments.moveMonotonicClock(Duration.ofMinutes(10));
        heartbeats(UNKNOWN);
        assertThat(resignations).isEqualTo(2);
    }
}
