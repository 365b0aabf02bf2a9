package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.lab.FreePorts;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import java.io.BufferedReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests starting and stopping a raft node. */
@Tag("slow")
final class RaftStartIT {
    @TempDir
    private Path directory;

    private static Set<String> threads() {
        Set<String> names = new HashSet<>();
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            // Ignore the JDK's shared pools, which keep their idle threads for a minute.
            if (!thread.getName().startsWith("ForkJoinPool")) {
                names.add(thread.threadId() + " " + thread.getName());
            }
        }
        return names;
    }

    /** In this case the original freno hung at startup without a message. */
    @Test
    void startFailsWhenAnotherProcessHoldsTheDataDirectory() throws Exception {
        SingleNodeRaftFixture fixture = new SingleNodeRaftFixture(directory.resolve("data"));
        Process other = CrashTestWriterProcess.start(
                fixture.directory, fixture.bind, 0, directory.resolve("errors").toFile());
        try (BufferedReader out = other.inputReader(StandardCharsets.UTF_8)) {
            assertThat(out.readLine()).isEqualTo("LEADING");
            SingleNodeRaftFixture second = new SingleNodeRaftFixture(fixture.directory);

            assertThatThrownBy(second::openAndAwaitLeadership)
                    .isInstanceOf(GroupStartException.class)
                    .hasMessageContaining(fixture.directory.toString())
                    .hasMessageContaining("process " + other.pid());
        } finally {
            other.destroyForcibly().waitFor(60, TimeUnit.SECONDS);
        }
        fixture.openAndAwaitLeadership().close();
    }

    @Test
    void startFailsWhenTheRaftAddressIsInUseAndCanBeRetried() throws Exception {
        SingleNodeRaftFixture fixture = new SingleNodeRaftFixture(directory.resolve("data"));
        int port = Integer.parseInt(fixture.bind.substring(fixture.bind.indexOf(':') + 1));
        try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(fixture::openAndAwaitLeadership)
                    .isInstanceOf(GroupStartException.class)
                    .hasMessageContaining(fixture.bind);
        }
        fixture.openAndAwaitLeadership().close();
    }

    @Test
    void startFailsWhenTheStoredMembershipExcludesThisNode() throws Exception {
        SingleNodeRaftFixture before = new SingleNodeRaftFixture(directory.resolve("data"));
        before.openAndAwaitLeadership().close();
        String other = "127.0.0.1:" + FreePorts.allocate();

        assertThatThrownBy(() -> openAs(other, before))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining(before.bind)
                .hasMessageContaining(other)
                .hasMessageContaining("could never lead");

        before.openAndAwaitLeadership().close();
    }

    /** Opens a node under the given name, with the data directory of another node. */
    private static void openAs(String name, SingleNodeRaftFixture other) throws GroupStartException {
        RaftGroup.open(
                        new NodeGroupSettings.Raft(name, List.of(name, other.bind), other.directory, false),
                        null,
                        SingleNodeRaftFixture.FAST,
                        new RecordingGroupListener(),
                        new MovableMoments(),
                        other.fatalErrors::add)
                .close();
    }

    @Test
    void startKeepsTheDefaultUncaughtExceptionHandler() throws Exception {
        Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();

        new SingleNodeRaftFixture(directory.resolve("data"))
                .openAndAwaitLeadership()
                .close();

        assertThat(Thread.getDefaultUncaughtExceptionHandler()).isSameAs(before);
    }

    @Test
    void closeLeaksNoThreads() throws Exception {
        Set<String> before = threads();

        new SingleNodeRaftFixture(directory.resolve("data"))
                .openAndAwaitLeadership()
                .close();

        eventually("threads are gone", () -> newThreads(before).isEmpty());
    }

    @Test
    void failedStartLeaksNoThreads() throws Exception {
        SingleNodeRaftFixture fixture = new SingleNodeRaftFixture(directory.resolve("data"));
        fixture.openAndAwaitLeadership().close();
        Set<String> before = threads();

        assertThatThrownBy(() -> openAs("127.0.0.1:" + FreePorts.allocate(), fixture))
                .isInstanceOf(GroupStartException.class);

        eventually("threads are gone", () -> newThreads(before).isEmpty());
    }

    private static List<String> newThreads(Set<String> before) {
        return threads().stream().filter(name -> !before.contains(name)).toList();
    }
}
