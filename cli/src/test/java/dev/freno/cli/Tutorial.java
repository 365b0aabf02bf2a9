package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.DocumentedCommandsIT.Block;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.Program;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Follows the steps of {@code docs/change.md} as a reader would: runs their commands as written, stops the slow job, and
 * compares the output with the page. In the page's output, any number stands for any other, and "…" for any text.
 */
final class Tutorial {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String NUMBER = "\\d+(?:[.,]\\d+)*(?: (?:ms|s|min)\\b)?";
    private static final Pattern EXPORT = Pattern.compile("(?m)^export (.*)$");

    private final Path directory;
    private final boolean isPostgres;
    private final List<String> environment = new ArrayList<>();
    private int commandCount;

    private Tutorial(Path directory, boolean isPostgres) {
        this.directory = directory;
        this.isPostgres = isPostgres;
    }

    static void followOnPostgres(Path directory, DatabaseServer server, DatabaseAccount root) throws IOException {
        ProgramCondition.assumeInstalled(List.of(Program.PSQL));
        Tutorial tutorial = new Tutorial(directory, true);
        tutorial.environment.addAll(List.of(
                "PGHOST=" + server.host(),
                "PGPORT=" + server.port(),
                "PGUSER=" + root.name(),
                "PGPASSWORD=" + root.password()));
        tutorial.follow();
    }

    static void followOnMariaDb(Path directory, DatabaseServer server, DatabaseAccount root) throws IOException {
        ProgramCondition.assumeInstalled(List.of(Program.MYSQL_CLIENT));
        Files.writeString(
                directory.resolve(".my.cnf"),
                "[client]%nhost=%s%nport=%d%nuser=%s%npassword=%s%n"
                        .formatted(server.host(), server.port(), root.name(), root.password()));
        new Tutorial(directory, false).follow();
    }

    private void follow() throws IOException {
        String freno = InstalledProgram.commandLine().stream().collect(Collectors.joining("' '", "'", "'"));
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("freno"), "#!/bin/sh\nexec " + freno + " \"$@\"\n"),
                PosixFilePermissions.fromString("rwxr-xr-x"));
        environment.addAll(List.of("HOME=" + directory, "PATH=" + directory + ":" + System.getenv("PATH")));
        Pattern otherServer = Pattern.compile(isPostgres ? "(?m)^mysql " : "(?m)^psql ");
        String page = Files.readString(FrenoProcess.PROJECT.resolve("docs/change.md"));
        String steps = page.substring(0, page.indexOf("## On a real database"));
        String output = "";
        for (Block block : DocumentedCommandsIT.blocks()) {
            if (!block.page().equals("change.md")
                    || !steps.contains(block.text())
                    || otherServer.matcher(block.text()).find()) {
                continue;
            }
            if (block.language().equals("text")) {
                assertThat(output).containsPattern(patternOf(block.text()));
            } else {
                output = run(block.text());
                EXPORT.matcher(block.text()).results().forEach(variable -> environment.add(variable.group(1)));
            }
        }
        assertThat(output).as("the count of the last step").containsPattern("\\b40000\\b");
    }

    private String run(String commands) {
        boolean isStoppedByReader = commands.contains("--max-rate");
        List<String> line = new ArrayList<>(List.of("/usr/bin/env"));
        line.addAll(environment);
        line.addAll(List.of("/bin/sh", "-ec", (isStoppedByReader ? "exec " : "") + commands));
        try (ChildProcess shell = ChildProcess.start(line, directory.resolve("log-" + ++commandCount))) {
            if (isStoppedByReader) {
                Eventually.eventually(
                        "the job has counted and deleted rows",
                        LIMIT,
                        shell::logTail,
                        log -> log.contains(" match") && hasDeletedRows());
                // SIGTERM stops a job as Ctrl-C does, and a build that runs in the background ignores SIGINT.
                shell.sendSignal("TERM");
            }
            assertThat(shell.awaitSuccessfulExit(LIMIT))
                    .as(shell::logTail)
                    .isEqualTo(!isStoppedByReader && !commands.contains("--at-most"));
            return shell.logTail();
        }
    }

    private boolean hasDeletedRows() {
        return !run(isPostgres
                        ? "psql freno_tutorial -c 'SELECT count(*) FROM orders'"
                        : "mysql freno_tutorial -e 'SELECT count(*) FROM orders'")
                .contains("100000");
    }

    static Pattern patternOf(String sample) {
        return Pattern.compile(
                Stream.of(sample.strip().split("\\s*…\\s*"))
                        .map(text -> Stream.of(text.split(NUMBER, -1))
                                .map(Pattern::quote)
                                .collect(Collectors.joining(NUMBER)))
                        .collect(Collectors.joining(".*")),
                Pattern.DOTALL);
    }
}
