package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.Freno;
import dev.freno.server.config.ConfigProblem;
import dev.freno.server.config.ConfigProblem.ConfigLocation;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the node's user can use the files that root creates. If the tests do not run as root, their user stands in
 * for the node's user.
 */
class ServiceUserTest {
    private static final String NOBODY = "nobody";

    private Path directory;
    private Path data;
    private Path config;
    private Path access;

    /** Avoids the tests' usual temporary directory, which other users cannot enter. */
    @BeforeEach
    void create() throws IOException {
        directory = Files.createTempDirectory(Path.of("/tmp"), "freno-test-");
        allow(directory, "rwxr-xr-x");
        data = Files.createDirectory(directory.resolve("data"));
        access = directory.resolve("access.json");
        config = Files.writeString(
                directory.resolve("freno.json"),
                "{\"Anonymous\": \"ask\", \"RaftDataDir\": \"%s\", \"AccessFile\": \"%s\"}".formatted(data, access));
        allow(config, "rw-r--r--");
        if (ServiceUser.isRoot()) {
            UserPrincipal nobody =
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(NOBODY);
            Files.setOwner(data, nobody);
        }
    }

    @AfterEach
    void delete() throws IOException {
        for (Path file : List.of(access, config, data, directory)) {
            Files.deleteIfExists(file);
        }
    }

    private static void allow(Path path, String permissions) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
    }

    private static String run(int exitCode, String... words) {
        StringWriter said = new StringWriter();
        PrintWriter out = new PrintWriter(said, true);
        assertThat(Freno.commandLine(words).setOut(out).setErr(out).execute(words))
                .as(said.toString())
                .isEqualTo(exitCode);
        return said.toString();
    }

    /** Regression: only root could read the new file, so logins were refused, and the node could not restart. */
    @Test
    void newAccessFileIsReadableByTheServiceUser() throws IOException {
        String said = run(0, "access", "add-token", "job", "--config", config.toString());
        ServiceUser node = Objects.requireNonNull(ServiceUser.of(data));
        assertThat(node.findPermissionProblems(List.of(access, config), List.of(data)))
                .isEmpty();
        assertThat(run(0, "config", "check", config.toString())).contains("fine");
        if (ServiceUser.isRoot()) {
            assertThat(said).contains("so that the node can read it");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(access)))
                    .isEqualTo("rw-r-----");
        } else {
            assertThat(said).contains("Only " + System.getProperty("user.name"), "&& chmod 640 " + access);
        }
    }

    /** Regression: the check passed, because root can read the file. */
    @Test
    void configCheckReportsAnUnreadableFileWithTheCommandThatFixesIt() throws IOException {
        run(0, "access", "add-token", "job", "--config", config.toString());
        allow(access, "---------");
        assertThat(run(1, "config", "check", config.toString()))
                .contains(access.toString(), ServiceUser.isRoot() ? "user nobody may not read" : "not allowed to user");
        ServiceUser node = Objects.requireNonNull(ServiceUser.of(data));
        assertThat(node.findPermissionProblems(List.of(access), List.of()))
                .singleElement()
                .asString()
                .endsWith("may not read " + access + ": chgrp " + node.group().getName() + " " + access
                        + " && chmod 640 " + access);
        allow(data, "r-x------");
        assertThat(node.findPermissionProblems(List.of(config), List.of(data)))
                .singleElement()
                .asString()
                .contains("may not write " + data + ": chown -R " + node.user().getName());
    }

    /** Regression: a draft in /root was not checked, and the advice was to open that directory to all users. */
    @Test
    void configCheckAcceptsADraftThatOnlyItsOwnerCanRead() throws IOException {
        run(0, "access", "add-token", "job", "--config", config.toString());
        allow(config, "rw-------");
        assertThat(run(0, "config", "check", config.toString()))
                .contains("fine")
                .doesNotContain("chmod");
    }

    /**
     * Regression: the check passed for a data directory that root had created, although the service could not write to
     * it.
     */
    @Test
    void serviceUserComesFromTheSystemdUnitIfRootOwnsTheDataDirectory() throws IOException {
        Path unit = Files.writeString(directory.resolve("freno.service"), "[Service]\nUser=daemon\n");
        try {
            Path ofRoot = Path.of("/usr");
            assertThat(ServiceUser.of(ofRoot, true, List.of(unit)))
                    .extracting(node -> node.user().getName())
                    .isEqualTo("daemon");
            assertThat(ServiceUser.of(ofRoot, false, List.of(unit)))
                    .extracting(node -> node.user().getName())
                    .isEqualTo("root");
        } finally {
            Files.delete(unit);
        }
    }

    @Test
    void filesLeftByRootInTheDataDirectoryAreDetected() throws IOException {
        ServiceUser node = Objects.requireNonNull(ServiceUser.of(data));
        assertThat(node.ownsDirectoryTree(data)).isTrue();
        Path left = Files.createFile(data.resolve("left"));
        try {
            assertThat(node.ownsDirectoryTree(data)).isEqualTo(!ServiceUser.isRoot());
        } finally {
            Files.delete(left);
        }
    }

    @Test
    void serveSuggestsChgrpAndChmodForAnUnreadableFile() {
        ConfigProblem forbidden =
                new ConfigProblem(new ConfigLocation("/etc/a.json", 0, ""), "cannot be read: not allowed to user x");
        assertThat(forbidden.isPermissionDenied()).isTrue();
        assertThat(ServeCommand.Flags.adviseOnUnreadableFile(forbidden))
                .startsWith("note: as root: chgrp ")
                .contains("chmod 640 /etc/a.json");
        ConfigLocation inFile = new ConfigLocation("/etc/f.json", 3, "tls_server_config.cert_file");
        assertThat(ServeCommand.Flags.adviseOnUnreadableFile(
                        new ConfigProblem(inFile, "cannot read /k: not allowed to user x")))
                .contains("sudo", "config check");
    }
}
