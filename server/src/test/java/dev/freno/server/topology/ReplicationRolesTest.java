package dev.freno.server.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.ClusterView;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplicationRolesTest {
    private static final InstanceKey P = server("p");
    private static final InstanceKey R1 = server("r1");
    private static final InstanceKey R2 = server("r2");
    private static final InstanceKey R3 = server("r3");

    private final Map<InstanceKey, ServerStatus> states = new HashMap<>();
    private final Set<InstanceKey> listed = new HashSet<>(Set.of(P, R1, R2, R3));

    private static InstanceKey server(String name) {
        return new InstanceKey(name, 3306);
    }

    private static SourceChannel source(InstanceKey address, String id, boolean isConnected) {
        return new SourceChannel(address, id, isConnected);
    }

    private void setChannels(InstanceKey server, SourceChannel... sources) {
        states.put(server, new ServerStatus("id-" + server.host(), List.of(sources), null, false, null));
    }

    private void replicateFrom(InstanceKey server, InstanceKey... sources) {
        setChannels(
                server,
                Arrays.stream(sources)
                        .map(source -> source(source, "id-" + source.host(), true))
                        .toArray(SourceChannel[]::new));
    }

    private ReplicationRoles roles(InstanceKey... readOnly) {
        return ReplicationRoles.compute(states, listed, Set.of(readOnly), Map.of(), null, Map.of());
    }

    /** With MySQL Router and all members listed, each secondary was said to be in another cluster than the router. */
    @Test
    void primaryOfAGroupAtTwoListedAddressesIsOneServer() {
        InstanceKey router = R3;
        replicateFrom(P);
        replicateFrom(R1, P);
        replicateFrom(R2, P);
        states.replaceAll((_, state) -> state.withClusterView(new ServerStatus.ClusterView(3)));
        states.put(router, states.get(P));
        assertThat(roles().shareUpstreamPrimary(R1, router)).isTrue();
        assertThat(roles().shareUpstreamPrimary(P, router)).isTrue();
        assertThat(roles().isPrimaryWithoutLag(router)).isTrue();
        assertThat(roles().primariesOf().get(R1)).containsExactly(P);
    }

    @Test
    void listedPrimaryHasNoLag() {
        replicateFrom(P);
        replicateFrom(R1, P);
        replicateFrom(R2, P);
        assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(P), R2, Set.of(P)));
        assertThat(roles().isPrimaryWithoutLag(P)).isTrue();
        assertThat(roles().isPrimaryWithoutLag(R1)).isFalse();
    }

    @Test
    void serverWithNeitherSourceNorReplicasIsNotAPrimary() {
        replicateFrom(P);
        replicateFrom(R1, P);
        replicateFrom(R2);
        assertThat(roles().primaries()).containsOnlyKeys(P);
        assertThat(roles().primariesOf()).containsOnlyKeys(R1);
    }

    @Test
    void chainedReplicaIsComparedWithTheTopPrimary() {
        replicateFrom(P);
        replicateFrom(R1, P);
        replicateFrom(R2, R1);
        assertThat(roles().primariesOf()).containsEntry(R2, Set.of(P));
        assertThat(roles().upstreamServers()).containsExactlyInAnyOrder(P, R1);
    }

    @Test
    void multiSourceReplicaIsComparedWithAllItsSources() {
        replicateFrom(R1, P, R2);
        assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(P, R2)));
    }

    @Test
    void unusedChannelCountsOnlyIfItsSourceIsReachable() {
        InstanceKey old = server("old");
        replicateFrom(P);
        setChannels(R1, source(P, "id-p", true), source(old, "", false));
        assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(P)));
        assertThat(roles().upstreamServers())
                .as("it is asked, in case it lives")
                .contains(old);
        replicateFrom(old);
        assertThat(roles().primariesOf())
                .as("of a server that lives the replica misses what it writes")
                .isEqualTo(Map.of(R1, Set.of(P, old)));
    }

    @Test
    void writableServerOfAMutuallyReplicatingPairIsThePrimary() {
        replicateFrom(P, R1);
        replicateFrom(R1, P);
        replicateFrom(R2, R1);
        assertThat(roles().primariesOf()).isEqualTo(Map.of(P, Set.of(R1), R1, Set.of(P), R2, Set.of(P, R1)));
        assertThat(roles(R1).primariesOf()).isEqualTo(Map.of(R1, Set.of(P), R2, Set.of(P)));
        assertThat(roles(R1).isPrimaryWithoutLag(P)).isTrue();
        assertThat(roles(R1).readOnly()).isNull();
        assertThat(roles(R1, P).readOnly()).isEqualTo(P);
    }

    /**
     * Regression: all nodes were compared with the external source of one node, which is impossible for the others, so
     * the store refused writes forever.
     */
    @Test
    void onlyTheClusterNodeWithAnExternalSourceIsComparedWithIt() {
        replicateFrom(P);
        replicateFrom(R1, R2, R3, P);
        replicateFrom(R2, R1, R3);
        replicateFrom(R3, R1, R2);
        Set.of(R1, R2, R3)
                .forEach(node ->
                        states.computeIfPresent(node, (key, state) -> state.withClusterView(new ClusterView(3))));
        assertThat(roles().primariesOf())
                .isEqualTo(Map.of(R1, Set.of(R2, R3, P), R2, Set.of(R1, R3), R3, Set.of(R1, R2)));
        assertThat(roles().shareUpstreamPrimary(R2, P)).isTrue();
    }

    @Test
    void configuredPrimaryIsThePrimaryOfAllOtherServers() {
        replicateFrom(R1);
        replicateFrom(R2, R1);
        ReplicationRoles roles = ReplicationRoles.compute(states, listed, Set.of(), Map.of(), P, Map.of());
        assertThat(roles.primariesOf()).isEqualTo(Map.of(R1, Set.of(P), R2, Set.of(P)));
        assertThat(roles.upstreamServers()).containsExactly(P);
    }

    /**
     * Regression: the primary counted as its own replica, and all writes were refused because it does not replicate.
     */
    @Test
    void listedServerBehindTheConfiguredServiceAddressIsThePrimary() {
        InstanceKey service = server("service");
        replicateFrom(P);
        states.put(service, states.get(P));
        replicateFrom(R1, P);
        ReplicationRoles roles = ReplicationRoles.compute(states, listed, Set.of(), Map.of(), service, Map.of());
        assertThat(roles.primariesOf()).isEqualTo(Map.of(R1, Set.of(service)));
        assertThat(roles.isPrimaryWithoutLag(P)).isTrue();
    }

    /** The replicas reach the primary at an internal address, and freno at an external one. */
    @Test
    void primaryWithAnotherAddressIsIdentifiedByItsServerId() {
        InstanceKey inside = server("10.0.0.1");
        replicateFrom(P);
        setChannels(R1, source(inside, "id-p", true));
        assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(P)));

        states.put(inside, states.get(P));
        ReplicationRoles roles = roles();
        assertThat(roles.primariesOf()).isEqualTo(Map.of(R1, Set.of(inside)));
        assertThat(roles.isPrimaryWithoutLag(P)).isTrue();
    }

    /** Operators often give {@code server_id} 1 to the primary of every shard. */
    @Test
    void twoPrimariesWithTheSameServerIdAreNeverConfused() {
        InstanceKey inside = server("10.0.0.1");
        replicateFrom(P);
        replicateFrom(R3);
        states.put(R3, states.get(P));
        setChannels(R1, source(inside, "id-p", true));
        assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(inside)));
    }

    /** Regression: the other server counted as the primary, and so never had any lag. */
    @Test
    void otherMachineWithThePrimarysServerIdIsNotThePrimary() {
        replicateFrom(P);
        replicateFrom(R1, P);
        ServerStatus primary = states.get(P);
        states.put(P, primary.withHostName("p:3306"));
        states.put(R2, primary.withHostName("r2:3306"));
        states.put(R3, primary.withHostName("p:3306"));
        assertThat(roles().primaries()).as("R3 is the primary by another name").containsOnlyKeys(P, R3);
    }

    /**
     * Regression: the old primary still counted as a primary, because a new replica had not yet connected to the
     * service address at which freno still reached the old primary.
     */
    @Test
    void movedServiceAddressLeadsEveryReplicaToTheNewPrimary() {
        InstanceKey service = server("service");
        replicateFrom(P);
        states.put(service, states.get(P));
        replicateFrom(R1);
        setChannels(R2, source(service, "id-r1", true));
        for (SourceChannel notConnected : List.of(
                source(service, "", false),
                new SourceChannel(service, "", true, false),
                new SourceChannel(service, "id-p", true, false))) {
            setChannels(R3, notConnected);
            assertThat(roles().primaries()).containsOnlyKeys(R1);
            assertThat(roles().primariesOf()).containsEntry(R3, Set.of(R1));
            assertThat(roles().movedAddresses()).containsExactly(service);
        }
    }

    /** MariaDB keeps reporting the {@code server_id} of the previous source until it has connected to the new one. */
    @Test
    void sourceIdOfAChannelThatNeverConnectedIsIgnored() {
        InstanceKey next = server("10.0.0.2");
        replicateFrom(P);
        setChannels(R1, source(next, "id-p", false));
        assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(next)));
    }

    @Test
    void replicaOfAReadOnlyOldPrimaryIsComparedWithTheNewOne() {
        replicateFrom(P);
        replicateFrom(R1);
        replicateFrom(R2, R1);
        replicateFrom(R3, P);
        assertThat(roles(P).primariesOf()).isEqualTo(Map.of(P, Set.of(R1), R2, Set.of(R1), R3, Set.of(R1)));
        assertThat(roles().primariesOf())
                .as("two that take writes may belong to two shards")
                .isEqualTo(Map.of(R2, Set.of(R1), R3, Set.of(P)));
    }

    /** Sets the status of a PostgreSQL server, which reports its own role and timeline. */
    private void setChannels(InstanceKey server, boolean leads, long term, SourceChannel... sources) {
        setChannels(server, "", leads, term, sources);
    }

    private void setChannels(InstanceKey server, String cluster, boolean leads, long term, SourceChannel... sources) {
        states.put(
                server,
                new ServerStatus(
                        "id-" + server.host(),
                        List.of(sources),
                        null,
                        false,
                        null,
                        null,
                        new ServerStatus.Timeline(leads, term, cluster),
                        null,
                        null));
    }

    @Test
    void postgresPrimaryWithoutStandbysIsThePrimary() {
        setChannels(P, true, 1);
        assertThat(roles().isPrimaryWithoutLag(P)).isTrue();
        assertThat(roles(P).readOnly()).isEqualTo(P);
    }

    /** As after a failover, when the old primary comes back. */
    @Test
    void primaryOnTheHighestTimelineIsThePrimaryOfAll() {
        setChannels(P, true, 1);
        setChannels(R1, true, 2);
        setChannels(R2, false, 2);
        assertThat(roles().primaries()).containsOnlyKeys(R1);
        assertThat(roles().primariesOf()).isEqualTo(Map.of(P, Set.of(R1), R2, Set.of(R1)));
    }

    @Test
    void sourceOfAStandbyOnAHigherTimelineIsProbed() {
        InstanceKey next = server("next");
        setChannels(P, true, 1);
        setChannels(R1, false, 2, source(next, "", true));
        assertThat(roles().upstreamServers()).containsExactlyInAnyOrder(P, next);
        assertThat(roles().primaries()).as("those that are up to date").isEmpty();
    }

    /**
     * Regression: the timelines of two clusters were compared, so one cluster's primary counted as the successor of the
     * other's.
     */
    @Test
    void twoClustersEachHaveTheirOwnPrimary() {
        InstanceKey upgraded = server("upgraded");
        listed.add(upgraded);
        for (long term : new long[] {1, 2, 3}) {
            setChannels(P, "old", true, 2);
            setChannels(R1, "old", false, 2, source(P, "", true));
            setChannels(upgraded, "new", true, term);
            assertThat(roles().primaries()).as("term %s", term).containsOnlyKeys(P, upgraded);
            assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(P)));
            assertThat(roles().movedAddresses()).isEmpty();
            assertThat(roles(upgraded).readOnly()).isEqualTo(upgraded);
        }
    }

    /**
     * Regression: freno's connection to a service address stayed with the old primary forever, whatever source the
     * replicas reported.
     */
    @Test
    void addressCountsAsMovedUntilFrenoReachesTheSameServerAsTheReplicas() {
        InstanceKey service = server("service");
        replicateFrom(service);
        setChannels(R1, source(service, "id-r3", true));
        assertThat(roles().movedAddresses()).containsExactly(service);
        assertThat(roles().primariesOf()).isEqualTo(Map.of(R1, Set.of(service)));

        replicateFrom(R3);
        assertThat(roles().primariesOf()).as("the new primary is listed").isEqualTo(Map.of(R1, Set.of(R3)));

        states.put(service, states.get(R3));
        assertThat(roles().movedAddresses()).isEmpty();
    }

    @Test
    void serviceAddressCountsAsMovedWhenItsServerReplicatesFromIt() {
        InstanceKey service = server("service");
        setChannels(service, source(service, "id-r3", true));
        setChannels(R1, source(service, "id-r3", true));
        assertThat(roles().movedAddresses()).containsExactly(service);
    }

    /**
     * The replicas use the new primary's own address. Only freno is configured with the service address that has moved.
     */
    @Test
    void configuredPrimaryCountsAsMovedWhenReadOnlyAndWithoutReplicas() {
        InstanceKey service = server("service");
        states.put(service, new ServerStatus("id-p", List.of(), null, false, null));
        replicateFrom(R1, R3);
        replicateFrom(R2, R3);
        assertThat(ReplicationRoles.compute(states, listed, Set.of(service), Map.of(), service, Map.of())
                        .movedAddresses())
                .containsExactly(service);
        assertThat(ReplicationRoles.compute(states, listed, Set.of(), Map.of(), service, Map.of())
                        .movedAddresses())
                .as("there may be servers between them that nobody lists")
                .isEmpty();
        replicateFrom(R2, P);
        assertThat(ReplicationRoles.compute(states, listed, Set.of(service), Map.of(), service, Map.of())
                        .movedAddresses())
                .isEmpty();
    }

    @Test
    void inconclusiveServerIdsMarkNoAddressAsMoved() {
        replicateFrom(P);
        setChannels(R1, new SourceChannel(P, "id-before", true, false));
        setChannels(R2, source(P, "", true));
        setChannels(R3, source(P, "17", true));
        assertThat(roles().movedAddresses())
                .as("no connection yet; no id; MySQL's ids are UUIDs, and MariaDB's numbers")
                .isEmpty();
        setChannels(R1, source(R2, "id-other", true));
        assertThat(roles().movedAddresses())
                .as("R2 is one of several that follow P")
                .isEmpty();
    }

    @Test
    void addressCountsAsMovedWhenItsStandbyHasALaterTimelineOrAnotherCluster() {
        InstanceKey service = server("service");
        setChannels(service, true, 1);
        setChannels(R1, false, 2, source(service, "", true));
        assertThat(roles().movedAddresses()).containsExactly(service);
        setChannels(service, true, 2);
        assertThat(roles().movedAddresses()).isEmpty();
        setChannels(service, "another", true, 2);
        assertThat(roles().movedAddresses()).containsExactly(service);
    }

    /**
     * Regression: when the only primary became a replica of another server, freno did not treat that as a change of
     * roles, and never measured its lag.
     */
    @Test
    void primaryGainingASourceIsMoreThanAddingReplicas() {
        replicateFrom(P, R1);
        replicateFrom(R1, P);
        ReplicationRoles before = roles(R1);
        assertThat(before.isPrimaryWithoutLag(P)).isTrue();
        assertThat(roles().onlyAddsReplicasTo(before)).isFalse();
        replicateFrom(R2, P);
        assertThat(roles(R1).onlyAddsReplicasTo(before)).isTrue();
    }

    /** The primary's address has changed, as that of a Kubernetes pod does. */
    @Test
    void unlistedPrimaryWithoutRemainingStandbysIsDropped() {
        InstanceKey former = server("former");
        InstanceKey present = server("present");
        setChannels(former, true, 1);
        setChannels(R1, false, 1, source(present, "", true));
        assertThat(roles().upstreamServers()).containsExactly(present);
        setChannels(present, true, 1);
        assertThat(roles().primaries()).containsOnlyKeys(present);
    }
}
