package dev.freno.server.group.mysql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.server.group.MemberStatus;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the member list of nodes that share a MySQL backend. */
@Tag("slow")
final class BackendMembersIT {
    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();

    @AfterEach
    void remove() {
        fixture.close();
    }

    private MySqlBackendFixture.Node open(String serviceId) throws Exception {
        return fixture.openNode(
                MySqlBackendFixture.nodeIdentity(serviceId), new RecordingGroupListener(), new MovableMoments());
    }

    private static MemberStatus awaitOther(MySqlGroup asked, Predicate<MemberStatus> wanted) {
        List<MemberStatus> members = eventually(
                "the other",
                Eventually.DEFAULT_TIMEOUT,
                asked::members,
                all -> all.size() == 2 && wanted.test(all.getLast()));
        assertThat(members.getFirst().self()).isTrue();
        return members.getLast();
    }

    private static boolean answers(MemberStatus member) {
        return Boolean.TRUE.equals(member.reachable());
    }

    @Test
    void crashedMemberIsListedAsUnreachable() throws Exception {
        MySqlGroup one = open("127.0.0.1:1").group();
        MySqlBackendFixture.Node two = open("127.0.0.1:2");
        MemberStatus living = awaitOther(one, BackendMembersIT::answers);
        assertThat(living.http()).hasToString("127.0.0.1:2");
        assertThat(living.entriesBehind()).isNull();
        eventually("one leads", () -> two.group().members().stream().anyMatch(MemberStatus::isLeader));

        two.simulateCrash();
        MemberStatus dead = awaitOther(one, member -> Boolean.FALSE.equals(member.reachable()));
        assertThat(dead.sinceLastResponse()).isGreaterThanOrEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void cleanlyStoppedMemberIsRemovedFromTheList() throws Exception {
        MySqlGroup one = open("127.0.0.1:1").group();
        MySqlBackendFixture.Node two = open("127.0.0.1:2");
        awaitOther(one, BackendMembersIT::answers);
        two.group().close();
        eventually("it is gone", () -> one.members().size() == 1);
    }

    @Test
    void withoutTheServiceHealthTableANodeListsOnlyItselfAndTheLeader() throws Exception {
        fixture.execute("drop table %s.service_health");
        MySqlGroup one = open("127.0.0.1:1").group();
        eventually("it leads", one::isLeader);
        MySqlGroup two = open("127.0.0.1:2").group();
        eventually("it knows the leader", () -> two.members().size() == 2);
        assertThat(two.members().getFirst().isLeader()).isTrue();
        assertThat(one.members()).hasSize(1);
    }
}
