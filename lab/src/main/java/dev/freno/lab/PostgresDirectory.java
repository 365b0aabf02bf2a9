package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The directory of a PostgreSQL cluster, and the OS user that runs its programs. PostgreSQL refuses to run as root, so
 * the programs run as {@code nobody} if this JVM runs as root.
 */
final class PostgresDirectory extends TemporaryDirectory {
    private static final int NOBODY = 65534;

    private final List<String> asOrdinaryUser;

    PostgresDirectory() {
        asOrdinaryUser = isOwnedByRoot()
                ? List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups")
                : List.of();
        if (isOwnedByRoot()) {
            try {
                Files.setAttribute(path(), "unix:uid", NOBODY);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    ChildProcess startProgram(List<String> command, Path log) {
        return ChildProcess.start(ChildProcess.appendArguments(asOrdinaryUser, command), log);
    }

    /** Runs a command as the cluster's OS user, and waits until the command has finished. */
    void runProgram(String... command) {
        runProgramWithInput(ChildProcess.DEV_NULL, command);
    }

    /** Runs a command with a file as its standard input. The cluster's OS user needs no right to read that file. */
    void runProgramWithInput(Path input, String... command) {
        ChildProcess.run(ChildProcess.appendArguments(asOrdinaryUser, command), input, path().resolve("install.log"));
    }
}
