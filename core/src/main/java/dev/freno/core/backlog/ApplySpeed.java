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

    /** A speed that no writes have confirmed for this many seconds may stem from cheaper writes than the next ones. */
    private static final double MEMORY = 30;

    /** For this many seconds after the replica was behind, its speed is known, and measurements are averaged. */
    private static final double KNOWN_FOR = 2;

    /** A measurement that differs from the known speed by more than this factor shows another kind of writes. */
    private static final double MAX_SCATTER = 2.5;

    /** After this many seconds without writes near the estimated speed, the next writes may be another job's. */
    private static final double PAUSE = 1;

    private static final int MAX_STEPS = 100;

    /** The replica's latest steps of progress, newest first. */
    private final Deque<Step> steps = new ArrayDeque<>();

    private double bytesPerSecond = ASSUMED;
    private double speedWhileBehind = ASSUMED;
    private double behindAt = Double.NEGATIVE_INFINITY;
    private double confirmedAt = Double.NEGATIVE_INFINITY;

    private record Step(double bytes, double busyTime, double queueTime) {}

    public double bytesPerSecond(double now) {
        if (now - confirmedAt > MEMORY) {
            return ASSUMED;
        }
        // One fast moment of a replica that has recently been behind shows little about the writes after a pause.
        boolean isDoubtful = now - confirmedAt > PAUSE && now - behindAt < MEMORY;
        return isDoubtful ? Math.min(bytesPerSecond, Math.max(ASSUMED, speedWhileBehind)) : bytesPerSecond;
    }

    /**
     * Records that the replica has applied further bytes.
     *
     * @param busyTime the time since the previous step, or since the first of these bytes have arrived
     * @param queueTime for how long the oldest of these bytes have queued. The replica's position advances only after a
     *     whole burst, so the speed is measured over at least that time
     * @param isBehind whether the replica certainly still has a queue of writes
     */
    public void recordStep(double bytes, double busyTime, double queueTime, boolean isBehind, double now) {
        steps.addFirst(new Step(bytes, busyTime, queueTime));
        if (steps.size() > MAX_STEPS) {
            steps.removeLast();
        }
        boolean isKnown = now - behindAt < KNOWN_FOR;
        double before = bytesPerSecond(now);
        double measured = measureOver(Math.max(queueTime, (isKnown ? 2 : 1) * UsualDelay.RESOLUTION), isBehind);
        if (isBehind || measured > before / MAX_SCATTER) {
            boolean isScatter = isKnown && measured < MAX_SCATTER * before && measured > before / MAX_SCATTER;
            double change = isBehind ? measured - before : Math.max(0, measured - before);
            bytesPerSecond = before + change * (isScatter ? Math.min(1, busyTime) : 1);
            confirmedAt = now;
        }
        if (isBehind) {
            behindAt = now;
            speedWhileBehind = Math.min(before, bytesPerSecond);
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
            if (busyTime >= seconds) {
                break;
            }
        }
        return wasBehind ? bytes / busyTime : best;
    }
}
