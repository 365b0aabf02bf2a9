package dev.freno.core.backlog;

import dev.freno.core.store.InstanceKey;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.DoubleSummaryStatistics;

/**
 * Models one replica as a queue that the primary's writes fill, and that drains at the replica's {@link ApplySpeed}.
 * Each new position of the replica corrects the model. Not thread-safe.
 */
public final class BacklogEstimator {
    /** The most unapplied writes that are kept apart. Further writes are added to the newest one. */
    static final int MAX_WRITES = 1_000;

    /** The queue's limit, as a share of the time between the usual delay and the threshold. */
    private static final double LIMIT = 0.5;

    /** A delay that exceeds the usual delay by up to this share of the threshold can be an error of measurement. */
    private static final double NOISE = 0.2;

    /** The share of the usual delay, less one write's time to apply, that counts as transit. The rest may be work. */
    private static final double TRANSIT = 0.66;

    /** The same heartbeat, read again, gives an instant that differs by up to this many seconds. */
    private static final double MIN_STEP = 0.02;

    private final InstanceKey host;
    private final double threshold;
    private final double noise;
    private final Deque<Write> unapplied = new ArrayDeque<>();
    /** The usual time between two steps of the replica's position. */
    private final UsualDelay usualStep = new UsualDelay();

    private final ApplySpeed speed = new ApplySpeed();
    private final UsualDelay usualDelay = new UsualDelay();
    private double queueEmptyAt = Double.NEGATIVE_INFINITY;
    private double progressAt = Double.NEGATIVE_INFINITY;
    /** The replica's latest position. It also advances through writes from before the first count. */
    private Position position = new Position(Double.NEGATIVE_INFINITY, Double.NEGATIVE_INFINITY);

    private double drainUntil = Double.NEGATIVE_INFINITY;
    private boolean isOverdue;
    /** Since when the backlog has held jobs although the lag was below the threshold. */
    private double heldSince = Double.POSITIVE_INFINITY;
    /** When the backlog was last full while {@link #isGuess} was false. Each refill within seconds renews this time. */
    private double provenFullAt = Double.NEGATIVE_INFINITY;

    private record Position(double appliedUntil, double reachedAt) {}

    private record Write(double bytes, double countedAt) {}

    /** @param threshold the lag threshold; positive */
    public BacklogEstimator(InstanceKey host, double threshold) {
        this.host = host;
        this.threshold = threshold;
        this.noise = Math.max(NOISE * threshold, UsualDelay.RESOLUTION);
    }

    /** Records the bytes that the primary has written since its previous count. */
    public void recordWrite(double bytes, double countedAt) {
        if (bytes > 0) {
            double merged = unapplied.size() < MAX_WRITES ? 0 : unapplied.removeLast().bytes;
            unapplied.add(new Write(merged + bytes, countedAt));
            enqueue(bytes, countedAt);
        }
    }

    public boolean hasUnappliedWrites() {
        return !unapplied.isEmpty();
    }

    private void enqueue(double bytes, double countedAt) {
        queueEmptyAt = Math.max(queueEmptyAt, countedAt) + bytes / speed.bytesPerSecond(countedAt);
    }

    /** Records a probe of the replica, which has applied everything that was written until {@code appliedUntil}. */
    public void recordProgress(double appliedUntil, double now) {
        double advance = appliedUntil - position.appliedUntil;
        if (advance > MIN_STEP) {
            position = new Position(appliedUntil, now);
            if (!unapplied.isEmpty() && unapplied.element().countedAt <= appliedUntil) {
                releaseWrites(appliedUntil, advance, now);
            }
        }
        isOverdue = !unapplied.isEmpty() && now > nextStepDueAt();
        Backlog backlog = estimate(now);
        provenFullAt = backlog.isFull() && !backlog.isGuess() ? now : provenFullAt;
        boolean isHeld = backlog.isFull() && now - appliedUntil < threshold;
        heldSince = isHeld ? Math.min(heldSince, now) : Double.POSITIVE_INFINITY;
    }

    /** Bytes are not cost: a small statement can keep the replica busy for long. So jobs also wait for a late step. */
    private double nextStepDueAt() {
        double oldestAt = unapplied.element().countedAt;
        DoubleSummaryStatistics writesOfStep = unapplied.stream()
                .takeWhile(write -> write.countedAt <= oldestAt + usualStep.seconds() + noise / 2)
                .mapToDouble(Write::bytes)
                .summaryStatistics();
        // While the speed is only assumed, allow time for the largest write alone. Otherwise, each of many small writes
        // would postpone the deadline.
        double bytesOfStep = speed.isAssumed(oldestAt) ? writesOfStep.getMax() : writesOfStep.getSum();
        double beganAt = Math.max(progressAt, oldestAt + usualDelay.seconds());
        return beganAt + longestStep() + bytesOfStep / speed.bytesPerSecond(oldestAt) + noise;
    }

    private double longestStep() {
        return 1.5 * usualStep.seconds();
    }

