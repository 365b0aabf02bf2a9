package dev.freno.cli.change;

import dev.freno.change.ChangeJob;
import dev.freno.change.RowRateLimit;
import dev.freno.change.run.StepResult;
import dev.freno.cli.change.pace.ReplicaChunkLimit;
import dev.freno.client.Answer;
import dev.freno.client.Freno;
import dev.freno.client.ThrottleListener;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Feeds a {@link ReplicaChunkLimit} with a job's chunks and with the lag, and applies that limit to the job. Any thread may report
 * a wait; the other methods are for the job's thread.
 */
final class ReplicaChunkSizer implements ThrottleListener {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

    /** A read check with this threshold, in seconds, only reads the lag. */
    private static final double ANY_LAG = 86_400;

    /** Null if the chunks are not limited. */
    private final @Nullable Supplier<Answer> readCheck;

    private final double threshold;
    private ReplicaChunkLimit limit;
    private @Nullable ChangeJob job;
    private long changedRows;
    private int chunkRows;

    /** The size of the last chunk, divided by the rows that it has changed. Rows that do not match cost a replica nothing. */
    private double rowsPerChange;

    /**
     * @param node null if the job asks a service. The chunks are not limited then, because the service may measure the lag by
     *     a rare heartbeat, which would look like a slow replica
     */
    ReplicaChunkSizer(@Nullable WatchedDatabase node, ChangeSettings.ThrottleOptions options) {
        this.readCheck = node == null || !node.hasReplicas() ? null : createReadCheck(node, options.app());
        this.threshold = options.maxLag().toNanos() / 1e9;
        this.limit = new ReplicaChunkLimit(threshold);
    }

    private static Supplier<Answer> createReadCheck(WatchedDatabase node, String app) {
        Freno client = node.throttleClient();
        return () -> client.checkRead(app, node.storeName(), ANY_LAG);
    }

    synchronized void recordStep(ChangeJob current, StepResult step) {
        if (step instanceof StepResult.JobReady ready) {
            job = current;
            limit = new ReplicaChunkLimit(threshold);
            changedRows = RowRateLimit.countRows(ready.tables());
            rowsPerChange = Double.POSITIVE_INFINITY;
        } else if (step instanceof StepResult.ChunkDone chunk) {
            long changed = Math.max(0, RowRateLimit.countRows(chunk.tables()) - changedRows);
            changedRows = RowRateLimit.countRows(chunk.tables());
            rowsPerChange = (double) chunkRows / changed;
            limit.recordChunk(changed, nowSeconds());
        }
    }

    @Override
    public void waited(Duration time, Answer why) {
        // Only a wait for a turn provides a usable lag. After any other wait, assume the worst allowed value.
        recordLag(why.isTurn() ? why.value().orElse(threshold) : threshold, time);
    }

    /** Waits while too many of the job's rows are queued on a replica. Any refusal is left to the wait for permission. */
    void awaitReplicas(RunContext run) throws InterruptedException {
        for (Duration waited = Duration.ZERO; readCheck != null && needsLag(); waited = POLL_INTERVAL) {
            Answer check = readCheck.get();
            double lag = check.value().orElse(0);
            if (!check.isWritable() || lag > threshold) {
                return;
            }
            recordLag(lag, waited);
            if (!isQueueFull()) {
                return;
            }
            run.throttler().endTurn();
            run.waits().sleep(POLL_INTERVAL);
            run.tracker().waited(POLL_INTERVAL, check);
        }
    }

    private synchronized boolean needsLag() {
        return limit.needsLag();
    }

    private synchronized boolean isQueueFull() {
        return limit.isQueueFull();
    }

    private synchronized void recordLag(double lag, Duration waited) {
        limit.recordLag(lag, waited.toNanos() / 1e9, nowSeconds());
    }

    /** Call it after the wait for permission, which may have changed the limit. */
    synchronized void limitNextChunk() {
        if (job != null && readCheck != null) {
            chunkRows = job.limitNextChunk((int) (limit.rows() * rowsPerChange));
        }
    }

    private static double nowSeconds() {
        return System.nanoTime() / 1e9;
    }
}
