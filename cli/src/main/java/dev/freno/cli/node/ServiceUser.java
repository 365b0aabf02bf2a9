package dev.freno.cli.node;

import dev.freno.cli.command.FrenoCommand;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.config.StoreConfig;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The Unix user and group that a node runs as. Commands run by root use them to set and verify file permissions. */
record ServiceUser(UserPrincipal user, GroupPrincipal group) {
    private static final String ROOT = "root";
    private static final Path ETC = Path.of("/etc");
    private static final Pattern USER = Pattern.compile("^User=(\\S+)$", Pattern.MULTILINE);
    private static final List<Path> UNITS =
            List.of(Path.of("/etc/systemd/system/freno.service"), Path.of("/usr/lib/systemd/system/freno.service"));

    /**
     * A shell script that tests file permissions, and prints each argument whose test fails. For example, the argument
     * {@code r:/etc/x} runs {@code test -r /etc/x}.
     */
    private static final String TESTS = "for it; do test \"-${it%%:*}\" \"${it#*:}\" || echo \"$it\"; done";

    /** Returns the owner of the data directory, or else the user in freno's systemd unit; null if neither exists. */
    static @Nullable ServiceUser of(@Nullable Path dataDirectory) {
        return of(dataDirectory, false, UNITS);
    }

    /** Returns the Unix user of the node with this configuration; null if the user cannot be determined. */
    static @Nullable ServiceUser of(ConfigSources sources, @Nullable Path dataDirectory) {
        return of(dataDirectory, !installedConfigFiles(sources).isEmpty(), UNITS);
    }

    /**
     * Returns the owner of the data directory, or else the user in the first systemd unit that names one, or else null.
     *
     * @param isInstalled whether the node is an installed service; then root as the directory's owner is ignored
     */
    static @Nullable ServiceUser of(@Nullable Path dataDirectory, boolean isInstalled, List<Path> units) {
        try {
            if (dataDirectory != null && Files.exists(dataDirectory)) {
                PosixFileAttributes data = Files.readAttributes(dataDirectory, PosixFileAttributes.class);
                if (!isInstalled || !data.owner().getName().equals(ROOT)) {
                    return new ServiceUser(data.owner(), data.group());
                }
            }
            for (Path unit : units) {
                Matcher named = USER.matcher(Files.exists(unit) ? Files.readString(unit) : "");
                if (named.find()) {
                    UserPrincipalLookupService users = unit.getFileSystem().getUserPrincipalLookupService();
                    return new ServiceUser(
                            users.lookupPrincipalByName(named.group(1)),
                            users.lookupPrincipalByGroupName(named.group(1)));
                }
            }
            return null;
        } catch (IOException | UnsupportedOperationException unknown) {
            return null;
        }
    }

    /**
     * Returns the configuration files below /etc, which the service must be able to read. Files elsewhere may be root's
     * drafts.
     */
    private static List<Path> installedConfigFiles(ConfigSources sources) {
        return existingFiles(sources.files()).stream()
                .filter(file -> file.startsWith(ETC))
                .toList();
    }

    static boolean isRoot() {
        return System.getProperty("user.name", "").equals(ROOT);
    }

    /** Whether the node's Unix user differs from the user who runs this command. */
    boolean differsFromCurrentUser() {
        return !user.getName().equals(System.getProperty("user.name"));
    }

