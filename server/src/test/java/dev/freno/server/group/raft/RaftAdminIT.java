package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.RaftPeerState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests adding and removing members and transferring leadership in a running raft group. */
@Tag("slow")
final class RaftAdminIT {
    private static final List<String> WHOLE = RaftMembershipFixture.allocateAddresses(3);

    /** A group shared by the tests that do not change its membership. The other tests start their own. */
    private static RaftMembershipFixture whole;

    @TempDir
    private Path directory;

    private final List<String> four = RaftMembershipFixture.allocateAddresses(4);
    private final List<String> three = four.subList(0, 3);
    private final String fourth = four.getLast();
    private final List<String> progress = new ArrayList<>();
    private RaftMembershipFixture nodes;

    @BeforeAll
    static void startWhole(@TempDir Path place) throws Exception {
        whole = new RaftMembershipFixture(place, SingleNodeRaftFixture.STEADY);
        whole.startAll(WHOLE);
        whole.throttleApp("a");
        whole.awaitEqualRules();
    }

    @AfterAll
    static void closeWhole() {
        whole.close();
    }

    @BeforeEach
    void make() {
        nodes = new RaftMembershipFixture(directory, SingleNodeRaftFixture.STEADY);
    }

    @AfterEach
    void close() {
        nodes.close();
    }

    private RaftAdmin admin() throws Exception {
        return RaftAdmin.of(nodes.settings(three.getFirst(), three));
    }

    private static RaftAdmin adminOfWhole() throws Exception {
        return RaftAdmin.of(whole.settings(WHOLE.getFirst(), WHOLE));
    }

    private static List<InstanceKey> keys(List<String> addresses) {
        return addresses.stream()
                .map(address -> InstanceKey.parse(address, 1))
                .sorted()
                .toList();
    }

    @Test
    void statusOfAHealthyGroupListsEveryMember() throws Exception {
        eventually(Eventually.DEFAULT_TIMEOUT, () -> {
            RaftGroupReport report = adminOfWhole().status();
            assertThat(report.findLeader())
                    .extracting(RaftGroupReport.Leader::address)
                    .hasToString(whole.awaitLeader());
            assertThat(report.members()).isEqualTo(keys(WHOLE));
            assertThat(report.membersDifferFromConfiguration()).isFalse();
            assertThat(report.hasMajority()).isTrue();
            assertThat(report.leaderHttp()).isEqualTo(RaftMembershipFixture.httpAddressOf(whole.awaitLeader()));
            assertThat(report.nodes().keySet()).containsExactlyElementsOf(keys(WHOLE));
            assertThat(report.nodes().values()).hasOnlyElementsOfType(RaftPeerState.Member.class);
        });
    }

    @Test
    void statusReportsALostMajority() throws Exception {
        nodes.startAll(three);
        nodes.throttleApp("a");
        nodes.awaitEqualRules();
        nodes.stop(three.get(0));
        nodes.stop(three.get(1));

        RaftGroupReport report = admin().status();

        assertThat(report.hasMajority()).isFalse();
        assertThat(report.members()).isEqualTo(keys(three));
        assertThat(report.nodes().get(InstanceKey.parse(three.get(0), 1)))
                .isInstanceOf(RaftPeerState.Unreachable.class);
    }

    @Test
    void addedNodeCatchesUpAndVotes() throws Exception {
        nodes.startAll(three);
        nodes.throttleApp("a");
        RaftGroup added = nodes.start(fourth, four);
        nodes.throttleApp("b");
        assertThat(added.rules().throttles()).isEmpty();

        admin().addMember(fourth, progress::add);

        nodes.awaitEqualRules();
        assertThat(admin().status().members()).isEqualTo(keys(four));
        assertThat(admin().status().membersDifferFromConfiguration()).isTrue();
        eventually(
                "all tell it",
                () -> three.stream()
                        .allMatch(
                                node -> nodes.listener(node).membershipChanges().equals(List.of(Set.copyOf(four)))));
        assertThat(progress).last().asString().contains(fourth + " is a member");
        nodes.stop(nodes.awaitLeader());
        nodes.throttleApp("c");
        nodes.awaitEqualRules();
    }

