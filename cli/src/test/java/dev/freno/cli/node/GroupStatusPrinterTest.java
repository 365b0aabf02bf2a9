package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.PeerInfo;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.RaftPeerState;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class GroupStatusPrinterTest {
    private static final InstanceKey A = new InstanceKey("a", 10008);
    private static final InstanceKey B = new InstanceKey("b", 10008);
    private static final InstanceKey C = new InstanceKey("c", 10008);
    private static final List<InstanceKey> ALL = List.of(A, B, C);
    private static final RaftPeerState SILENT = new RaftPeerState.Unreachable("Connection refused");

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private static RaftPeerState member(String role, long term, long applied, InstanceKey... members) {
        return new RaftPeerState.Member(role, term, 120, applied, Set.of(members), true, A);
    }

    private boolean print(RaftGroupReport report) {
        return GroupStatusPrinter.print(report, new PrintWriter(out, true), new PrintWriter(err, true));
    }

    @Test
    void statusIsHealthyWithAMajorityAndListsEachNode() {
        RaftPeerState leader = member("leader", 3, 120, A, B, C);
        RaftPeerState follower = member("follower", 3, 119, A, B, C);

        assertThat(print(new RaftGroupReport(
                        ALL,
                        Map.of(A, leader, B, follower, C, SILENT),
                        new InstanceKey("web", 8087),
                        Map.of(
                                A,
                                new PeerInfo("1.1.0", Duration.ZERO, false),
                                B,
                                new PeerInfo("1.0.0", Duration.ofMillis(120_900), false)))))
                .isTrue();

        assertThat(out).hasToString("""
            NODE     VOTES  STATE        TERM  COMMITTED  APPLIED  VERSION  CLOCK
            a:10008  yes    leader       3     120        120      1.1.0    agrees
            b:10008  yes    follower     3     120        119      1.0.0    120 s ahead
            c:10008  yes    unreachable  -     -          -                              Connection refused
            the leader serves HTTP at web:8087
            """);
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void statusWarnsIfTheConfiguredNodesDifferFromTheMembers() {
        RaftPeerState leader = member("leader", 3, 120, A, B);
        RaftPeerState follower = member("follower", 3, 119, A, B);
        RaftPeerState empty = new RaftPeerState.WithoutRaftData(true);

        assertThat(print(new RaftGroupReport(List.of(A, C), Map.of(A, leader, B, follower, C, empty), null)))
                .isTrue();

        assertThat(out.toString()).contains("not in this configuration", "c:10008  no     empty", "holds no data yet");
        assertThat(err.toString())
                .contains("[a:10008, b:10008]", "[a:10008, c:10008]", "freno group add")
                .contains("the configuration lacks [b:10008]", "the group lacks [c:10008]");
        assertThat(out.toString()).doesNotContain("HTTP");
    }

    @Test
    void statusIsUnhealthyWithoutALeaderOrMajority() {
        RaftPeerState alone = member("candidate", 4, 119, A, B, C);

        assertThat(print(new RaftGroupReport(ALL, Map.of(A, SILENT, B, alone, C, SILENT), null)))
                .isFalse();

        assertThat(err.toString()).contains("no leader", "no majority");
    }

    @Test
    void statusIsUnhealthyIfNoNodeIsReachable() {
        assertThat(print(new RaftGroupReport(List.of(C), Map.of(C, SILENT), null)))
                .isFalse();

        assertThat(err.toString()).contains("no node that has the group's data can be reached");
    }
}
