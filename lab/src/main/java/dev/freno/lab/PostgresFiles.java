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
final class PostgresFiles extends LabDirectory {
    private static final int NOBODY = 65534;

    private final List<String> asOrdinaryUser;

    PostgresFiles() {
        asOrdinaryUser =
                isOfRoot() ? List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups") : List.of();
        if (isOfRoot()) {
            try {
                Files.setAttribute(path(), "unix:uid", NOBODY);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    Program start(List<String> command, Path log) {
        return Program.start(Program.line(asOrdinaryUser, command), log);
    }

    /** Runs a command as the cluster's OS user, and waits until the command has finished. */
    void run(String... command) {
        Program.run(Program.line(asOrdinaryUser, command), Program.NOTHING, path().resolve("install.log"));
    }
}