    @Test
    void addingAStoppedForeignOrInvalidNodeIsRefusedWithTheReason() throws Exception {
        String foreign = RaftMembershipFixture.allocateAddresses(1).getFirst();
        var _ = nodes.start(foreign, List.of(foreign));
        eventually("the other group leads", () -> nodes.node(foreign).isLeader());

        assertThatThrownBy(() -> adminOfWhole().addMember(fourth, progress::add))
                .isInstanceOf(GroupChangeException.class)
                .hasMessageContaining(fourth)
                .hasMessageContaining("start it first");
        assertThatThrownBy(() -> adminOfWhole().addMember(foreign, progress::add))
                .isInstanceOf(GroupChangeException.class)
                .hasMessageContaining("have its RaftNodes name it and");
        assertThatThrownBy(() -> adminOfWhole().addMember("no host", progress::add))
                .isInstanceOf(GroupChangeException.class)
                .hasMessageContaining("no host");
    }

    /** Starts three nodes, removes and stops a follower, and returns that follower's address. */
    private String removeAFollower() throws Exception {
        nodes.startAll(three);
        nodes.throttleApp("a");
        nodes.awaitEqualRules();
        String leader = nodes.awaitLeader();
        String removed =
                three.stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
        nodes.stop(removed);
        admin().removeMember(removed, progress::add);
        return removed;
    }

    @Test
    void groupKeepsWorkingAfterAFollowerIsRemoved() throws Exception {
        String removed = removeAFollower();

        assertThat(admin().status().members()).hasSize(2).doesNotContain(InstanceKey.parse(removed, 1));
        nodes.throttleApp("b");
        nodes.awaitEqualRules();
        assertThatThrownBy(() -> admin().removeMember(removed, progress::add)).hasMessageContaining("is no member");
    }

    /**
     * Regression: a node restarted after its removal reported "The group has no leader", although the other nodes had
     * one.
     */
    @Test
    void restartedRemovedNodeWarnsThatItIsNoLongerAMember() throws Exception {
        String removed = removeAFollower();

        RaftGroup again = nodes.start(removed, three);

        eventually(
                Eventually.DEFAULT_TIMEOUT,
                () -> assertThat(again.warnings())
                        .singleElement()
                        .asString()
                        .startsWith("The group ")
                        .endsWith(
                                " does not count this node as a member. If it was removed, stop it, and empty its data"
                                        + " directory before it is added again"));
    }

    @Test
    void removalThatWouldLeaveNoMajorityIsRefused() throws Exception {
        nodes.startAll(three);
        nodes.throttleApp("a");
        nodes.awaitEqualRules();
        String leader = nodes.awaitLeader();
        List<String> others =
                three.stream().filter(node -> !node.equals(leader)).toList();
        nodes.stop(others.get(0));

        assertThatThrownBy(() -> admin().removeMember(others.get(1), progress::add))
                .isInstanceOf(GroupChangeException.class)
                .hasMessageContaining("no majority");
    }

    /** Regression: a leader stepped down when it had to replicate to itself under another name. */
    @Test
    void addingTheLeaderUnderAnotherHostNameIsRefused() throws Exception {
        String other = whole.awaitLeader().replace("127.0.0.1", "localhost");

        assertThatThrownBy(() -> adminOfWhole().addMember(other, progress::add))
                .isInstanceOf(GroupChangeException.class)
                .hasMessageContaining("another name of " + whole.awaitLeader());
    }

    @Test
    void singleNodeGroupCanGrowToThreeNodes() throws Exception {
        String sole = three.getFirst();
        var _ = nodes.start(sole, List.of(sole));
        nodes.throttleApp("a");
        RaftAdmin admin = RaftAdmin.of(nodes.settings(sole, List.of(sole)));
        assertThatThrownBy(() -> admin.removeMember(sole, progress::add)).hasMessageContaining("only member");
        assertThatThrownBy(() -> admin.transferLeadership(null, progress::add)).hasMessageContaining("only member");

        for (String added : three.subList(1, 3)) {
            var _ = nodes.start(added, three);
            admin.addMember(added, progress::add);
        }

        nodes.throttleApp("b");
        nodes.awaitEqualRules();
        nodes.stop(sole);
        nodes.throttleApp("c");
        var _ = nodes.start(sole, List.of(sole));
        nodes.awaitEqualRules();
        assertThat(admin.status().membersDifferFromConfiguration()).isTrue();
    }

