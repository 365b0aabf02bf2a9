package dev.freno.cli.login;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;

/** Checks who can read or replace the files and sockets of a login. */
final class FilePermissions {
    /** The system users that run database servers, on Linux, BSD and macOS. */
    private static final Set<String> SERVER_OWNERS =
            Set.of("root", "postgres", "pgsql", "_postgres", "_postgresql", "mysql", "_mysql", "mariadb");

    private FilePermissions() {}

    /** Whether every user may write to a file. {@code mysql} ignores such a file: anyone could redirect the login. */
    static boolean isWorldWritable(Path file) {
        return Files.isRegularFile(file) && permissionsOf(file).contains(PosixFilePermission.OTHERS_WRITE);
    }

    /** Whether the group or others have any permission on a file. libpq ignores such a password file. */
    static boolean isOpenToOthers(Path file) {
        return Files.isRegularFile(file) && !modeOf(file).endsWith("------");
    }

    /** Whether libpq refuses a private key for its mode. Only the group of a key that root owns may read it. */
    static boolean isKeyOpenToOthers(Path file) {
        return isOpenToOthers(file)
                && !(modeOf(file).endsWith("r-----") && ownerOf(file).equals("root"));
    }

    /**
     * Returns the first default socket that exists, or else the first candidate. In a directory such as {@code /tmp},
     * any user can create a socket and collect passwords, so a socket there counts only if it belongs to this user or
     * to a user that runs database servers.
     */
    static Path findDefaultSocket(List<Path> candidates, String systemUser, SettingsCollector collector) {
        for (Path socket : candidates) {
            if (!Files.exists(socket)) {
                continue;
            }
            String owner = ownerOf(socket, LinkOption.NOFOLLOW_LINKS);
            boolean isInPublicDirectory =
                    permissionsOf(socket.resolveSibling(".")).contains(PosixFilePermission.OTHERS_WRITE);
            if (isInPublicDirectory && !owner.equals(systemUser) && !SERVER_OWNERS.contains(owner)) {
                collector.refuse("the socket " + socket + " belongs to the user " + owner + ", and any user can create"
                        + " a socket there. To use it, name it in the address. To use TCP, write the host 127.0.0.1");
            }
            return socket;
        }
        return candidates.getFirst();
    }

    private static String modeOf(Path file) {
        return PosixFilePermissions.toString(permissionsOf(file));
    }

    private static Set<PosixFilePermission> permissionsOf(Path file) {
        try {
            return Files.getPosixFilePermissions(file);
        } catch (IOException | UnsupportedOperationException missingOrNotPosix) {
            return Set.of();
        }
    }

    private static String ownerOf(Path file, LinkOption... links) {
        try {
            return Files.getOwner(file, links).getName();
        } catch (IOException | UnsupportedOperationException missingOrNotPosix) {
            return "(unknown)";
        }
    }
}
