package dev.freno.server.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerInfoTest {
    @Test
    void clockSkewExcludesTheRoundTripTime() {
        for (long now : List.of(10_000L, 12_000L, 19_000L)) {
            assertThat(PeerInfo.parseReply(PeerInfo.formatReply(now, false), 10_000, 19_000)
                            .clockAhead())
                    .isZero();
        }
        assertThat(PeerInfo.parseReply(PeerInfo.formatReply(21_000, true), 10_000, 19_000)
                        .clockAhead())
                .isEqualTo(Duration.ofSeconds(2));
        assertThat(PeerInfo.parseReply(PeerInfo.formatReply(3_000, true), 10_000, 19_000)
                        .clockAhead())
                .isEqualTo(Duration.ofSeconds(-7));
    }

    @Test
    void unparsableReplyYieldsUnknownPeerInfo() {
        for (String answer :
                List.of("", "not understood; transfer and http are", "1 true ", "x false 1", "1 true a b")) {
            assertThat(PeerInfo.parseReply(answer, 0, 0)).isEqualTo(PeerInfo.UNKNOWN);
        }
    }
}
