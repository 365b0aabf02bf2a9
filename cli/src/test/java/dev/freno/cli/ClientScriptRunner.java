package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A directory with copies of the client libraries from {@code clients}, in which tests run jobs. Not thread-safe. */
final class ClientScriptRunner {
    /** The time limit of {@code go build}, whose first run also compiles Go's standard library. */
    private static final Duration FIRST_BUILD = Duration.ofMinutes(5);

    private static final Path CLIENTS = FrenoProcess.PROJECT.resolve("clients");

    /** The text in each client library that limits the wait for a response to two seconds, by the library's path. */
    private static final Map<String, String> RESPONSE_TIMEOUTS = Map.of(
            "python/freno.py", "_SECONDS_TO_ANSWER = 2",
            "ruby/freno.rb", "SECONDS_TO_ANSWER = 2",
            "node/freno.mjs", "MILLIS_TO_ANSWER = 2",
            "go/freno.go", "timeToAnswer    = 2",
            "shell/freno-wait", "freno_seconds + ");

    /** The text before each library's time limit for ending a turn, which is 0.5 s or 500 ms. */
    private static final String END_TURN_TIMEOUT = "(_TO_END_TURN = |timeToEndTurn = |&done\" )";

    private final Path directory;
    private final boolean hasLongTimeouts;
    private final boolean reportsNoTurnAtOnce;
    /** The paths of the compiled Go programs, by their source code. */
    private final Map<String, String> built = new HashMap<>();

    ClientScriptRunner(Path directory) throws IOException {
        this(directory, false, false);
    }

    private ClientScriptRunner(Path directory, boolean hasLongTimeouts, boolean reportsNoTurnAtOnce)
            throws IOException {
        this.reportsNoTurnAtOnce = reportsNoTurnAtOnce;
        this.directory = directory;
        this.hasLongTimeouts = hasLongTimeouts;
        for (String file : List.of("python/freno.py", "ruby/freno.rb", "node/freno.mjs", "shell/freno-wait")) {
            copyClient(file, directory);
        }
        Files.writeString(directory.resolve(".percona-toolkit.conf"), "no-version-check\nno-check-charset\n");
        writeExecutable("freno", "#!/bin/sh\nexec " + String.join(" ", InstalledProgram.commandLine()) + " \"$@\"\n");
    }

    /**
     * Returns a runner whose client libraries wait at least 20 seconds for a response instead of two. It is for tests
     * that count requests or compare a job's output: after a timeout, a client logs a line and repeats the request.
     */
    static ClientScriptRunner withLongTimeouts(Path directory) throws IOException {
        return new ClientScriptRunner(directory, true, false);
    }

    /** Like {@link #withLongTimeouts}, with client libraries that do not wait 30 seconds to report a lack of turns. */
    static ClientScriptRunner reportingNoTurnAtOnce(Path directory) throws IOException {
        return new ClientScriptRunner(directory, true, true);
    }

    private void copyClient(String file, Path targetDirectory) throws IOException {
        Path client = CLIENTS.resolve(file);
        Path copy = Files.copy(client, targetDirectory.resolve(client.getFileName()));
        if (hasLongTimeouts) {
            String source = Files.readString(client);
            if (reportsNoTurnAtOnce) {
                source = source.replaceFirst("(?i)(report_?no_?turn *= *)30(_000)?", "$10");
            }
            String timeout = Objects.requireNonNull(RESPONSE_TIMEOUTS.get(file));
            assertThat(source).as("the response timeout of " + file).contains(timeout);
            Files.writeString(
                    copy,
                    source.replace(timeout, timeout + (file.startsWith("shell/") ? "18 + " : "0"))
                            .replaceFirst(END_TURN_TIMEOUT, "$120"));
        }
    }

    /** Returns the programs that run the jobs of a language. The language is named as in the manual's code blocks. */
    static List<Program> programsFor(String language) {
        return switch (language) {
            case "python" -> List.of(Program.PYTHON);
            case "ruby" -> List.of(Program.RUBY);
            case "js" -> List.of(Program.NODE);
            case "go" -> List.of(Program.GO);
            case "sh" -> List.of(Program.CURL, Program.PT_ARCHIVER);
            default -> throw new IllegalArgumentException("no program runs " + language);
        };
    }

    /**
     * Starts a job. Its standard output goes to a file, and its standard error is the log of the returned process.
     *
     * @param name the base name of the job's source and output files
     * @param environment variable assignments such as {@code FRENO_URL=…}
     */
    ChildProcess start(String name, String language, String text, List<String> environment) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("/usr/bin/env", "--chdir=" + directory, "HOME=" + directory, "PATH=" + pathVariable()));
        command.addAll(environment);
        command.addAll(
                List.of("/bin/sh", "-c", "exec \"$@\" >\"$0\"", outputFile(name).toString()));
        command.addAll(
                switch (language) {
                    case "python" -> List.of("python3", writeExecutable(name + ".py", text));
                    case "ruby" -> List.of("ruby", writeExecutable(name + ".rb", text));
                    case "js" -> List.of("node", writeExecutable(name + ".mjs", text));
                    case "go" -> List.of(built.computeIfAbsent(text, this::compileGoSnippet));
                    default -> List.of("sh", writeExecutable(name + ".sh", text));
                });
        return ChildProcess.start(command, directory.resolve(name + ".err"));
    }

    private String pathVariable() {
        return directory + ":" + System.getenv("PATH");
    }

    private Path outputFile(String name) {
        return directory.resolve(name + ".out");
    }

    /** The lines that a job has printed. */
    List<String> readOutputLines(String name) throws IOException {
        return Files.readAllLines(outputFile(name));
    }

    private String writeExecutable(String name, String text) throws IOException {
        Path file = Files.writeString(directory.resolve(name), text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        return file.toString();
    }

    /** Wraps a Go snippet from the manual in a {@code main} function, compiles it, and returns the program's path. */
    private String compileGoSnippet(String lines) {
        try {
            Path module = Files.createTempDirectory(directory, "go");
            copyClient("go/freno.go", Files.createDirectory(module.resolve("freno")));
            Files.writeString(module.resolve("go.mod"), "module job\n\ngo 1.19\n");
            Files.writeString(module.resolve("main.go"), """
                    package main

                    import (
                    	"context"
                    	"fmt"
                    	"job/freno"
                    	"log"
                    )

                    func main() {
                    	ctx := context.Background()
                    %s}
                    """.formatted(lines));
            List<String> command = List.of("/usr/bin/env", "--chdir=" + module, "CGO_ENABLED=0", "go", "build");
            try (ChildProcess go = ChildProcess.start(command, module.resolve("log"))) {
                assertThat(go.awaitSuccessfulExit(FIRST_BUILD)).as(go::logTail).isTrue();
            }
            return module.resolve("job").toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
