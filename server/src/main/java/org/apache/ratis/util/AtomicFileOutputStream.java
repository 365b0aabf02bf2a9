package org.apache.ratis.util;

import dev.freno.server.group.raft.disk.RaftDataDirectory;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * freno's replacement for the Ratis class of this name, through which Ratis writes {@code raft-meta} (the term and the
 * vote), {@code raft-meta.conf} (the members) and the MD5 files of snapshots. The class of Ratis 3.3.0 renames its
 * temporary file even after a failed write, so on a full disk it replaces these files with empty ones. This class
 * collects the content in memory, and replaces the file only when all of the content is on disk.
 *
 * <p>Ratis has no extension point for these writes. The replacement works because freno's jar precedes its dependencies
 * on the class path. In the opposite order a node fails to start, because the original lacks {@link #watchFailures}.
 */
public final class AtomicFileOutputStream extends ByteArrayOutputStream {
    private static final Map<Path, Consumer<IOException>> FAILURE_LISTENERS = new ConcurrentHashMap<>();

    private final File target;
    private boolean isClosed;

    public AtomicFileOutputStream(File target) {
        this.target = target.getAbsoluteFile();
    }

    /** Returns the file that a crash during a write can leave behind. Ratis deletes that file at its start. */
    public static File getTemporaryFile(File target) {
        return new File(target + RaftDataDirectory.TEMPORARY_SUFFIX);
    }

    /**
     * Reports each failed write of a file to a listener, on the writing thread and before Ratis gets the exception.
     *
     * @param file an absolute path
     * @return the action that removes the listener
     */
    public static Runnable watchFailures(Path file, Consumer<IOException> listener) {
        FAILURE_LISTENERS.put(file, listener);
        return () -> FAILURE_LISTENERS.remove(file, listener);
    }

    @Override
    public synchronized void close() throws IOException {
        if (isClosed) {
            return;
        }
        isClosed = true;
        try {
            RaftDataDirectory.writeAtomically(target.getParentFile().toPath(), target.getName(), toByteArray());
        } catch (IOException e) {
            FAILURE_LISTENERS.getOrDefault(target.toPath(), _ -> {}).accept(e);
            throw e;
        }
    }
}
