package dev.freno.server.group.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.retry.RetryPolicy;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;

final class RatisSettingsTest {
    /**
     * Regression: Debian maps a machine's own name to 127.0.1.1. The raft port was bound only to that address, so three
     * nodes could not reach each other.
     */
    @Test
    void nodeListensOnAllAddressesIfOnlyItsOwnNameResolvesToLoopback() {
        InstanceKey self = new InstanceKey("n1", 10008);
        InstanceKey other = new InstanceKey("n2", 10008);
        ConfiguredMembers named = new ConfiguredMembers(self, List.of(self, other));

        assertThat(RatisSettings.mustListenOnAllAddresses(named, self::equals)).isTrue();
        assertThat(RatisSettings.mustListenOnAllAddresses(named, node -> true))
                .as("all on this machine")
                .isFalse();
        InstanceKey literal = new InstanceKey("127.0.0.1", 10008);
        assertThat(RatisSettings.mustListenOnAllAddresses(
                        new ConfiguredMembers(literal, List.of(literal, other)), literal::equals))
                .as("as configured")
                .isFalse();
    }

    /**
     * Regression: after a long outage a follower was retried only every five seconds, which delayed its return by as
     * much.
     */
    @Test
    void longUnreachableFollowerIsStillRetriedWithinAnElectionTimeout() throws Exception {
        InstanceKey self = new InstanceKey("n1", 10008);
        ConfiguredMembers members = new ConfiguredMembers(self, List.of(self));
        String policy = RaftServerConfigKeys.Log.Appender.retryPolicy(
                RatisSettings.buildProperties(members, Path.of("unused"), RaftTuning.DEFAULT));

        for (int failures : new int[] {1, 10, 30, 1000, 10_000_000}) {
            TimeDuration pause = RetryPolicy.parse(policy)
                    .handleAttemptFailure(() -> failures)
                    .getSleepTime();
            assertThat(pause.toLong(TimeUnit.MILLISECONDS))
                    .isBetween(0L, RaftTuning.DEFAULT.electionTimeout().toMillis() * 2 / 3);
        }
    }
}
