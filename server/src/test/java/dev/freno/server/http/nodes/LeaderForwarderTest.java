package dev.freno.server.http.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.stores.check.IdleStoreSettings;
import org.junit.jupiter.api.Test;

class LeaderForwarderTest {
    /** A forwarded check of a dormant store waits on the leader, at worst for twice the wake-up limit. */
    @Test
    void forwardingTimeoutLeavesTheLeaderTimeToWakeADormantStore() {
        assertThat(LeaderForwarder.RESPONSE_TIMEOUT).isGreaterThan(IdleStoreSettings.WAKE_LIMIT.multipliedBy(2));
    }
}
