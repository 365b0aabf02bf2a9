package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Rules;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a node killed at any moment recovers a prefix of the submitted commands that includes every acknowledged
 * one.
 */
@Tag("slow")
final class RaftCrashIT {
    private static final int ROUNDS = Integer.getInteger("raft.crash.rounds", 5);
    private static final int MOST_COMMANDS = 600;

    @TempDir
    private Path directory;

    @Test
    void killingANodeUnderLoadLosesNoAcknowledgedCommand() throws Exception {
        long seed = Long.getLong("raft.crash.seed", new Random().nextLong(1_000_000));
        System.out.println("raft.crash.seed=" + seed);
        Random random = new Random(seed);
        SingleNodeRaftFixture fixture = new SingleNodeRaftFixture(directory.resolve("data"));
        Rules before = Rules.NONE;
        for (int round = 0; round < ROUNDS; round++) {
            int acknowledged = runAndKill(fixture, round, 1 + random.nextInt(MOST_COMMANDS));

            Rules after = rulesOfCopy(fixture, round);

            before = assertIsPrefix(before, after, round, acknowledged);
        }
    }

    /**
     * Kills a writer process after {@code killAfter} acknowledgements, and returns how many commands it acknowledged in
     * all.
     */
    private int runAndKill(SingleNodeRaftFixture fixture, int round, int killAfter) throws Exception {
        Path errors = directory.resolve("errors-" + round);
        Process writer = CrashTestWriterProcess.start(fixture.directory, fixture.bind, round, errors.toFile());
        try (BufferedReader out = writer.inputReader(StandardCharsets.UTF_8)) {
            int acknowledged = 0;
            for (String line; (line = out.readLine()) != null; ) {
                if (line.startsWith("ACK ")) {
                    assertThat(line).isEqualTo("ACK " + acknowledged++);
                } else {
                    assertThat(line).isEqualTo("LEADING");
                }
                if (acknowledged == killAfter) {
                    // Unlike Process.destroyForcibly(), this keeps the output readable.
                    writer.toHandle().destroyForcibly();
                }
            }
            assertThat(acknowledged).as(() -> text(errors)).isGreaterThanOrEqualTo(killAfter);
            return acknowledged;
        } finally {
            writer.destroyForcibly().waitFor(60, TimeUnit.SECONDS);
        }
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return e.toString();
        }
    }

    /**
     * Returns the rules recovered from a copy of the data directory, so that the next round starts from the files that
     * the kill left.
     */
    private Rules rulesOfCopy(SingleNodeRaftFixture fixture, int round) throws Exception {
        Path copy = directory.resolve("copy-" + round);
        copy(fixture.directory, copy);
        SingleNodeRaftFixture looking = new SingleNodeRaftFixture(copy, fixture.bind);
        try (RaftGroup group = looking.openAndAwaitLeadership()) {
            return group.rules();
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }

    private static Rules assertIsPrefix(Rules before, Rules after, int round, int acknowledged) {
        Rules expected = before;
        for (int i = 0; i < acknowledged + 2 * MOST_COMMANDS; i++) {
            if (i >= acknowledged && expected.equals(after)) {
                return after;
            }
            expected = expected.applyCommand(CrashTestWriterProcess.commandForSequenceNumber(round, i))
                    .rules();
        }
        throw new AssertionError("round " + round + ": after " + acknowledged
                + " acknowledged commands the rules are those after no number of commands: " + after);
    }
}
