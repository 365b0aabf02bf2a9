package dev.freno.bench.users;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;

/** A background job that updates its table chunk by chunk in an endless loop, until the job is stopped. */
final class BulkJob {
    private final LatencyBenchDatabase primary;
    private final JobPacing.PauseBeforeChunk pause;
    private final AtomicLong rows = new AtomicLong();
    private final FutureTask<Void> work = new FutureTask<>(this::updateChunks, null);
    private final Thread thread = Thread.ofPlatform().daemon().name("job").unstarted(work);

    private BulkJob(LatencyBenchDatabase primary, JobPacing.PauseBeforeChunk pause) {
        this.primary = primary;
        this.pause = pause;
    }

    static BulkJob start(LatencyBenchDatabase primary, JobPacing.PauseBeforeChunk pause) {
        BulkJob job = new BulkJob(primary, pause);
        job.thread.start();
        return job;
    }

    private void updateChunks() {
        try (Connection connection = primary.connect();
                PreparedStatement change =
                        connection.prepareStatement("update bench.old_rows set changes = changes + 1 where part = ?")) {
            Duration lastChunk = Duration.ZERO;
            for (int part = 0;
                    !Thread.currentThread().isInterrupted();
                    part = (part + 1) % LatencyBenchDatabase.PARTS) {
                pause.awaitNextChunk(lastChunk);
                long begin = System.nanoTime();
                change.setInt(1, part);
                rows.addAndGet(change.executeUpdate());
                lastChunk = Duration.ofNanos(System.nanoTime() - begin);
            }
        } catch (InterruptedException e) {
            // The interrupt comes from stop(), and ends the bulk job during a pause between two chunks.
        } catch (SQLException e) {
            throw new IllegalStateException("the job failed", e);
        }
    }

    /** Stops the job after its current chunk, and returns the number of rows changed before this call. */
    long stop() throws InterruptedException, ExecutionException {
        long changed = rows.get();
        thread.interrupt();
        work.get();
        return changed;
    }
}
