package dev.freno.server.group.raft.disk;

import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The raft data directory of a node, locked while this object is open. The lock is an operating system file lock, so it
 * is released however the process ends.
 */
public final class RaftDataDirectory implements AutoCloseable {
    /** Ends the name of the file that {@link #writeAtomically} writes first. */
    public static final String TEMPORARY_SUFFIX = ".tmp";

    private static final Logger LOG = LoggerFactory.getLogger(RaftDataDirectory.class);
    private static final String LOCK_FILE = "freno.lock";
    private static final String STORAGE = "raft";

    /** The free bytes below which the disk counts as full: enough for several log segments and a snapshot. */
    private static final long MIN_FREE_BYTES = 4 << 20;

    /**
     * The name of a marker file that exists while this node is joining a raft group and is not yet a voter. Its content
     * records whether the node rejoins automatically or waits for {@code freno group add}.
     */
    private static final String JOINING_FILE = "joining";

    /**
     * The subdirectory for the raft data from the time when this node ran alone. It is kept until the rules in it have
     * been copied to the group that the node joins.
     */
    private static final String ALONE = "alone";

    /** The subdirectory with a single node's old raft data, kept while the node restarts under a new name. */
    private static final String RENAMED = "renamed";

    private static final String RETURNS = "returns";
    private static final String WAITS = "waits to be added";

    /** File names that identify a data directory of the original freno. */
    private static final List<String> ORIGINAL_FRENO_FILES = List.of("freno-raft.db", "raft.db", "peers.json");

    private static final Set<PosixFilePermission> OWN_DIRECTORY = PosixFilePermissions.fromString("rwx------");
    private static final Set<PosixFilePermission> OWN_FILE = PosixFilePermissions.fromString("rw-------");

    private final Path path;
    private final FileChannel lock;

    private RaftDataDirectory(Path path, FileChannel lock) {
        this.path = path;
        this.lock = lock;
    }

    /**
     * Creates the data directory if it is missing, and locks it.
     *
     * @throws GroupStartException if the directory is locked by another process, belongs to the original freno, or is
     *     not writable
     */
    public static RaftDataDirectory open(Path configured) throws GroupStartException {
        Path path = configured.toAbsolutePath().normalize();
        for (String name : ORIGINAL_FRENO_FILES) {
            if (Files.exists(path.resolve(name)) && !containsRaftData(path)) {
                throw new GroupStartException("the raft data directory " + path
                        + " belongs to the original freno: it has "
                        + name + ", which cannot be taken over. Give this node a directory of its own; its rules start"
                        + " empty");
            }
        }
        try {
            // Directories that freno creates are accessible only to their owner.
            Files.createDirectories(path.resolve(STORAGE), PosixFilePermissions.asFileAttribute(OWN_DIRECTORY));
            FileChannel channel = FileChannel.open(
                    path.resolve(LOCK_FILE),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE);
            RaftDataDirectory directory = new RaftDataDirectory(path, channel);
            try {
                directory.acquireLock();
                return directory;
            } catch (IOException | GroupStartException e) {
                directory.close();
                throw e;
            }
        } catch (IOException e) {
            throw new GroupStartException("cannot use " + path + " as raft data directory: " + e, e);
        }
    }

    /** Returns whether a directory contains raft data of a group. Does not need the directory's lock. */
    public static boolean containsRaftData(Path configured) {
        return Files.isDirectory(configured
                .resolve(STORAGE)
                .resolve(ConfiguredMembers.GROUP.getUuid().toString()));
    }

