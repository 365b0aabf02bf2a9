package dev.freno.server.http.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.stores.check.IdleStoreSettings;
import org.junit.jupiter.api.Test;

class LeaderForwarderTest {
    /** A check that is passed on to a store that has to wake waits there, at worst for twice the limit. */
    @Test
    void forwardingTimeoutLeavesTheLeaderTimeToWakeADormantStore() {
        assertThat(LeaderForwarder.RESPONSE_TIMEOUT).isGreaterThan(IdleStoreSettings.WAKE_LIMIT.multipliedBy(2));
    }
}
