package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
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

/** A directory with copies of the client libraries from {@code clients}, in which tests run jobs. Not thread-safe. */
final class ClientScriptRunner {
    /** The time limit of {@code go build}, whose first run also compiles Go's standard library. */
    private static final Duration FIRST_BUILD = Duration.ofMinutes(5);

    private static final Path CLIENTS = FrenoProcess.PROJECT.resolve("clients");

    private final Path directory;
    /** The paths of the compiled Go programs, by their source code. */
    private final Map<String, String> built = new HashMap<>();

    ClientScriptRunner(Path directory) throws IOException {
        this.directory = directory;
        for (String file : List.of("python/freno.py", "ruby/freno.rb", "node/freno.mjs", "shell/freno-wait")) {
            Path client = CLIENTS.resolve(file);
            Files.copy(client, directory.resolve(client.getFileName()));
        }
        Files.writeString(directory.resolve(".percona-toolkit.conf"), "no-version-check\nno-check-charset\n");
        writeExecutable("freno", "#!/bin/sh\nexec " + String.join(" ", InstalledProgram.commandLine()) + " \"$@\"\n");
    }

    /** Whether the tools for a language are installed. The language is named as in the manual's code blocks. */
    static boolean canRunLanguage(String language) {
        return switch (language) {
            case "python" -> ChildProcess.isInstalled("python3");
            case "js" -> ChildProcess.isInstalled("node", "nodejs");
            case "go" -> ChildProcess.isInstalled("go", "golang-go");
            case "sh" -> ChildProcess.isInstalled("curl") && ChildProcess.isInstalled("pt-archiver", "percona-toolkit");
            default -> ChildProcess.isInstalled(language);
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
            Path client = Files.createDirectory(module.resolve("freno")).resolve("freno.go");
            Files.copy(CLIENTS.resolve("go/freno.go"), client);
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
