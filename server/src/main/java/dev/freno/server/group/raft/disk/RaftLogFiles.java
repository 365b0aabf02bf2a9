package dev.freno.server.group.raft.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates the segment files of the raft log before Ratis opens them. Ratis silently truncates a segment that ends
 * early, and refuses to start after a torn write with a bad checksum. This class separates the two cases. Damage at the
 * very end of the open segment is a torn write of an unacknowledged entry, and is truncated. Any other damage may
 * affect an acknowledged command, and stops the node.
 *
 * <p>Not thread-safe. Use it while nothing else has the files open. Reads one segment at a time.
 */
public final class RaftLogFiles {
    private static final Logger LOG = LoggerFactory.getLogger(RaftLogFiles.class);
    private static final Pattern NAME = Pattern.compile("log_(?:(\\d+)-(\\d+)|inprogress_(\\d+))");

    private final List<Segment> segments = new ArrayList<>();

    /**
     * One segment file of the raft log.
     *
     * @param end the index of its last entry, or {@code start - 1} if it is empty
     */
    private record Segment(Path file, long start, long end) {}

    private RaftLogFiles() {}

    /**
     * Validates all log segments in a directory, and truncates a torn write.
     *
     * @throws UnusableRaftDataException if an entry that may have been acknowledged is damaged
     */
    public static RaftLogFiles validateAndRepair(Path directory) throws IOException {
        RaftLogFiles log = new RaftLogFiles();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "log_*")) {
            for (Path file : files) {
                Matcher name = NAME.matcher(file.getFileName().toString());
                if (name.matches() && Files.size(file) > 0) {
                    log.segments.add(
                            name.group(3) == null
                                    ? validateClosedSegment(file, name)
                                    : validateOpenSegment(file, name));
                }
            }
        }
        log.segments.sort(Comparator.comparingLong(Segment::start));
        return log;
    }

    private static Segment validateClosedSegment(Path file, Matcher name) throws IOException {
        long start = Long.parseLong(name.group(1));
        long end = Long.parseLong(name.group(2));
        LogSegmentParser bytes = new LogSegmentParser(Files.readAllBytes(file));
        if (!bytes.isUndamaged() || bytes.entryCount() != end - start + 1) {
            throw damagedLogException(file, bytes);
        }
        return new Segment(file, start, end);
    }

    private static Segment validateOpenSegment(Path file, Matcher name) throws IOException {
        long start = Long.parseLong(name.group(3));
        LogSegmentParser bytes = new LogSegmentParser(Files.readAllBytes(file));
        if (!bytes.isUndamaged()) {
            if (!bytes.hasHeader() || bytes.hasIntactEntryAfterDamage()) {
                throw damagedLogException(file, bytes);
            }
            truncateTornWrite(file, bytes);
        }
        return new Segment(file, start, start + bytes.entryCount() - 1);
    }

    private static void truncateTornWrite(Path file, LogSegmentParser bytes) throws IOException {
        LOG.warn(
                "the last write to {} was torn after {} entries, before it was acknowledged: cutting off what follows"
                        + " byte {}",
                file,
                bytes.entryCount(),
                bytes.endOffsetOfIntactEntries());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(bytes.endOffsetOfIntactEntries());
            channel.force(true);
        }
    }

    private static UnusableRaftDataException damagedLogException(Path file, LogSegmentParser bytes) {
        return UnusableRaftDataException.forDamagedData(
                "the log file " + file + " is damaged at byte " + bytes.endOffsetOfIntactEntries() + ", after "
                        + bytes.entryCount() + " entries, and rules that were acknowledged may be in it",
                Objects.requireNonNull(file.getParent()));
    }

    /**
     * Returns the first index of the raft log after its last gap, or {@link #lastIndex} + 1 if the log has no entries.
     */
    long firstIndex() {
        int i = segments.size() - 1;
        while (i > 0 && segments.get(i - 1).end() + 1 == segments.get(i).start()) {
            i--;
        }
        return i < 0 ? 0 : segments.get(i).start();
    }

    /** Returns the index of the last log entry, or -1 if there is none. */
    long lastIndex() {
        return segments.isEmpty() ? -1 : segments.getLast().end();
    }

    boolean isEmpty() {
        return segments.isEmpty();
    }

    /** Returns whether the log contains every entry after {@code afterIndex}, up to and including {@code upToIndex}. */
    boolean containsRange(long afterIndex, long upToIndex) {
        return upToIndex <= afterIndex || (!isEmpty() && firstIndex() <= afterIndex + 1 && upToIndex <= lastIndex());
    }

    /**
     * Reads all entries of the raft log. If an interrupted purge has left a gap, only the entries after it are read.
     */
    List<LogEntryProto> readEntries() throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        for (Segment segment : segments) {
            if (segment.start() >= firstIndex()) {
                entries.addAll(new LogSegmentParser(Files.readAllBytes(segment.file())).parseEntries());
            }
        }
        return entries;
    }

    /**
     * Deletes the segments before a gap in the log. An interrupted purge leaves such a gap, because Ratis deletes the
     * newest obsolete segment first, and Ratis cannot open a log with a gap.
     */
    void deleteSegmentsBeforeGap() throws IOException {
        long first = firstIndex();
        for (Segment segment : segments) {
            if (segment.start() < first) {
                LOG.warn("deleting {}, left behind by an interrupted purge of the log", segment.file());
                Files.delete(segment.file());
            }
        }
    }
}
