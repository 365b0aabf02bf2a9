package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import org.junit.jupiter.api.Test;

class RaftGroupTest {
    /**
     * Regression: after a leader change in a group on one machine, a node forwarded requests to itself until it
     * received the new leader's address.
     */
    @Test
    void guessedLeaderAddressIsNeverTheNodesOwnAddress() {
        InstanceKey own = new InstanceKey("127.0.0.1", 9002);
        assertThat(RaftGroup.guessLeaderHttpAddress("127.0.0.1:10001", own)).isNull();
        assertThat(RaftGroup.guessLeaderHttpAddress("freno1:10001", own)).isEqualTo(new InstanceKey("freno1", 9002));
    }
}