    /**
     * The node's log may already list it as a member, but the leader would shut the node down if it started an
     * election.
     */
    @Test
    void nodeRestartedWhileWaitingToJoinCanStillBeAdded() throws Exception {
        nodes.startAll(three);
        nodes.throttleApp("a");
        var _ = nodes.start(fourth, four);
        eventually("it waits", () -> admin().status().findLeader() != null);
        nodes.stop(fourth);
        var _ = nodes.start(fourth, four);

        admin().addMember(fourth, progress::add);

        nodes.awaitEqualRules();
    }

    /** Regression: a script failed when it was run a second time. */
    @Test
    void addingAMemberAndTransferringLeadershipAreIdempotent() throws Exception {
        String leader = whole.awaitLeader();

        adminOfWhole().addMember(WHOLE.get(1), progress::add);
        adminOfWhole().transferLeadership(leader, progress::add);

        assertThat(progress).hasSize(2);
        assertThat(String.join("\n", progress))
                .contains(WHOLE.get(1) + " is a member already", leader + " leads already");
    }

    @Test
    void leadershipTransferToANonMemberIsRefused() throws Exception {
        assertThatThrownBy(() -> adminOfWhole().transferLeadership(fourth, progress::add))
                .hasMessageContaining("is no member");
    }

    @Test
    void leadershipTransferReturnsOnceTheNamedMemberLeads() throws Exception {
        String first = whole.awaitLeader();
        String target =
                WHOLE.stream().filter(node -> !node.equals(first)).findFirst().orElseThrow();

        adminOfWhole().transferLeadership(target, progress::add);

        assertThat(progress).containsExactly(first + " hands over to " + target, target + " leads");
        assertThat(whole.node(first).isLeader()).isFalse();
        assertThat(whole.awaitLeader()).isEqualTo(target);
        whole.throttleApp("b");
        whole.awaitEqualRules();
    }

    @Test
    void leadershipTransferWithoutATargetElectsAnotherMember() throws Exception {
        String first = whole.awaitLeader();

        adminOfWhole().transferLeadership(null, progress::add);

        assertThat(whole.awaitLeader()).isNotEqualTo(first);
        assertThat(progress).first().isEqualTo(first + " hands over");
        whole.throttleApp("b");
        whole.awaitEqualRules();
    }

    @Test
    void removingTheLeaderTransfersLeadershipFirstAndLosesNoRule() throws Exception {
        nodes.startAll(three);
        nodes.throttleApp("a");
        nodes.awaitEqualRules();
        String removed = nodes.awaitLeader();

        admin().removeMember(removed, progress::add);

        assertThat(progress).first().isEqualTo(removed + " hands over");
        assertThat(progress).last().asString().contains(removed + " is no member any more");
        nodes.stop(removed);
        assertThat(nodes.awaitLeader()).isNotEqualTo(removed);
        assertThat(admin().status().members()).hasSize(2).doesNotContain(InstanceKey.parse(removed, 1));
        nodes.throttleApp("b");
        nodes.awaitEqualRules();
    }

    /**
     * A single node needs no confirmation from others, so its lease is long. With a second voter, that lease would
     * allow two leaders.
     */
    @Test
    void growingASingleNodeGroupNeverCreatesTwoLeaders() throws Exception {
        String sole = three.getFirst();
        String second = three.get(1);
        RaftGroup first = nodes.start(sole, List.of(sole));
        nodes.throttleApp("a");
        RaftGroup other = nodes.start(second, three.subList(0, 2));
        AtomicBoolean goesOn = new AtomicBoolean(true);
        AtomicInteger both = new AtomicInteger();
        Thread sampler = Thread.ofPlatform().start(() -> {
            while (goesOn.get()) {
                if (first.isLeader() && other.isLeader() && first.isLeader()) {
                    both.incrementAndGet();
                }
                LockSupport.parkNanos(100_000);
            }
        });
        try {
            RaftAdmin admin = RaftAdmin.of(nodes.settings(sole, List.of(sole)));
            admin.addMember(second, progress::add);
            admin.transferLeadership(second, progress::add);
            eventually("the second leads", other::isLeader);
            admin.transferLeadership(sole, progress::add);
            eventually("the first leads", first::isLeader);
            nodes.stop(second);
            eventually("alone of two it cannot lead", () -> !first.isLeader());
        } finally {
            goesOn.set(false);
            sampler.join();
        }
        assertThat(both).hasValue(0);
    }
}