    /** @param advance the seconds of the primary's time that this step of the position covers */
    private void releaseWrites(double appliedUntil, double advance, double now) {
        double oldestAt = unapplied.element().countedAt;
        double newestAt = oldestAt;
        double bytes = 0;
        double largestWrite = 0;
        while (!unapplied.isEmpty() && unapplied.element().countedAt <= appliedUntil) {
            Write write = unapplied.remove();
            newestAt = write.countedAt;
            bytes += write.bytes;
            largestWrite = Math.max(largestWrite, write.bytes);
        }
        double busyTime = now - Math.max(progressAt, estimateArrival(oldestAt, largestWrite, now));
        usualStep.record(now - progressAt, threshold, now);
        progressAt = now;

        if (newestAt - heldSince > threshold) {
            // Jobs had been held for a whole threshold before this write, so its delay is no queue of theirs. Without
            // this rule, a job has a third of its speed for eight thresholds after a replica has become distant.
            usualDelay.forgetDelays();
            heldSince = now;
        }
        double drainTime = usualDelay.record(now - newestAt, threshold, now);
        double queuedFor = now - newestAt - usualDelay.seconds();

        // A replica that has only stalled catches up in one step. If a step covers less than half of the time that its
        // writes have queued, the replica is slower than assumed. Scene: singleRowsOfManyWorkersAreHeldEarly.
        boolean isCreeping = speed.isAssumed(now) && queuedFor > Math.max(UsualDelay.RESOLUTION, 2 * advance);
        // A write can also wait for the next step of a position that advances rarely, such as a heartbeat.
        boolean wasBehind = isCreeping || queuedFor > Math.max(noise, longestStep());
        boolean isDistant = usualDelay.seconds() > 2 * UsualDelay.RESOLUTION;
        speed.recordStep(bytes, busyTime, now - oldestAt - usualDelay.seconds(), wasBehind, isDistant, now);

        if (wasBehind) {
            drainUntil = Math.max(drainUntil, now + drainTime);
        }
        queueEmptyAt = newestAt + queuedFor;
        unapplied.forEach(write -> enqueue(write.bytes, write.countedAt));
    }

    /** A distant replica is idle while writes are on their way, so that time must not lower its speed. */
    private double estimateArrival(double writtenAt, double bytes, double now) {
        double delay = Math.min(now - writtenAt, usualDelay.seconds());
        return writtenAt + TRANSIT * Math.max(0, delay - bytes / speed.bytesPerSecond(now));
    }

    public Backlog estimate(double now) {
        double unappliedBytes = unapplied.stream().mapToDouble(Write::bytes).sum();
        double queue = Math.max(0, queueEmptyAt - now);
        double limit = Math.max(LIMIT * (threshold - usualDelay.seconds()), noise);
        boolean mustWait = isOverdue || (now < drainUntil && queue > 0);
        double busyFor = unapplied.isEmpty() ? 0 : now - Math.max(progressAt, unapplied.element().countedAt);
        boolean isStalled = Math.min(busyFor - usualDelay.seconds(), now - position.reachedAt)
                > Math.min(longestStep(), threshold) + UsualDelay.RESOLUTION;
        return new Backlog(
                host,
                unappliedBytes,
                Math.max(unappliedBytes / speed.bytesPerSecond(now), isOverdue || isStalled ? busyFor : 0),
                unapplied.isEmpty() ? 0 : usualDelay.seconds() + queue,
                Math.max(queue / limit, mustWait ? 1 : 0),
                (queue >= limit || mustWait) && isGuess(mustWait, limit, now),
                isStalled ? now - position.reachedAt : 0,
                usualDelay.seconds(),
                usualStep.seconds(),
                speed.bytesPerSecond(now));
    }

    /**
     * Returns whether the replica's next position may show that a full backlog was a false alarm. That is so if its speed
     * is not known, or if the lag is so low that a short stall may be the cause, which also lowers the measured speed.
     *
     * <p>A job that rests after a refusal is better served by a late answer, but gh-ost keeps writing while its check is
     * unanswered. So further writes end a guess, and a backlog that fills again within seconds is none. Scenes:
     * {@code shortStallsHardlyRefuseALightJob} and {@code ghostWithRareChunksIsRefusedWithoutDelay}.
     */
    private boolean isGuess(boolean mustWait, double limit, double now) {
        if (now - provenFullAt < 3 && !speed.isAssumed(now)) {
            return false;
        }
        double resolution = UsualDelay.RESOLUTION;
        boolean mayBeFaster = !mustWait && !speed.isKnown(now);
        if (mayBeFaster && workAfter(findWhenFilled(limit, now) + resolution / 2, now) < resolution) {
            return true;
        }
        boolean mayHaveStalled = now - position.appliedUntil < Math.min(limit, 5 * resolution);
        // Running chunks still commit after the hold has begun, and the application never stops.
        double runningChunksEndAt = heldSince + resolution / 5;
        double workOfApplication = Math.max(resolution / 2, (queueEmptyAt - now) / 10);
        return mayHaveStalled && workAfter(runningChunksEndAt, now) < workOfApplication;
    }

    /** Returns when the write was counted with which the unapplied writes reached the limit. */
    private double findWhenFilled(double limit, double now) {
        double work = 0;
        for (Write write : unapplied) {
            work += write.bytes / speed.bytesPerSecond(now);
            if (work >= limit) {
                return write.countedAt;
            }
        }
        return now;
    }

    /**
     * Returns the replica's time for the writes that were counted after an instant. The largest count is left out,
     * because a batch that was allowed before can be committed or counted late.
     */
    private double workAfter(double instant, double now) {
        DoubleSummaryStatistics bytes = unapplied.stream()
                .filter(write -> write.countedAt > instant)
                .mapToDouble(Write::bytes)
                .summaryStatistics();
        return (bytes.getSum() - Math.max(0, bytes.getMax())) / speed.bytesPerSecond(now);
    }
}
