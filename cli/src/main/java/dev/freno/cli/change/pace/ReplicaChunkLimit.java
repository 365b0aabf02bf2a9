package dev.freno.cli.change.pace;

import static dev.freno.cli.change.pace.UnappliedChunks.RESOLUTION;

import dev.freno.cli.change.pace.UnappliedChunks.Chunk;
import java.util.List;
import java.util.LongSummaryStatistics;

/**
 * Limits the rows that a chunk changes to those that the replicas apply in a fifth of the lag threshold. A replica that
 * searches a table without a key, or reads from its disk, can need seconds for a chunk that took 50 ms on the primary.
 *
 * <p>The lag shows which chunks the replicas have applied, and so at which speed. Stalls and
 * other writers can only make the replicas seem slower, so the limit follows the highest speed. It falls only after a
 * chunk that took about half of the threshold, and is restored if a smaller chunk takes about as long.
 *
 * <p>Many small chunks fit into one turn, so the rows that the replicas have yet to apply are limited, too.
 *
 * <p>Pure: all times are parameters, in seconds. Not thread-safe.
 */
public final class ReplicaChunkLimit {
    /** The rows of a chunk before any measurement, for each second of the lag threshold. */
    private static final double FIRST_ROWS = 100;

    private static final double FEWEST_ROWS = 10;
    private static final double SHARE_OF_THRESHOLD = 0.2;

    /** A chunk for which the replicas need more than this share of the threshold is an overshoot. */
    private static final double OVERSHOOT = 0.45;

    /** A lower threshold counts as this one, because the time of its chunks would be too short to measure. */
    static final double LOWEST_THRESHOLD = RESOLUTION / SHARE_OF_THRESHOLD;

    /** The job waits while more rows than those of this many full chunks are queued on a replica. */
    private static final double QUEUED_CHUNKS = 2.5;

    /** Each measurement keeps this share of {@link #timeOfOthers}, because those writers can have finished. */
    private static final double MEMORY_OF_OTHERS = 0.97;

    /** Each measurement keeps this share of the earlier ones, because a single time is inexact. */
    private static final double MEMORY_OF_SPEED = 0.6;

    private final UnappliedChunks unapplied = new UnappliedChunks();
    private final double threshold;
    private double fewestRows = FEWEST_ROWS;
    private double limit;
    /** The part of a delay that smaller chunks would not remove, such as a replica's distance. */
    private double distance;

    /** For how long the job has waited since a chunk was last found applied. */
    private double waitedTime;

    private double appliedAt = Double.NEGATIVE_INFINITY;

    private double lowestDelay = Double.POSITIVE_INFINITY;

    // The applied rows, and the time that they took.
    private double recentRows;
    private double recentTime;

    // The row limit before the last overshoot, and the replicas' time for that chunk. Both return to 0 once a smaller
    // chunk has shown whether the job had caused the overshoot.
    private double limitBeforeOvershoot;
    private double timeOfOvershoot;

    /** How long a chunk takes whatever its size, because of stalls or other writers. */
    private double timeOfOthers;

    private ReplicaChunkLimit(double lagThreshold) {
        this.threshold = Math.max(lagThreshold, LOWEST_THRESHOLD);
        this.limit = FIRST_ROWS * Math.max(1, threshold);
    }

    static ReplicaChunkLimit startingAt(double rowsPerSecond, double lagThreshold) {
        ReplicaChunkLimit started = new ReplicaChunkLimit(lagThreshold);
        started.limit = FEWEST_ROWS;
        started.allowSpeed(rowsPerSecond);
        return started;
    }

    /**
     * Creates the limit for a new statement. Its first chunks queue behind those of the earlier statements, and that wait must
     * not be taken for the replica's distance.
     *
     * @param lowestDelay the shortest time from the commit of an earlier chunk until the replicas had applied it
     */
    static ReplicaChunkLimit forStatement(double lowestDelay, double lagThreshold) {
        ReplicaChunkLimit started = new ReplicaChunkLimit(lagThreshold);
        started.lowestDelay = lowestDelay;
        return started;
    }

    double lowestDelay() {
        return lowestDelay;
    }

    /** Raises the limit to a speed that the replicas have shown. The limit never falls below that speed again. */
    void allowSpeed(double rowsPerSecond) {
        fewestRows = Math.max(fewestRows, rowsPerSecond * SHARE_OF_THRESHOLD * threshold);
        limit = Math.max(limit, fewestRows);
    }

    /** Returns the most rows that the next chunk should change. */
    public double rows() {
        return limit;
    }

    void recordChunk(long changedRows, double now) {
        unapplied.add(changedRows, now);
    }

    /** Whether the job must wait for the replicas. Rows that are on their way to a distant replica do not count. */
    public boolean isQueueFull() {
        double chunks = QUEUED_CHUNKS + distance / (SHARE_OF_THRESHOLD * threshold);
        return unapplied.countRows() > chunks * limit;
    }

    /** Whether the limit holds the job back, so that a new reading of the lag is worth a request. */
    public boolean needsLag() {
        return isQueueFull()
                || (unapplied.countChunks() > 1 && unapplied.newest().rows() > limit / 2);
    }

    /**
     * Records that the replicas have applied everything that is older than the lag.
     *
     * @param waited for how long the job has waited for the replicas since the last call
     */
    public void recordLag(double lag, double waited, double now) {
        waitedTime += waited;
        List<Chunk> applied = unapplied.removeApplied(lag, now);
        if (applied.isEmpty()) {
            return;
        }
        Chunk newest = applied.getLast();
        lowestDelay = Math.min(lowestDelay, now - newest.committedAt());
        distance = Math.min(lag, lowestDelay - RESOLUTION);
        LongSummaryStatistics rows = applied.stream().mapToLong(Chunk::rows).summaryStatistics();
        double elapsed = now - Math.max(appliedAt, applied.getFirst().committedAt() + distance);
        // The replicas may have been idle between these chunks, or while the job paused for another reason.
        double byNewestChunk = (now - newest.committedAt() - distance) * rows.getSum() / newest.rows();
        double byWaits = waitedTime + lag - distance + RESOLUTION;
        double time = Math.min(elapsed, Math.min(byNewestChunk, byWaits));
        appliedAt = now;
        waitedTime = 0;
        recentRows = MEMORY_OF_SPEED * recentRows + rows.getSum();
        recentTime = MEMORY_OF_SPEED * recentTime + time;
        adjustLimit(rows.getMax(), time * rows.getMax() / rows.getSum());
    }

    private void adjustLimit(long chunkRows, double chunkTime) {
        timeOfOthers *= MEMORY_OF_OTHERS;
        double allowedTime = SHARE_OF_THRESHOLD * threshold;
        if (limitBeforeOvershoot > 0 && chunkRows < 2 * limit) {
            if (chunkTime > timeOfOvershoot / 2) {
                limit = limitBeforeOvershoot;
                timeOfOthers = chunkTime;
            }
            limitBeforeOvershoot = 0;
            timeOfOvershoot = 0;
        } else if (chunkTime > OVERSHOOT * threshold + timeOfOthers) {
            limitBeforeOvershoot = Math.max(limitBeforeOvershoot, limit);
            timeOfOvershoot = chunkTime;
            limit = Math.max(fewestRows, chunkRows * allowedTime / chunkTime);
            recentRows = 0;
            recentTime = 0;
        } else if (recentRows > chunkRows) {
            // A single chunk's delay may be mostly network latency, so the limit rises only after several chunks.
            limit = Math.max(limit, recentRows * allowedTime / Math.max(RESOLUTION, recentTime));
        }
    }
}
