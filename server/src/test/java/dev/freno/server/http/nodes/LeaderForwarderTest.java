package dev.freno.server.http.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.stores.schedule.IdleStoreSettings;
import org.junit.jupiter.api.Test;

class LeaderForwarderTest {
    /** A forwarded check of a dormant store waits on the leader, for up to 100 ms beyond the wake-up limit if the timer thread stalls. */
    @Test
    void forwardingTimeoutLeavesTheLeaderTimeToWakeADormantStore() {
        assertThat(LeaderForwarder.RESPONSE_TIMEOUT).isGreaterThan(IdleStoreSettings.WAKE_LIMIT.plusMillis(100));
    }
}
