package dev.freno.server.features.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An append-only text file with size-based rotation: a full file becomes {@code file.1}, the old {@code file.1} becomes
 * {@code file.2}, and so on up to a limit. If another program, such as logrotate, moves the file away, a new file is
 * created. Not thread-safe.
 */
public final class RotatingLineFile implements AutoCloseable {
    private final Path file;
    private final long maxBytes;
    private final int keep;
    private final boolean syncsToDisk;
    private @Nullable FileChannel channel;
    private @Nullable Object fileKey;

    /**
     * Prepares to append to a file, and keeps any existing content.
     *
     * @param maxBytes size at which the file is rotated
     * @param keep number of rotated files to keep
     * @param syncsToDisk whether {@link #append} syncs to disk, so that the lines survive a crash of the machine
     */
    public RotatingLineFile(Path file, long maxBytes, int keep, boolean syncsToDisk) {
        this.file = file.toAbsolutePath();
        this.maxBytes = maxBytes;
        this.keep = keep;
        this.syncsToDisk = syncsToDisk;
    }

    /**
     * Appends lines without buffering, so that they survive a crash of the process. After a failure, the file is
     * truncated to its previous size.
     *
     * @param lines one or more lines, each ending in a newline
     */
    public void append(String lines) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(lines.getBytes(StandardCharsets.UTF_8));
        FileChannel open = rotateIfFull(bytes.remaining());
        long before = open.size();
        try {
            while (bytes.hasRemaining()) {
                open.write(bytes);
            }
            if (syncsToDisk) {
                open.force(false);
            }
        } catch (IOException e) {
            try {
                open.truncate(before);
            } catch (IOException truncateFailure) {
                e.addSuppressed(truncateFailure);
            }
            close();
            throw e;
        }
    }

    private FileChannel rotateIfFull(int bytes) throws IOException {
        FileChannel open = ensureOpen();
        if (open.size() == 0 || open.size() + bytes <= maxBytes) {
            return open;
        }
        close();
        for (int number = keep - 1; number >= 0; number--) {
            try {
                Files.move(rotatedPath(number), rotatedPath(number + 1), StandardCopyOption.REPLACE_EXISTING);
            } catch (NoSuchFileException none) {
                // A rotated file such as audit.log.3 does not exist until the third rotation, so a missing file is no
                // error.
            }
        }
        return ensureOpen();
    }

    /** Returns the paths of all rotated files and the current file, oldest first. Some of the files may not exist. */
    public List<Path> files() {
        return IntStream.rangeClosed(-keep, 0)
                .mapToObj(number -> rotatedPath(-number))
                .toList();
    }

    private Path rotatedPath(int number) {
        return number == 0 ? file : file.resolveSibling(file.getFileName() + "." + number);
    }

    private FileChannel ensureOpen() throws IOException {
        FileChannel current = channel;
        if (current != null && current.isOpen() && Objects.equals(fileKey, readFileIdentity(file))) {
            return current;
        }
        close();
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        FileChannel created = FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        channel = created;
        fileKey = readFileIdentity(file);
        return created;
    }

    private static @Nullable Object readFileIdentity(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        } catch (NoSuchFileException gone) {
            return null;
        }
    }

    /** Closes the file. The next {@link #append} reopens it. */
    @Override
    public void close() {
        FileChannel open = channel;
        channel = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                // A failure to close loses no data, because writes are not buffered.
            }
        }
    }
}
