package dev.freno.cli;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.DocumentedCommandsIT.Block;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.FreePorts;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows {@code docs/start.md} as a reader would, and waits for each output that the page shows. Only the ports and
 * the path of the shell client differ from the page.
 */
@Tag("slow")
@Tag("all-features")
@NeedsProgram({Program.POSTGRES, Program.PSQL, Program.CURL})
class ServiceTutorialIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Pattern PORT = Pattern.compile("5501|5502|9777");
    private static final int NOBODY = 65534;

    private final Map<String, Integer> ports =
            Map.of("5501", FreePorts.allocate(), "5502", FreePorts.allocate(), "9777", FreePorts.allocate());

    /** The programs that keep running in the reader's other terminals: freno, and then the job. */
    private final List<ChildProcess> terminals = new ArrayList<>();

    @TempDir
    private Path directory;

    private boolean isRoot;
    private int commandCount;

    /** Returns the commands and outputs of the numbered steps, which end where the reader's own database begins. */
    static List<Block> steps() throws IOException {
        return DocumentedCommandsIT.blocks().stream()
                .filter(block -> block.page().equals("start.md"))
                .takeWhile(block -> !block.text().contains("@db1"))
                .toList();
    }

    @BeforeEach
    void prepareDirectory() throws IOException {
        String freno = "#!/bin/sh\nexec '" + String.join("' '", InstalledProgram.commandLine()) + "' \"$@\"\n";
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("freno"), freno), PosixFilePermissions.fromString("rwxr-xr-x"));
        isRoot = Files.getAttribute(directory, "unix:uid").equals(0);
        if (isRoot) {
            Files.setAttribute(directory, "unix:uid", NOBODY);
        }
    }

    @AfterEach
    void stopPrograms() {
        terminals.forEach(ChildProcess::close);
        run("for server in replica primary; do pg_ctl stop -D $server -m immediate || true; done");
    }

    @Test
    void jobOfTheTutorialWaitsForTheReplicaAndForAThrottle() throws IOException {
        Callable<String> lastOutput = () -> "";
        for (Block step : steps()) {
            String text = step.text().strip();
            if (step.language().equals("text")) {
                boolean isFromJob = text.startsWith("freno: ");
                // If the first probes are slow, freno prints its addresses first, and names the replica later.
                for (String part : text.startsWith("Watching") ? text.lines().toList() : List.of(text)) {
                    eventually(
                            part,
                            LIMIT,
                            isFromJob ? terminals.getLast()::logTail : lastOutput,
                            Tutorial.patternOf(part).asPredicate());
                }
            } else if (text.startsWith("freno serve") || text.contains("while freno_turn")) {
                terminals.add(start(text.replace("freno serve", "exec freno serve --http-port 9777")));
                lastOutput = terminals.getLast()::logTail;
            } else if (text.startsWith("curl") || text.startsWith("freno explain")) {
                // A question is repeated until it has the page's answer, since this test types faster than a reader.
                // The exit status of freno explain is not 0 while the app must wait.
                lastOutput = () -> run(text + " || true");
            } else {
                run(text);
            }
        }

        assertThat(terminals).hasSize(2);
        assertThat(directory.resolve("primary")).doesNotExist();
    }

    private String run(String commands) {
        try (ChildProcess shell = start(commands)) {
            assertThat(shell.awaitSuccessfulExit(LIMIT)).as(shell::logTail).isTrue();
            return shell.logTail();
        }
    }

    private ChildProcess start(String commands) {
        String script = PORT.matcher(commands)
                .replaceAll(port -> ports.get(port.group()).toString())
                .replace(
                        "/usr/share/freno",
                        FrenoProcess.PROJECT.toAbsolutePath().toString());
        List<String> line = new ArrayList<>();
        if (isRoot && commands.contains("pg_ctl")) {
            // PostgreSQL refuses to run as root.
            line.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
        }
        Path postgresPrograms = Path.of(Program.POSTGRES.path()).getParent();
        line.addAll(List.of(
                "/usr/bin/env",
                "--ignore-environment",
                "--chdir=" + directory,
                "HOME=" + directory,
                "PATH=" + directory + ":" + System.getenv("PATH") + ":" + postgresPrograms,
                "FRENO_URL=http://127.0.0.1:" + ports.get("9777"),
                "/bin/sh",
                "-ec",
                script));
        return ChildProcess.start(line, directory.resolve("log-" + ++commandCount));
    }
}