    /** Assigns a file to the node's Unix group with mode 640, and returns whether that succeeded. */
    boolean makeReadable(Path file) {
        try {
            PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
            view.setGroup(group);
            view.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the chgrp and chmod commands that make a file readable for a Unix group. */
    static String makeReadable(String group, Path file) {
        return "chgrp " + group + " " + file + " && chmod 640 " + file;
    }

    /**
     * Returns an error message if root is about to run a node on another user's raft data directory; otherwise null.
     */
    static @Nullable String checkDataDirectoryOwner(NodeGroupSettings group, String user) {
        if (!user.equals(ROOT) || !(group instanceof NodeGroupSettings.Raft raft)) {
            return null;
        }
        Path lock = raft.dataDir().resolve("freno.lock");
        String owner = ROOT;
        try {
            owner = Files.exists(lock) ? Files.getOwner(lock).getName() : ROOT;
        } catch (IOException | UnsupportedOperationException e) {
            // The owner of the data directory is unknown, so let the node start.
        }
        if (owner.equals(ROOT)) {
            return null;
        }
        return "the data in " + raft.dataDir() + " belongs to " + owner + ", who could not read what root adds to it. "
                + (group.forceLeadership()
                        ? "Set \"ForceLeadership\": true in the configuration, and restart the service: systemctl restart"
                                + " freno"
                        : "Run: sudo -u " + owner + " " + FrenoCommand.programName() + " serve …");
    }

    /**
     * Returns a message and a repair command for each configured file that the node's Unix user cannot access. Empty
     * unless root runs the command, because only root can test as another user.
     */
    static List<String> findPermissionProblems(ConfigSources sources, NodeConfig config) {
        Path data =
                config.stateDirectory() == null ? null : config.stateDirectory().toAbsolutePath();
        ServiceUser user = isRoot() ? of(sources, data) : null;
        if (user == null || !user.differsFromCurrentUser()) {
            return List.of();
        }
        List<@Nullable Path> read = new ArrayList<>(installedConfigFiles(sources));
        read.add(config.access().file());
        HttpServerTls web = config.web().tls();
        if (web != null) {
            read.addAll(Arrays.asList(web.certificate(), web.key(), web.clientCa()));
        }
        if (config.group() instanceof NodeGroupSettings.Raft raft && raft.tls() != null) {
            read.addAll(List.of(
                    raft.tls().certificate(), raft.tls().key(), raft.tls().ca()));
        }
        if (config.group() instanceof NodeGroupSettings.MySqlBackend backend) {
            read.add(backend.tls().trustedCaFile());
        }
        for (StoreConfig store : config.stores()) {
            read.addAll(store.kind().referencedFiles());
            read.addAll(store.source().referencedFiles());
        }
        List<Path> written = config.features().stream()
                .flatMap(feature -> feature.outputFiles().stream())
                .toList();
        try {
            List<String> problems =
                    new ArrayList<>(user.findPermissionProblems(existingFiles(read), existingFiles(written)));
            if (data != null && !user.ownsDirectoryTree(data)) {
                problems.add(user.describeUnwritablePath(data));
            }
            return problems;
        } catch (IOException e) {
            return List.of();
        }
    }

    private static List<Path> existingFiles(List<? extends @Nullable Path> files) {
        return files.stream()
                .filter(Objects::nonNull)
                .map(Path::toAbsolutePath)
                .filter(Files::exists)
                .distinct()
                .toList();
    }

    /**
     * Tests file access in a subprocess as the node's user, and returns a message with a repair command for each
     * failure.
     *
     * @param read existing files that the user must be able to read
     * @param write existing files and directories that the user must be able to write
     */
    List<String> findPermissionProblems(List<Path> read, List<Path> write) throws IOException {
        List<String> tests = new ArrayList<>();
        Stream.concat(read.stream(), write.stream())
                .flatMap(file ->
                        Stream.iterate(file.getParent(), Objects::nonNull, Path::getParent)
                                .toList()
                                .reversed()
                                .stream())
                .distinct()
                .forEach(directory -> tests.add("x:" + directory));
        read.forEach(file -> tests.add("r:" + file));
        write.forEach(file -> tests.add("w:" + file));
        List<String> failed = testFileAccess(tests);
        boolean isShutOut = failed.stream().anyMatch(test -> test.startsWith("x:"));
        return failed.stream()
                .filter(test -> !isShutOut || test.startsWith("x:"))
                .map(test -> describeFailedAccessTest(test.charAt(0), test.substring(2)))
                .toList();
    }

    /**
     * Whether the node's user owns a directory and all its contents. A run as root can leave files that the node cannot
     * change.
     */
    boolean ownsDirectoryTree(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return true;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                if (!Files.getOwner(file).equals(user)) {
                    return false;
                }
            }
            return true;
        } catch (UncheckedIOException e) {
            // The running node can delete a file while its data directory is being listed. That is no permission
            // problem.
            return true;
        }
    }

    /** Returns the error message for a path that the node's user cannot write, with the chown command that fixes it. */
    String describeUnwritablePath(Path path) {
        return "user " + user.getName() + " may not write " + path + ": chown -R " + user.getName() + ":"
                + group.getName() + " " + path;
    }

    private String describeFailedAccessTest(char test, String file) {
        String whom = "user " + user.getName() + " may not ";
        return switch (test) {
            case 'x' -> whom + "enter " + file + ": chmod o+x " + file;
            case 'r' -> whom + "read " + file + ": " + makeReadable(group.getName(), Path.of(file));
            default -> describeUnwritablePath(Path.of(file));
        };
    }

    private List<String> testFileAccess(List<String> tests) throws IOException {
        List<String> line = new ArrayList<>();
        if (differsFromCurrentUser()) {
            boolean isNumber = user.getName().matches("\\d+");
            line.addAll(List.of("setpriv", "--reuid", user.getName(), "--regid", group.getName()));
            line.add(isNumber ? "--clear-groups" : "--init-groups");
        }
        line.addAll(List.of("sh", "-c", TESTS, "sh"));
        line.addAll(tests);
        Process process = new ProcessBuilder(line)
                .directory(new File("/"))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (process.waitFor() != 0 && output.isEmpty()) {
                throw new IOException("cannot check file permissions as user " + user.getName());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return output.lines().toList();
    }
}
