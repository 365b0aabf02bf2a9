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

    /** Progress is seen up to a probe late, so the speed is measured over at least this many seconds. */
    private static final double MIN_SPAN = 0.1;

    /** A speed that no writes have confirmed for this many seconds may stem from cheaper writes than the next ones. */
    private static final double MEMORY = 30;

    /** For this many seconds after the replica was behind, its speed is known, and measurements are averaged. */
    private static final double KNOWN_FOR = 2;

    /** A measurement that differs from the known speed by more than this factor shows another kind of writes. */
    private static final double MAX_SCATTER = 2.5;

    private static final int MAX_STEPS = 100;

    /** The replica's latest steps of progress, newest first. */
    private final Deque<Step> steps = new ArrayDeque<>();

    private double bytesPerSecond = ASSUMED;
    private double behindAt = Double.NEGATIVE_INFINITY;
    private double confirmedAt = Double.NEGATIVE_INFINITY;

    private record Step(double bytes, double busyTime) {}

    public double bytesPerSecond(double now) {
        return now - confirmedAt > MEMORY ? ASSUMED : bytesPerSecond;
    }

    /**
     * Records that the replica has applied further bytes.
     *
     * @param busyTime the longest time that the replica can have spent on these bytes
     * @param behindFor for how long the replica has certainly had a queue of writes; 0 if it keeps up
     */
    public void recordStep(double bytes, double busyTime, double behindFor, double now) {
        steps.addFirst(new Step(bytes, busyTime));
        if (steps.size() > MAX_STEPS) {
            steps.removeLast();
        }
        boolean isKnown = now - behindAt < KNOWN_FOR;
        double before = bytesPerSecond(now);
        double measured = measureOver(Math.max(behindFor, isKnown ? 2 * MIN_SPAN : MIN_SPAN), behindFor > 0);
        if (behindFor > 0 || measured > before / MAX_SCATTER) {
            boolean isScatter = isKnown && measured < MAX_SCATTER * before && measured > before / MAX_SCATTER;
            double change = behindFor > 0 ? measured - before : Math.max(0, measured - before);
            bytesPerSecond = before + change * (isScatter ? Math.min(1, busyTime) : 1);
            confirmedAt = now;
        }
        if (behindFor > 0) {
            behindAt = now;
        }
    }

    /** Returns the mean speed in the latest steps if the replica was behind, and otherwise its best speed in them. */
    private double measureOver(double seconds, boolean wasBehind) {
        double bytes = 0;
        double busyTime = 0;
        double best = 0;
        for (Step step : steps) {
            bytes += step.bytes;
            busyTime += step.busyTime;
            best = Math.max(best, bytes / Math.max(busyTime, seconds));
            if (busyTime >= seconds) {
                break;
            }
        }
        return wasBehind ? bytes / busyTime : best;
    }
}
