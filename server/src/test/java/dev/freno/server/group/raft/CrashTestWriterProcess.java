package dev.freno.server.group.raft;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleCommand.UnthrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.lab.Eventually;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * A child process for crash tests that submits rule commands concurrently until it is killed. It prints {@code LEADING}
 * once it is the raft leader, and then the number of each acknowledged command.
 */
public final class CrashTestWriterProcess {
    /** Takes a raft snapshot every hundred commands, so that the process is sometimes killed during a snapshot. */
    static final RaftTuning TUNING = new RaftTuning(
            Duration.ofMillis(20),
            SingleNodeRaftFixture.COMMAND_TIMEOUT,
            1000,
            Duration.ofSeconds(2),
            Duration.ofMillis(70),
            100,
            Duration.ofSeconds(20),
            SingleNodeRaftFixture.FAST.electionTimeout());

    private static final int WINDOW = 40;

    private CrashTestWriterProcess() {}

    /**
     * Runs the writer. The arguments are the raft data directory, the raft address and the number of the test round.
     */
    public static void main(String[] arguments) throws Exception {
        NodeGroupSettings.Raft settings =
                new NodeGroupSettings.Raft(arguments[1], List.of(arguments[1]), Path.of(arguments[0]), false);
        RaftGroup group = RaftGroup.open(
                settings, null, TUNING, new RecordingGroupListener(), new MovableMoments(), System.err::println);
        Eventually.eventually("the writer leads", group::isLeader);
        System.out.println("LEADING");
        Semaphore window = new Semaphore(WINDOW);
        int round = Integer.parseInt(arguments[2]);
        for (int i = 0; ; i++) {
            int number = i;
            window.acquire();
            var _ = group.submitCommand(commandForSequenceNumber(round, number)).thenAccept(result -> {
                window.release();
                System.out.println(result instanceof CommandResult.Committed ? "ACK " + number : result);
            });
        }
    }

    /** Returns the command that the writer submits under the given sequence number in a test round. */
    static RuleCommand commandForSequenceNumber(int round, int number) {
        String app = "r" + round + "-" + number;
        return number % 3 == 2
                ? new UnthrottleApp("r" + round + "-" + (number - 2), null, RuleOrigin.ofTimestampOnly(0))
                : new ThrottleApp(
                        app,
                        null,
                        number % 10 / 10.0,
                        new Expiry(1_000_000_000_000_000L + number),
                        Expiry.NEVER,
                        RuleOrigin.ofTimestampOnly(0));
    }

    /** Starts the writer process, with its standard error appended to a file. The caller must kill the process. */
    static Process start(Path directory, String bind, int round, File errors) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Xmx128m",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        CrashTestWriterProcess.class.getName(),
                        directory.toString(),
                        bind,
                        Integer.toString(round))
                .redirectError(ProcessBuilder.Redirect.appendTo(errors))
                .start();
    }
}
