package org.apache.ratis.util;

import dev.freno.server.group.raft.disk.RaftDataDirectory;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * freno's replacement for the Ratis class of this name, through which Ratis writes {@code raft-meta} (the term and the
 * vote), {@code raft-meta.conf} (the members) and the MD5 files of snapshots. The class of Ratis 3.3.0 renames its
 * temporary file even after a failed write, so on a full disk it replaces these files with empty ones. This class
 * collects the content in memory, and replaces the file only when all of the content is on disk.
 *
 * <p>Ratis has no extension point for these writes. The replacement works because freno's jar precedes its dependencies
 * on the class path. In the opposite order a node fails to start, because the original lacks {@link #watch}.
 */
public final class AtomicFileOutputStream extends ByteArrayOutputStream {
    private static final Map<Path, WriteListener> LISTENERS = new ConcurrentHashMap<>();
    private static final WriteListener NO_LISTENER = new WriteListener() {};

    private final File target;
    private boolean isClosed;

    /** Observes the writes of one file, on the writing thread. */
    public interface WriteListener {
        default void beforeWrite() {}

        default void afterWrite() {}

        /** Called before Ratis gets the exception. */
        default void onFailure(IOException failure) {}
    }

    public AtomicFileOutputStream(File target) {
        this.target = target.getAbsoluteFile();
    }

    /** Returns the file that a crash during a write can leave behind. Ratis deletes that file at its start. */
    public static File getTemporaryFile(File target) {
        return new File(target + RaftDataDirectory.TEMPORARY_SUFFIX);
    }

    /**
     * Reports each write of a file to a listener.
     *
     * @param file an absolute path
     * @return the action that removes the listener
     */
    public static Runnable watch(Path file, WriteListener listener) {
        LISTENERS.put(file, listener);
        return () -> LISTENERS.remove(file, listener);
    }

    @Override
    public synchronized void close() throws IOException {
        if (isClosed) {
            return;
        }
        isClosed = true;
        WriteListener listener = LISTENERS.getOrDefault(target.toPath(), NO_LISTENER);
        listener.beforeWrite();
        try {
            RaftDataDirectory.writeAtomically(target.getParentFile().toPath(), target.getName(), toByteArray());
        } catch (IOException e) {
            listener.onFailure(e);
            throw e;
        } finally {
            listener.afterWrite();
        }
    }
}