    private void acquireLock() throws IOException, GroupStartException {
        ByteBuffer pid = ByteBuffer.allocate(20);
        if (tryLock() == null) {
            int length = Math.max(0, lock.read(pid, 0));
            String holder = new String(pid.array(), 0, length, StandardCharsets.US_ASCII).strip();
            throw new GroupStartException("the raft data directory " + path + " is in use by another freno"
                    + (holder.isEmpty() ? "" : " (process " + holder + ")")
                    + ". Stop that one, or give this one a directory of its own");
        }
        lock.truncate(0);
        lock.write(StandardCharsets.US_ASCII.encode(ProcessHandle.current().pid() + "\n"), 0);

        // Make existing raft files private too, because they may be readable by other users. The data directory itself
        // keeps its permissions.
        try (Stream<Path> files = Files.walk(storageDirectory())) {
            Files.setPosixFilePermissions(path.resolve(LOCK_FILE), OWN_FILE);
            for (Path file : (Iterable<Path>) files::iterator) {
                Files.setPosixFilePermissions(file, Files.isDirectory(file) ? OWN_DIRECTORY : OWN_FILE);
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("others on this machine may be able to read what is in {}: {}", path, e.toString());
        }
    }

    private @Nullable FileLock tryLock() throws IOException {
        try {
            return lock.tryLock();
        } catch (OverlappingFileLockException e) {
            // Another freno node in the same JVM has locked the data directory.
            return null;
        }
    }

    /**
     * Returns a warning, without a final period, if the data directory's disk is full or the directory is gone;
     * otherwise null.
     */
    public @Nullable String diskSpaceWarning() {
        long free =
                // Use File.getUsableSpace, because a FileStore needs the mount point, which is not visible in a chroot.
                path.toFile().getUsableSpace();
        if (free >= MIN_FREE_BYTES) {
            return null;
        }
        return Files.isDirectory(path)
                ? "The disk of " + path + " is full: " + free / 1024
                        + " KiB are left. Rules, events and history cannot be kept until there is room"
                : "The directory " + path + " is gone. Rules, events and history cannot be kept";
    }

    /** Adds the data directory's path, and a full disk if that applies, to the message of a fatal raft error. */
    public String describeFailure(String cause) {
        String shortage = diskSpaceWarning();
        return shortage == null ? cause + " (data directory " + path + ")" : shortage + " (" + cause + ")";
    }

    /** Returns the Ratis storage directory, which contains only Ratis' files. */
    public Path storageDirectory() {
        return path.resolve(STORAGE);
    }

    public Path groupDirectory() {
        return storageDirectory().resolve(ConfiguredMembers.GROUP.getUuid().toString());
    }

    /** Returns whether the group's raft directory exists. The directory may not contain any log entries yet. */
    public boolean hasGroupData() {
        return Files.isDirectory(groupDirectory());
    }

    /** Deletes this node's raft data. Safe only for a node that is confirmed not to be a member of the group. */
    public void deleteGroupData() throws IOException {
        FileUtils.deleteFully(groupDirectory());
    }

    public Path singleNodeDataDirectory() {
        return path.resolve(ALONE);
    }

    public boolean hasSingleNodeData() {
        return Files.isDirectory(singleNodeDataDirectory());
    }

    public void moveSingleNodeDataToBackup() throws IOException {
        moveDurably(groupDirectory(), singleNodeDataDirectory());
    }

    public void restoreSingleNodeData() throws IOException {
        moveDurably(singleNodeDataDirectory(), groupDirectory());
    }

    public void deleteSingleNodeData() throws IOException {
        deleteGroupDirectory(singleNodeDataDirectory());
    }

    /**
     * Returns the directory that holds a single node's old raft data while the node restarts under a new raft address,
     * between {@link #beginNodeRename} and {@link #finishNodeRename}.
     */
    public Path backupDirectoryForNodeRename() {
        return path.resolve(RENAMED);
    }

    public boolean isNodeRenameInProgress() {
        return Files.isDirectory(backupDirectoryForNodeRename());
    }

    public void beginNodeRename() throws IOException {
        moveDurably(groupDirectory(), backupDirectoryForNodeRename());
    }

    /**
     * Completes the change of a single node's raft address: syncs the new raft data to disk, and deletes the old data.
     * Call this once the new group is completely written.
     */
    public void finishNodeRename() throws IOException {
        try (Stream<Path> made = Files.walk(groupDirectory())) {
            for (Path directory : made.filter(Files::isDirectory).toList()) {
                fsync(directory);
            }
        }
        fsync(storageDirectory());
        deleteGroupDirectory(backupDirectoryForNodeRename());
    }

    /**
     * Rolls back an interrupted change of this node's raft address by restoring the old raft data. Nothing is lost,
     * because the new group accepts no commands before {@link #finishNodeRename}.
     */
    public void undoNodeRename() throws IOException {
        deleteGroupData();
        moveDurably(backupDirectoryForNodeRename(), groupDirectory());
    }

    /**
     * Deletes a group's directory, renaming it first so that an interrupted deletion is not mistaken for valid data.
     */
    private void deleteGroupDirectory(Path group) throws IOException {
        Path obsolete = group.resolveSibling(group.getFileName() + ".old");
        FileUtils.deleteFully(obsolete);
        moveDurably(group, obsolete);
        FileUtils.deleteFully(obsolete);
    }

    private void moveDurably(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        fsync(storageDirectory());
        fsync(path);
    }

    /**
     * Returns whether this node is still joining its raft group: it started as a non-member, and is not a voter yet.
     */
    public boolean isNodeJoining() {
        return Files.exists(path.resolve(JOINING_FILE));
    }

    /** Returns whether this node is a former member that lost its data, and rejoins without {@code freno group add}. */
    public boolean isNodeRejoining() throws IOException {
        return isNodeJoining() && Files.readString(path.resolve(JOINING_FILE)).startsWith(RETURNS);
    }

    public void markJoining(boolean isRejoining) throws IOException {
        writeAtomically(
                path, JOINING_FILE, ((isRejoining ? RETURNS : WAITS) + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    public void markJoined() throws IOException {
        Files.deleteIfExists(path.resolve(JOINING_FILE));
    }

    /** Writes a file atomically and durably: after a crash, the new content is either complete or absent. */
    public static Path writeAtomically(Path directory, String name, byte[] content) throws IOException {
        Path file = directory.resolve(name);
        Path temporary = directory.resolve(name + TEMPORARY_SUFFIX);
        try {
            Files.write(temporary, content);
            fsync(temporary);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(temporary);
        }
        fsync(directory);
        return file;
    }

    /** Calls fsync on a file or a directory. */
    static void fsync(Path path) throws IOException {
        try (FileChannel opened = FileChannel.open(path, StandardOpenOption.READ)) {
            opened.force(true);
        }
    }

    @Override
    public String toString() {
        return path.toString();
    }

    @Override
    public void close() {
        try {
            lock.close();
        } catch (IOException e) {
            LOG.warn("cannot close the lock of a raft data directory", e);
        }
    }
}
