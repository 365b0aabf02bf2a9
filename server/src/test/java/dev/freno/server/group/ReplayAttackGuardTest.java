package dev.freno.server.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import dev.freno.server.group.ReplayAttackGuard.ReplayCheckResult;
import org.junit.jupiter.api.Test;

class ReplayAttackGuardTest {
    private static final long START = 1_000_000;
    private final ReplayAttackGuard used = new ReplayAttackGuard(at(START));

    private static Moment at(long millis) {
        return new Moment(millis * 1_000_000, millis);
    }

    private ReplayCheckResult use(long signed, String name, long now) {
        return used.acceptNonceOnce(new NodeMessageSigner.TimestampAndNonce(signed, name), at(now));
    }

    @Test
    void nonceIsAcceptedOnlyOnceAndOnlyWithinTheTimeWindow() {
        assertThat(use(START, "a", START)).isEqualTo(ReplayCheckResult.TAKEN);
        assertThat(use(START, "a", START + 10_000)).isEqualTo(ReplayCheckResult.USED);
        assertThat(use(START, "b", START + 10_000)).isEqualTo(ReplayCheckResult.TAKEN);
        assertThat(use(START, "c", START + 10_001)).isEqualTo(ReplayCheckResult.OTHER_TIME);
    }

    /** A restarted node has lost the nonces that it accepted before the restart. */
    @Test
    void requestSignedBeforeTheNodeStartedIsRefused() {
        assertThat(use(START - 1, "a", START)).isEqualTo(ReplayCheckResult.OTHER_TIME);
    }

    /**
     * Regression: if the clock was hours ahead at startup and then corrected, commands from other nodes were refused
     * for hours.
     */
    @Test
    void requestIsAcceptedAfterTheClockWasSetBackSinceStartup() {
        long right = START - 500_000;
        Moment now = new Moment((START + 1_000) * 1_000_000, right);
        assertThat(used.acceptNonceOnce(new NodeMessageSigner.TimestampAndNonce(right, "a"), now))
                .isEqualTo(ReplayCheckResult.TAKEN);
        assertThat(used.acceptNonceOnce(new NodeMessageSigner.TimestampAndNonce(right - 1_001, "b"), now))
                .isEqualTo(ReplayCheckResult.OTHER_TIME);
    }

    /**
     * With clock skew, a timestamp ahead of this node's clock stays valid the longest, so its nonce must be kept the
     * longest.
     */
    @Test
    void nonceIsRememberedAsLongAsItsTimestampIsValid() {
        assertThat(use(START + 10_000, "a", START)).isEqualTo(ReplayCheckResult.TAKEN);
        assertThat(use(START + 10_000, "a", START + 20_000)).isEqualTo(ReplayCheckResult.USED);
        assertThat(use(START + 10_000, "a", START + 20_001)).isEqualTo(ReplayCheckResult.OTHER_TIME);
    }

    @Test
    void numberOfRememberedNoncesIsLimited() {
        for (int i = 0; i < ReplayAttackGuard.MAX_STAMPS; i++) {
            assertThat(use(START, "n" + i, START)).isEqualTo(ReplayCheckResult.TAKEN);
        }
        assertThat(use(START, "more", START)).isEqualTo(ReplayCheckResult.USED);
        assertThat(use(START + 20_001, "more", START + 20_001)).isEqualTo(ReplayCheckResult.TAKEN);
    }
}
