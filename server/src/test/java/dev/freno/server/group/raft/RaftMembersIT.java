package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.group.MemberStatus;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.ratis.QuorumTracker;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the member list that each node of a raft group of three reports. */
@Tag("slow")
final class RaftMembersIT {
    @TempDir
    private Path directory;

    private RaftNodes nodes;

    @BeforeEach
    void prepare() {
        nodes = new RaftNodes(3, directory, SingleNodeRaftFixture.STEADY);
    }

    @AfterEach
    void close() {
        nodes.close();
    }

    private MemberStatus member(int asked, int told) {
        return nodes.runningNode(asked).members().stream()
                .filter(member -> member.name().equals(nodes.raftAddressOf(told)))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyNodeListsTheHttpAddressOfEveryMember(boolean secret) throws Exception {
        if (secret) {
            for (int node = 0; node < 3; node++) {
                nodes.configureSecurity(node, new GroupSecret(new byte[GroupSecret.LENGTH]));
            }
        }
        nodes.openAll();
        for (int asked : nodes.open()) {
            for (int told : nodes.open()) {
                MemberStatus known = awaitHttp(asked, told, RaftNodes.httpAddressOf(told));
                assertThat(known.self()).isEqualTo(asked == told);
                eventually("who leads, and who answers", () -> {
                    int leader = nodes.awaitLeader();
                    boolean isKnown = asked == leader || told == leader || asked == told;
                    MemberStatus member = member(asked, told);
                    return member.isLeader() == (told == leader)
                            && Objects.equals(member.reachable(), isKnown ? Boolean.TRUE : null);
                });
            }
        }
    }

    private MemberStatus awaitHttp(int asked, int told, InstanceKey http) {
        return eventually(
                "HTTP of " + told + " at " + asked,
                Eventually.DEFAULT_TIMEOUT,
                () -> member(asked, told),
                member -> http.equals(member.http()));
    }

    @Test
    void leaderReportsLogLagAndDowntimeOfAStoppedMember() throws Exception {
        nodes.openAll();
        int leader = nodes.awaitLeader();
        int down = nodes.findFollower();
        nodes.commitThrottles("before", 1);
        eventually(
                "it has all", () -> Long.valueOf(0).equals(member(leader, down).entriesBehind()));
        eventually("its HTTP", () -> member(leader, down).http() != null);

        nodes.close(down);
        nodes.commitThrottles("after", 5);
        MemberStatus silent = eventually(
                "it is silent",
                Eventually.DEFAULT_TIMEOUT,
                () -> member(leader, down),
                member -> Boolean.FALSE.equals(member.reachable()));
        assertThat(silent.entriesBehind()).isGreaterThanOrEqualTo(5);
        assertThat(silent.sinceLastResponse()).isGreaterThan(QuorumTracker.UNREACHABLE_AFTER);
        assertThat(silent.http()).isEqualTo(RaftNodes.httpAddressOf(down));

        InstanceKey moved = new InstanceKey("moved.example", 80);
        try (RaftGroup back = RaftGroup.open(
                nodes.settings(down, false),
                moved,
                SingleNodeRaftFixture.STEADY,
                new RecordingGroupListener(),
                new MovableMoments(),
                why -> {})) {
            MemberStatus follower = eventually(
                    "it has all again",
                    Eventually.DEFAULT_TIMEOUT,
                    () -> member(leader, down),
                    member -> Long.valueOf(0).equals(member.entriesBehind()));
            assertThat(follower.reachable()).isTrue();
            awaitHttp(leader, down, moved);
            assertThat(back.members()).hasSize(3);
        }
    }
}
