package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode.ExitCodeAndOutput;
import dev.freno.lab.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the subcommands of {@code freno group} against nodes that have a {@code GroupSecret}. */
@Tag("slow")
final class GroupCommandIT {
    private static final int MISUSED = 2;
    private static final Duration SOON = NodeUnderTest.SOON;

    @TempDir
    private Path directory;

    private final List<GroupMember> members = new ArrayList<>();

    @AfterEach
    void stop() {
        members.parallelStream().forEach(GroupMember::close);
    }

    private GroupMember member() {
        GroupMember member = new GroupMember(directory, NodeFixture.NO_STORES);
        members.add(member);
        return member;
    }

    private List<GroupMember> three() {
        return List.of(member(), member(), member());
    }

    private GroupMember leader() {
        return Eventually.eventually(
                        "one leads",
                        SOON,
                        () -> members.stream()
                                .filter(member -> member.respondsOk("/leader-check"))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private static ExitCodeAndOutput runExpectingExitCode(int exitCode, String... arguments) {
        ExitCodeAndOutput outcome = CommandNode.runWithoutServer(arguments);
        assertThat(outcome.exitCode()).as(outcome.toString()).isEqualTo(exitCode);
        return outcome;
    }

    /**
     * Repeats a command until it has the expected exit code and output, because nodes can time out on a busy machine.
     */
    private static ExitCodeAndOutput outcome(int exitCode, String says, String... arguments) {
        return Eventually.eventually(
                String.join(" ", arguments),
                SOON,
                () -> CommandNode.runWithoutServer(arguments),
                outcome -> outcome.exitCode() == exitCode && (outcome.out() + outcome.err()).contains(says));
    }

    @Test
    void groupCommandRejectsWrongArgumentsWithTheUsage() {
        assertThat(runExpectingExitCode(MISUSED, "group", "add").err()).contains("HOST:PORT", "Usage: freno group add");
        assertThat(runExpectingExitCode(MISUSED, "group", "nonsense").err()).contains("'nonsense'");
        assertThat(runExpectingExitCode(0, "group", "remove", "--help").out()).contains("Remove a member");
    }

    @Test
    void groupStatusFailsWhenAllNodesAreUnreachable() throws IOException {
        List<GroupMember> group = three();

        ExitCodeAndOutput status = runExpectingExitCode(
                1,
                "group",
                "status",
                "--config",
                group.getFirst().writeConfig(group).toString());

        assertThat(status.out()).contains(group.get(2).raftAddress(), "unreachable");
        assertThat(status.err()).contains("no node that has the group's data can be reached");
    }

    @Test
    void groupAddFailsWithAMySqlBackendAndNamesTheBackend() throws IOException {
        Path config = Files.writeString(directory.resolve("backend.json"), """
            {"BackendMySQLHost": "backend.example", "BackendMySQLSchema": "freno", "BackendMySQLUser": "u",
             "Stores": {"MySQL": {"Clusters": {}}}}
            """);

        assertThat(runExpectingExitCode(1, "group", "add", "h:1", "--config", config.toString())
                        .err())
                .contains("backend.example");
    }

    @Test
    void groupKeepsItsRulesWhenANodeLosesItsDiskAndAFourthNodeJoins() throws IOException {
        List<GroupMember> group = three();
        for (GroupMember member : group) {
            member.start(group);
        }
        Eventually.eventually("a rule is kept", SOON, () -> leader().respondsOk("/throttle-app/kept"));
        // A voter without any log entry does not count, so no disk may be lost before all nodes have an entry.
        group.forEach(member -> member.runningNode().awaitBodyContaining("/throttled-apps", "kept"));
        GroupMember leader = leader();
        String config = leader.writeConfig(group).toString();
        assertThat(outcome(0, "follower", "group", "status", "--config", config).out())
                .contains("leader", "NODE");

        GroupMember wiped = group.stream()
                .filter(member -> !member.equals(leader))
                .findFirst()
                .orElseThrow();
        wiped.close();
        wiped.deleteRaftData();
        wiped.start(group);
        Eventually.eventually(
                "the wiped node is a member again",
                SOON,
                () -> CommandNode.runWithoutServer("group", "status", "--config", config)
                        .out(),
                out -> out.lines().anyMatch(line -> line.matches(wiped.raftAddress() + " +yes +(follower|leader) .*")));

        GroupMember fourth = member();
        List<GroupMember> four =
                Stream.concat(group.stream(), Stream.of(fourth)).toList();
        fourth.start(four);
        StringBuilder said = new StringBuilder();
        Eventually.eventually("the fourth is added", SOON, () -> {
            ExitCodeAndOutput added =
                    CommandNode.runWithoutServer("group", "add", fourth.raftAddress(), "--config", config);
            said.append(added.out());
            return added.exitCode() == 0;
        });
        assertThat(said).contains(fourth.raftAddress() + " catches up");
        assertThat(outcome(
                                0,
                                fourth.raftAddress() + " is a member already",
                                "group",
                                "add",
                                fourth.raftAddress(),
                                "--config",
                                config)
                        .err())
                .isEmpty();

        leader.close();
        assertThat(leader().respondsOk("/check/kept/mysql/none")).isFalse();
        ExitCodeAndOutput status = outcome(0, "unreachable", "group", "status", "--config", config);
        assertThat(status.out()).contains("not in this configuration");
        assertThat(status.err()).contains("warning: the group has agreed on the members");
        leader().runningNode().awaitBodyContaining("/throttled-apps", "kept");
    }
}
