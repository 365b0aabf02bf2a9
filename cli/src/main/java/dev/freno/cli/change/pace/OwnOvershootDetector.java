package dev.freno.cli.change.pace;

import dev.freno.cli.change.pace.UnappliedChunks.Chunk;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Finds out whether a job's own chunks have put a replica beyond the lag threshold. They have if the queued rows take longer
 * than the threshold even at the replicas' best recent speed. After a stall, or another writer's large transaction, that
 * speed is high, because the chunks before or after it were applied quickly.
 *
 * <p>Pure: all times are parameters, in seconds. Not thread-safe.
 */
final class OwnOvershootDetector {
    /** How many measurements of the replicas' speed are kept. A stall can lower two in a row, so a third one is needed. */
    private static final int REMEMBERED_SPEEDS = 3;

    /** With fewer measurements, one stall can have lowered them all, so the rows must take this multiple of the threshold. */
    private static final double EARLY_MARGIN = 1.5;

    /** A lag that reaches this share of another one is about as high. */
    private static final double SIMILAR_LAG = 0.8;

    /** If the lag is as high again within this multiple of the threshold, the size of the chunks was not its cause. */
    private static final double THRESHOLDS_OF_TRIAL = 10;

    /** Such a lag is then tolerated for this multiple of the threshold, after which its other cause may have ended. */
    private static final double THRESHOLDS_UNTIL_NEXT_TRIAL = 60;

    private record Peak(double lag, double validUntil) {
        static final Peak NONE = new Peak(0, Double.NEGATIVE_INFINITY);
    }

    /** @param committedAt when the first of the measured chunks was committed */
    private record Speed(double rowsPerSecond, double committedAt) {}

    /** What a reading of the lag has shown. */
    enum Finding {
        NOTHING,
        OWN_OVERSHOOT,
        /** The smaller chunks after an overshoot were just as late, as on a delayed replica, or beside a heavy writer. */
        SMALLER_CHUNKS_DO_NOT_HELP
    }

    private final double threshold;
    private final UnappliedChunks unapplied = new UnappliedChunks();
    private final Deque<Speed> speeds = new ArrayDeque<>();
    private double appliedAt = Double.NEGATIVE_INFINITY;
    private double statementStartedAt = Double.NEGATIVE_INFINITY;
    private double lowestDelay = Double.POSITIVE_INFINITY;
    private double provenSpeed;

    // The highest lag, and the most queued rows, of the current overshoot; 0 if there is none.
    private double peakLag;
    private long peakRows;

    /** The last overshoot that was blamed on the job. */
    private Peak own = Peak.NONE;

    /** The last overshoot that smaller chunks did not lower. */
    private Peak unavoidable = Peak.NONE;

    OwnOvershootDetector(double threshold) {
        this.threshold = threshold;
    }

    /** Earlier chunks still count for an overshoot, but their speed does not apply to the new statement's rows. */
    void startStatement(double now) {
        statementStartedAt = now;
        provenSpeed = 0;
    }

    void recordChunk(long changedRows, double now) {
        unapplied.add(changedRows, now);
    }

    boolean isInOvershoot() {
        return peakLag > 0;
    }

    boolean needsLag() {
        return isInOvershoot() || unapplied.countChunks() > 0;
    }

    /** Returns the replicas' best recent speed with the current statement, in rows a second; 0 if it is unknown. */
    double bestSpeed() {
        return bestSpeedSince(statementStartedAt);
    }

    private double bestSpeedSince(double instant) {
        return speeds.stream()
                .filter(speed -> speed.committedAt() > instant)
                .mapToDouble(Speed::rowsPerSecond)
                .max()
                .orElse(0);
    }

    /** Returns the rows a second that the replicas have at least reached with the chunks that they have applied last. */
    double provenSpeed() {
        return provenSpeed;
    }

    /** Returns the shortest time from the commit of a chunk until it was found applied. */
    double lowestDelay() {
        return lowestDelay;
    }

    /** Judges an overshoot at its end, when the replicas have shown how fast they apply the queued chunks. */
    Finding recordLag(double lag, double now) {
        List<Chunk> applied = unapplied.removeApplied(lag, now);
        if (!applied.isEmpty()) {
            recordSpeed(applied, now);
        }
        if (lag > threshold) {
            peakLag = Math.max(peakLag, lag);
            peakRows = Math.max(peakRows, unapplied.countRows());
        } else if (isInOvershoot()) {
            Finding finding = judgeOvershoot(now);
            peakLag = 0;
            peakRows = 0;
            return finding;
        }
        return Finding.NOTHING;
    }

    private void recordSpeed(List<Chunk> applied, double now) {
        double rows = applied.stream().mapToDouble(Chunk::rows).sum();
        double committedAt = applied.getFirst().committedAt();
        double delay = now - committedAt;
        double time = Math.min(delay, now - appliedAt);
        provenSpeed = committedAt > statementStartedAt ? rows / delay : 0;
        lowestDelay = Math.min(lowestDelay, now - applied.getLast().committedAt());
        appliedAt = now;
        speeds.add(new Speed(rows / Math.max(UnappliedChunks.RESOLUTION, time), committedAt));
        if (speeds.size() > REMEMBERED_SPEEDS) {
            speeds.remove();
        }
    }

    private Finding judgeOvershoot(double now) {
        double beganAt = now - peakLag;
        if (beganAt < own.validUntil() && peakLag > SIMILAR_LAG * own.lag()) {
            unavoidable = new Peak(Math.min(peakLag, own.lag()), now + THRESHOLDS_UNTIL_NEXT_TRIAL * threshold);
            own = Peak.NONE;
            return Finding.SMALLER_CHUNKS_DO_NOT_HELP;
        }
        boolean isUnavoidable = beganAt < unavoidable.validUntil() && SIMILAR_LAG * peakLag < unavoidable.lag();
        double allowedTime = speeds.size() < REMEMBERED_SPEEDS ? EARLY_MARGIN * threshold : threshold;
        if (speeds.isEmpty() || peakRows <= allowedTime * bestSpeedSince(Double.NEGATIVE_INFINITY) || isUnavoidable) {
            return Finding.NOTHING;
        }
        own = new Peak(peakLag, now + THRESHOLDS_OF_TRIAL * threshold);
        return Finding.OWN_OVERSHOOT;
    }
}
