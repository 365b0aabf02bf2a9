package dev.freno.core.backlog;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The bytes that a replica applies in a second. A replica that keeps up may be faster than it shows, so its progress
 * only raises the estimate. A replica that is behind shows its true speed.
 */
public final class ApplySpeed {
    /** The speed of a slow replica. A faster replica disproves it with the first writes of a job. */
    private static final double ASSUMED = 1e6;

    /**
     * A speed that no writes have confirmed for this many seconds is forgotten. Otherwise, a job with costly rows would
     * start at the speed of the cheap job before it, and overshoot.
     */
    private static final double MEMORY = 1.5;

    /** A speed below the assumed one is kept longer, or each batch of small, slow statements would overshoot anew. */
    private static final double LONG_MEMORY = 30;

    /** A measurement that differs from the known speed by more than this factor shows another kind of writes. */
    private static final double MAX_SCATTER = 2.5;

    /** The replica's latest steps of progress, newest first. */
    private final Deque<Step> steps = new ArrayDeque<>();

    private double bytesPerSecond = ASSUMED;
    private double behindAt = Double.NEGATIVE_INFINITY;
    private double expiresAt = Double.NEGATIVE_INFINITY;

    private record Step(double bytes, double busyTime, double queueTime) {}

    public double bytesPerSecond(double now) {
        return isAssumed(now) ? ASSUMED : bytesPerSecond;
    }

    /** Returns whether the replica has just been behind. Otherwise, it may be much faster than the estimate. */
    boolean isKnown(double now) {
        return now - behindAt < MEMORY;
    }

    /** Returns whether the speed is the default, because no recent write has given a measurement or a lower bound. */
    boolean isAssumed(double now) {
        return now >= expiresAt;
    }

    /**
     * Records that the replica has applied further bytes.
     *
     * @param busyTime the time since the previous step, or since the first of these bytes have arrived
     * @param queueTime for how long the oldest of these bytes have queued. The replica's position advances only after a
     *     whole burst, so the speed is measured over at least that time
     * @param isBehind whether the replica certainly still has a queue of writes
     * @param reportsLate whether the replica reports too late to disprove the assumed speed while a check waits. Its speed
     *     is then kept long, too. Scene: {@code batchesAreNotRefusedBesideADistantReplica}
     */
    public void recordStep(
            double bytes, double busyTime, double queueTime, boolean isBehind, boolean reportsLate, double now) {
        if (isAssumed(now)) {
            steps.clear();
        }
        steps.addFirst(new Step(bytes, busyTime, queueTime));
        boolean isKnown = isKnown(now);
        double before = bytesPerSecond(now);
        double span = Math.max(queueTime, (isKnown ? 2 : 1) * UsualDelay.RESOLUTION);
        keepStepsOfLast(span);
        double measured = measureOver(span, isBehind);
        if (isBehind || measured > before / MAX_SCATTER) {
            boolean isScatter = isKnown && measured < MAX_SCATTER * before && measured > before / MAX_SCATTER;
            double change = isBehind ? measured - before : Math.max(0, measured - before);
            bytesPerSecond = before + change * (isScatter ? Math.min(1, busyTime) : 1);
            // With large chunks or a rare heartbeat, the next confirmation takes as long as this one.
            expiresAt = now + busyTime + (bytesPerSecond < ASSUMED || reportsLate ? LONG_MEMORY : MEMORY);
        }
        if (isBehind) {
            behindAt = now;
        }
    }

    private void keepStepsOfLast(double seconds) {
        double busyTime = steps.stream().mapToDouble(Step::busyTime).sum();
        while (busyTime - steps.getLast().busyTime >= seconds) {
            busyTime -= steps.removeLast().busyTime;
        }
    }

    /** Returns the mean speed in the latest steps if the replica was behind, and otherwise its best speed in them. */
    private double measureOver(double seconds, boolean wasBehind) {
        double bytes = 0;
        double busyTime = 0;
        double best = 0;
        double span = seconds;
        for (Step step : steps) {
            bytes += step.bytes;
            busyTime += step.busyTime;
            span = Math.max(span, Math.max(busyTime, step.queueTime));
            best = Math.max(best, bytes / span);
        }
        return wasBehind ? bytes / busyTime : best;
    }
}
