package dev.freno.server.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ChannelRolesTest {
    private static final InstanceKey A = new InstanceKey("a", 3306);
    private static final InstanceKey B = new InstanceKey("b", 3306);
    private static final InstanceKey C = new InstanceKey("c", 3306);
    private static final InstanceKey D = new InstanceKey("d", 3306);
    private static final List<InstanceKey> ALL = List.of(A, B, C, D);

    @Test
    void serverWithoutASourceIsAPrimaryWithOrWithoutReplicas() {
        ChannelRoles roles = ChannelRoles.of(Map.of(A, List.of(), B, List.of(A), C, List.of(B), D, List.of()));
        assertThat(ALL).filteredOn(roles::isPrimary).containsExactly(A, D);
        assertThat(roles.primariesOf(C)).containsExactly(A);
        assertThat(roles.primariesOf(D)).isEmpty();
    }

    @Test
    void bothServersOfAPairArePrimaries() {
        ChannelRoles roles = ChannelRoles.of(Map.of(A, List.of(B), B, List.of(A), C, List.of(B)));
        assertThat(ALL).filteredOn(roles::isPrimary).containsExactly(A, B);
    }

    @Test
    void relayIsNotPromotedBecauseItsSourceHasNoStatus() {
        ChannelRoles roles = ChannelRoles.of(Map.of(B, List.of(A), C, List.of(B)));
        assertThat(ALL).filteredOn(roles::isPrimary).isEmpty();
    }
}
