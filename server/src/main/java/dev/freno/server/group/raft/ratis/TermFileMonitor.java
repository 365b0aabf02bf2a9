package dev.freno.server.group.raft.ratis;

import dev.freno.core.time.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Watches the writes of the file with this node's term and vote. A failed write is as fatal as a failed write of the
 * log: Ratis would continue with a term that is only in memory, and after a restart the leader of the older term could
 * overwrite acknowledged entries.
 *
 * <p>Thread-safe. Ratis writes the file from one thread at a time.
 */
final class TermFileMonitor implements AtomicFileOutputStream.WriteListener {
    private final Consumer<IOException> onFailure;
    private final TimeSource moments;

    private volatile boolean hasFailed;
    private volatile long begunNanos;
    private volatile @Nullable Duration finishedIn = Duration.ZERO;

    TermFileMonitor(Consumer<IOException> onFailure, TimeSource moments) {
        this.onFailure = onFailure;
        this.moments = moments;
    }

    @Override
    public void beforeWrite() {
        begunNanos = moments.now().nanos();
        finishedIn = null;
    }

    @Override
    public void afterWrite() {
        finishedIn = latestWriteTime();
    }

    @Override
    public void onFailure(IOException failure) {
        hasFailed = true;
        onFailure.accept(failure);
    }

    boolean hasFailed() {
        return hasFailed;
    }

    /** Returns how long the latest write took, or has taken so far; zero before the first write. */
    Duration latestWriteTime() {
        Duration finished = finishedIn;
        return finished != null ? finished : Duration.ofNanos(moments.now().nanos() - begunNanos);
    }
}
