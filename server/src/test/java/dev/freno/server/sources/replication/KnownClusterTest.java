package dev.freno.server.sources.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.topology.ServerIdentity;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how a node adds the servers that another member of its group knows. */
class KnownClusterTest {
    private static final KnownServer PRIMARY = server("db1", "1");
    private static final KnownServer REPLICA = server("db2", "2");
    private static final List<InstanceKey> SEEDS = List.of(PRIMARY.address());

    private static KnownServer server(String host, String id) {
        return new KnownServer(
                new InstanceKey(host, 3306),
                Set.of(),
                new ServerIdentity(id, "u" + id, host, Set.of("u1"), 0),
                !id.equals("1"),
                UnreachedReplicas.NONE);
    }

    private static KnownCluster knowing(KnownServer... servers) {
        return new KnownCluster(SEEDS, List.of(servers), Map.of(), Map.of(), Set.of(), KnownStandbys.NONE);
    }

    @Test
    void serversOfBothNodesAreKept() {
        KnownServer added = server("db3", "3");
        assertThat(knowing(PRIMARY, REPLICA)
                        .withServersOf(knowing(PRIMARY, added))
                        .servers())
                .containsExactly(PRIMARY, REPLICA, added);
    }

    @Test
    void oldAddressOfAMovedReplicaIsDroppedWhicheverNodeHasMissedTheMove() {
        KnownServer moved = server("db9", "2");
        KnownCluster outdated = knowing(PRIMARY, REPLICA);
        KnownCluster current = new KnownCluster(
                SEEDS,
                List.of(PRIMARY, moved),
                Map.of(),
                Map.of(REPLICA.address(), REPLICA.identity()),
                Set.of(),
                KnownStandbys.NONE);
        assertThat(outdated.withServersOf(current)).isEqualTo(current);
        assertThat(current.withServersOf(outdated)).isEqualTo(current);
    }

    /** A node of 1.4.0 keeps a replica under its old and its new server_id. */
    @Test
    void oldEntryOfAReplicaWithANewServerIdIsNotImportedAgain() {
        KnownServer restarted = new KnownServer(
                new InstanceKey("db9", 3306),
                Set.of(),
                new ServerIdentity("233", "u2", "db2", Set.of("u1"), 0),
                true,
                UnreachedReplicas.NONE);
        KnownCluster current = new KnownCluster(
                SEEDS,
                List.of(PRIMARY, restarted),
                Map.of(),
                Map.of(REPLICA.address(), REPLICA.identity()),
                Set.of(),
                KnownStandbys.NONE);
        assertThat(current.withServersOf(knowing(PRIMARY, REPLICA, restarted))).isEqualTo(current);
        assertThat(knowing(PRIMARY, REPLICA).withServersOf(current)).isEqualTo(current);
    }

    @Test
    void replicaWithoutAnAddressIsAddedToItsSource() {
        KnownServer source =
                PRIMARY.withUnreached(new UnreachedReplicas(0, List.of(new UnreachedReplicas.Row("4", "u4", 0))));
        assertThat(knowing(PRIMARY).withServersOf(knowing(source)).servers()).containsExactly(source);
    }

    @Test
    void memberIsOutOfStepWithOtherSeedsOrCommandsOrAnotherTimeline() {
        KnownCluster own = knowing(PRIMARY);
        List<KnownServer> servers = List.of(PRIMARY, REPLICA);
        KnownStandbys promoted = new KnownStandbys("7/00000002", Set.of(), Set.of());
        assertThat(own.isInStepWith(knowing(PRIMARY, REPLICA))).isTrue();
        assertThat(List.of(
                        new KnownCluster(
                                List.of(REPLICA.address()), servers, Map.of(), Map.of(), Set.of(), KnownStandbys.NONE),
                        new KnownCluster(
                                SEEDS, servers, Map.of(), Map.of(), Set.of("9 db2@/forgotten"), KnownStandbys.NONE),
                        new KnownCluster(SEEDS, servers, Map.of(), Map.of(), Set.of(), promoted)))
                .noneMatch(own::isInStepWith);
    }

    @Test
    void nodeThatHasAppliedOnlyTheLastOfRepeatedForgetCommandsIsInStep() {
        KnownCluster member = havingApplied("9 db3@/forgotten", "10 db3@/forgotten");
        assertThat(havingApplied("10 db3@/forgotten").isInStepWith(member)).isTrue();
        assertThat(havingApplied("9 db3@/forgotten").isInStepWith(member)).isFalse();
        assertThat(havingApplied("10 db4@/forgotten").isInStepWith(member)).isFalse();
    }

    private static KnownCluster havingApplied(String... commands) {
        return new KnownCluster(SEEDS, List.of(PRIMARY), Map.of(), Map.of(), Set.of(commands), KnownStandbys.NONE);
    }

    @Test
    void replicaThatWasOnlyCountedIsAddedToItsSource() {
        KnownServer source = PRIMARY.withUnreached(new UnreachedReplicas(2, List.of()));
        assertThat(knowing(PRIMARY).withServersOf(knowing(source)).servers()).containsExactly(source);
        assertThat(knowing(source).withServersOf(knowing(PRIMARY)).servers()).containsExactly(source);
    }

    @Test
    void replicaThatHasMovedBackIsKeptAlthoughEachNodeHasSupersededOneAddress() {
        KnownServer moved = server("db9", "2");
        KnownCluster outdated = superseding(REPLICA, PRIMARY, moved);
        KnownCluster current = superseding(moved, PRIMARY, REPLICA);
        assertThat(outdated.withServersOf(current)).isEqualTo(outdated);
        assertThat(current.withServersOf(outdated)).isEqualTo(current);
    }

    @Test
    void replicaIsKeptIfTheMemberHasSupersededItWithoutASuccessor() {
        KnownCluster own = knowing(PRIMARY, REPLICA);
        assertThat(own.withServersOf(superseding(REPLICA, PRIMARY))).isEqualTo(own);
    }

    private static KnownCluster superseding(KnownServer old, KnownServer... servers) {
        return new KnownCluster(
                SEEDS, List.of(servers), Map.of(), Map.of(old.address(), old.identity()), Set.of(), KnownStandbys.NONE);
    }
}
