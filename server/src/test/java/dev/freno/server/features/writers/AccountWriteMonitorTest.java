package dev.freno.server.features.writers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ReplicationRoles;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AccountWriteMonitorTest {
    private static final InstanceKey ONE = new InstanceKey("one", 1);
    private static final InstanceKey TWO = new InstanceKey("two", 2);

    private static ReplicationRoles roles(
            Map<InstanceKey, Set<InstanceKey>> primariesOf, Map<InstanceKey, String> primaries) {
        return new ReplicationRoles(primariesOf, primaries, Set.of(), Set.of(), null, Map.of());
    }

    @Test
    void monitoredPrimaryIsTheOnlyServerWithoutAReplicationSource() {
        assertThat(AccountWriteMonitor.findSolePrimary(ReplicationRoles.NONE)).isNull();
        assertThat(AccountWriteMonitor.findSolePrimary(roles(Map.of(), Map.of(ONE, ""))))
                .isEqualTo(ONE);
        assertThat(AccountWriteMonitor.findSolePrimary(roles(Map.of(), Map.of(ONE, "a", TWO, "a"))))
                .isEqualTo(ONE);
        assertThat(AccountWriteMonitor.findSolePrimary(roles(Map.of(), Map.of(ONE, "a", TWO, "b"))))
                .isNull();
        assertThat(AccountWriteMonitor.findSolePrimary(roles(Map.of(), Map.of(ONE, "", TWO, ""))))
                .isNull();
        assertThat(AccountWriteMonitor.findSolePrimary(roles(Map.of(ONE, Set.of(TWO)), Map.of(ONE, "a", TWO, "b"))))
                .isEqualTo(TWO);
    }
}
