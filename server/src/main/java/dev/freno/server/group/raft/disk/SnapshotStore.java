package dev.freno.server.group.raft.disk;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the snapshot files of one directory, named {@code snapshot.<term>_<index>} as in Ratis. A new file
 * and its directory entry are synced to disk before the write returns.
 *
 * <p>Not thread-safe.
 */
public record SnapshotStore(Path directory) {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStore.class);
    private static final Pattern NAME = Pattern.compile("snapshot\\.(\\d+)_(\\d+)");
    private static final String CORRUPT = ".corrupt";

    private record SnapshotFile(Path file, long term, long index) {}

    /** Writes a snapshot atomically and durably: after a crash, the file is either complete or absent. */
    public Path write(RulesSnapshot snapshot) throws IOException {
        return RaftDataDirectory.writeAtomically(directory, fileName(snapshot), snapshot.encode());
    }

    public Path snapshotPath(RulesSnapshot snapshot) {
        return directory.resolve(fileName(snapshot));
    }

    private static String fileName(RulesSnapshot snapshot) {
        return "snapshot." + snapshot.term() + "_" + snapshot.index();
    }

    /**
     * Returns the term and index in the newest snapshot's file name, even if it is damaged; index −1 if there is none.
     */
    TermIndex newestTermAndIndex() throws IOException {
        return listNewestFirst().stream()
                .findFirst()
                .map(newest -> TermIndex.valueOf(newest.term(), newest.index()))
                .orElse(TermIndex.valueOf(0, -1));
    }

    /**
     * Syncs and reads the newest snapshot, which must be intact. Ratis does not fsync the snapshots that it installs.
     */
    public RulesSnapshot readNewest() throws IOException {
        List<SnapshotFile> newestFirst = listNewestFirst();
        if (newestFirst.isEmpty()) {
            throw new UnusableRaftDataException("there is no snapshot in " + directory);
        }
        SnapshotFile newest = newestFirst.getFirst();
        RaftDataDirectory.fsync(newest.file());
        RaftDataDirectory.fsync(directory);
        // Ratis renames the snapshot directory when it installs a snapshot, so fsync the parent directory too.
        RaftDataDirectory.fsync(directory.resolve(".."));
        return read(newest);
    }

    /**
     * Returns the newest intact snapshot from which the log continues without a gap, or null if the log is complete
     * without a snapshot. Newer damaged snapshots are renamed to {@code .corrupt} once the log is known to cover them.
     *
     * @throws UnusableRaftDataException if acknowledged rules would be lost
     */
    public @Nullable RulesSnapshot recoverSnapshot(RaftLogFiles log) throws IOException {
        deleteSnapshotOfFirstEntry(log);
        List<SnapshotFile> newestFirst = listNewestFirst();
        List<SnapshotFile> damaged = new ArrayList<>();
        RulesSnapshot found = null;
        for (SnapshotFile candidate : newestFirst) {
            try {
                found = read(candidate);
                break;
            } catch (RaftDecodingException.UnsupportedFormatVersion e) {
                throw new UnusableRaftDataException(
                        "cannot read the snapshot " + candidate.file() + ": " + e.getMessage());
            } catch (RaftDecodingException e) {
                LOG.warn("the snapshot {} is damaged: {}", candidate.file(), e.getMessage());
                damaged.add(candidate);
            }
        }

        // To lose no rule, the raft log must continue right after the intact snapshot, and must reach at least the
        // index of the newest snapshot, even if that one is damaged.
        long from = found == null ? -1 : found.index();
        long needed = newestFirst.isEmpty() ? -1 : newestFirst.getFirst().index();
        if (!log.containsRange(from, needed) || (!log.isEmpty() && log.firstIndex() > from + 1)) {
            throw UnusableRaftDataException.forDamagedData(
                    (damaged.isEmpty()
                                    ? "there is no snapshot in " + directory + " to begin with"
                                    : "the snapshot " + damaged.getFirst().file() + " is damaged")
                            + ", and the log does not make up for it: it "
                            + (log.isEmpty()
                                    ? "is empty"
                                    : "has entries " + log.firstIndex() + " to " + log.lastIndex())
                            + ", needed are those after " + from,
                    directory);
        }

        if (!damaged.isEmpty()) {
            deleteMatchingFiles("snapshot.*" + CORRUPT);
            for (SnapshotFile candidate : damaged) {
                Path aside = candidate.file().resolveSibling(candidate.file().getFileName() + CORRUPT);
                LOG.warn("set the damaged snapshot aside as {}; the log makes up for it", aside);
                Files.move(candidate.file(), aside, StandardCopyOption.ATOMIC_MOVE);
            }
            RaftDataDirectory.fsync(directory);
        }
        log.deleteSegmentsBeforeGap();
        deleteMatchingFiles("snapshot.*.tmp");
        return found;
    }

    /**
     * Deletes a snapshot of entry 0 if the log has that entry. freno 1.3.0 and earlier could take such a snapshot of an
     * entry that the group never committed. A leader can replace an entry in the log, but not one in a snapshot.
     */
    private void deleteSnapshotOfFirstEntry(RaftLogFiles log) throws IOException {
        if (log.containsRange(-1, 0)) {
            deleteMatchingFiles("snapshot.*_0{,.md5}");
        }
    }

    private static RulesSnapshot read(SnapshotFile candidate) throws IOException {
        RulesSnapshot snapshot = RulesSnapshot.decode(Files.readAllBytes(candidate.file()));
        if (snapshot.term() != candidate.term() || snapshot.index() != candidate.index()) {
            throw new RaftDecodingException("it holds the state after entry " + snapshot.index() + " of term "
                    + snapshot.term() + ", which does not match its file name");
        }
        return snapshot;
    }

    private void deleteMatchingFiles(String glob) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
    }

    private List<SnapshotFile> listNewestFirst() throws IOException {
        List<SnapshotFile> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "snapshot.*")) {
            for (Path file : files) {
                Matcher name = NAME.matcher(file.getFileName().toString());
                if (name.matches()) {
                    found.add(new SnapshotFile(file, Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
                }
            }
        }
        found.sort(Comparator.comparingLong(SnapshotFile::index).reversed());
        return found;
    }
}
