package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.core.rules.Throttle;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.raft.disk.RaftDataReader;
import dev.freno.server.group.raft.disk.TestLogSegments;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the recovery advice that a node with a damaged data directory logs. An earlier advice, to restore a backup,
 * lost acknowledged rules in groups of several nodes.
 */
@Tag("slow")
final class RaftAdviceIT {
    @TempDir
    private Path directory;

    private RaftNodes nodes;

    private void open(int count) throws Exception {
        open(count, SingleNodeRaftFixture.FAST);
    }

    private void open(int count, RaftTuning tuning) throws Exception {
        nodes = new RaftNodes(count, directory, tuning);
        nodes.openAll();
        nodes.commitThrottle("before");
        nodes.awaitEqualRules();
    }

    @AfterEach
    void close() {
        nodes.close();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : (Iterable<Path>) all::iterator) {
                Files.copy(path, to.resolve(from.relativize(path).toString()));
            }
        }
    }

    /** Closes a node, damages its log, and returns the error message of its next start. */
    private String damage(int node) throws Exception {
        nodes.close(node);
        Path log = SingleNodeRaftFixture.listFiles(nodes.fixtureOf(node).logDirectory(), "log_")
                .getFirst();
        byte[] bytes = Files.readAllBytes(log);
        bytes[TestLogSegments.HEADER_LENGTH + 8] ^= 1;
        Files.write(log, bytes);
        return String.valueOf(catchThrowableOfType(GroupStartException.class, () -> nodes.open(node))
                .getMessage());
    }

    /** Moves away the directory that the advice names. */
    private Path moveAway(String advice) throws IOException {
        Matcher move = Pattern.compile("move (\\S+) away").matcher(advice);
        assertThat(move.find()).as(advice).isTrue();
        Path named = Path.of(move.group(1));
        Files.move(named, directory.resolve("away"));
        return named;
    }

    private void awaitRules(String... apps) {
        eventually("its rules are " + List.of(apps), () -> {
            int leader = nodes.awaitLeader();
            return nodes.runningNode(leader).rules().throttles().stream()
                    .map(Throttle::app)
                    .toList()
                    .equals(List.of(apps));
        });
    }

    @Test
    void recoveryAdviceForAGroupOfThreeLosesNoRule() throws Exception {
        // An election during its removal can make the returning node stop, and need a restart.
        open(3, SingleNodeRaftFixture.STEADY);
        nodes.close(2);
        nodes.commitThrottle("later");
        nodes.awaitEqualRules();

        String advice = damage(0);
        assertThat(advice).contains("group of 3", "Do not restore it from a copy");
        moveAway(advice);
        nodes.open(0);
        nodes.open(2);
        eventually(
                "it has all rules",
                () -> nodes.runningNode(0).rules().throttles().size() == 2);
        nodes.awaitEqualRules();
        eventually("it has a vote", () -> !Files.exists(nodes.dataDirectory(0).resolve("joining")));

        nodes.close(1);
        awaitRules("before", "later");
    }

    /**
     * Regression: a node joined with an old copy of its data, and could have voted for a node that lacked acknowledged
     * rules.
     */
    @Test
    void nodeWithAnOutdatedDataCopyRefusesToStartAndItsAdviceLosesNoRule() throws Exception {
        open(3);
        nodes.close(0);
        Path copy = directory.resolve("copy");
        copy(nodes.dataDirectory(0), copy);
        nodes.open(0);
        nodes.commitThrottle("later");
        nodes.awaitEqualRules();
        awaitRememberedBeyond(RaftDataReader.readLastIndex(copy.resolve("raft").resolve(groupName())));
        nodes.close(0);
        Path group = nodes.fixtureOf(0).logDirectory().getParent();
        Files.move(group, directory.resolve("newest"));
        copy(copy.resolve("raft").resolve(groupName()), group);

        String advice = String.valueOf(catchThrowableOfType(GroupStartException.class, () -> nodes.open(0))
                .getMessage());

        assertThat(advice).contains("is an old copy", "group of 3");
        moveAway(advice);
        nodes.open(0);
        eventually(
                "it has all rules",
                () -> nodes.runningNode(0).rules().throttles().size() == 2);
    }

    private static String groupName() {
        return ConfiguredMembers.GROUP.getUuid().toString();
    }

    /** Waits until the other nodes have recorded that the first node's log extends beyond this index. */
    private void awaitRememberedBeyond(long index) throws Exception {
        ConfiguredMembers members = ConfiguredMembers.of(nodes.settings(0, false));
        RaftPeerClient port = new RaftPeerClient(members, new Parameters());
        eventually("they know", () -> port.highestCommitIndexSeenByPeers(members.otherNodes()) > index);
    }

    @Test
    void recoveryAdviceForAGroupOfTwoLosesNoRule() throws Exception {
        open(2);
        String advice = damage(0);
        assertThat(advice).contains("group of two", "from the other node while that is stopped");
        nodes.close(1);
        Path group = nodes.fixtureOf(0).logDirectory().getParent();
        Files.move(group, directory.resolve("away"));
        copy(nodes.fixtureOf(1).logDirectory().getParent(), group);

        nodes.openAll();

        awaitRules("before");
        nodes.commitThrottle("more");
        nodes.awaitEqualRules();
        awaitRules("before", "more");
    }

    @Test
    void recoveryAdviceForASingleNodeIsToRestoreABackupOrStartEmpty() throws Exception {
        open(1);
        nodes.close(0);
        Path copy = directory.resolve("copy");
        copy(nodes.dataDirectory(0), copy);
        nodes.open(0);
        nodes.commitThrottle("later");

        String advice = damage(0);
        assertThat(advice).contains("alone in its group: restore the data directory from a copy, or move");
        Path group = moveAway(advice);
        nodes.open(0);
        awaitRules();

        nodes.close(0);
        Files.move(group, directory.resolve("new"));
        Path stored = copy.resolve(nodes.dataDirectory(0).relativize(group));
        copy(stored, group);
        nodes.open(0);
        awaitRules("before");
    }
}
