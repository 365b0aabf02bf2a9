package dev.freno.core.position;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Converts replication positions into seconds of lag, by recording the primary's position over time. If a probe sent at
 * time {@code t} returned the position {@code P}, a replica that has applied {@code P} has everything that was
 * committed before {@code t}. Its lag is therefore at most the time since {@code t}. This needs only freno's own clock,
 * and no heartbeat writes.
 *
 * <p>Not thread-safe: use it from one thread, or under the owner's lock.
 */
public final class PrimaryPositionHistory {
    /**
     * When more positions of the primary than this are recorded, old ones are thinned out. At ten probes a second, that
     * happens after about three minutes.
     */
    static final int MAX_SAMPLES = 2_048;

    /**
     * Limits the memory for old positions of the primary: a position is dropped if the time since the previous position
     * is less than this fraction of the position's age. The fraction is doubled until enough are dropped.
     */
    private static final double THINNING_FRACTION = 0.005;

    private final List<Sample> samples = new ArrayList<>();
    private long newestNanos;

    /**
     * A position of the primary, and the period in which the primary stayed there.
     *
     * @param firstNanos a time before the primary first reported this position
     * @param completeNanos the latest time for which the position is known to contain all earlier commits
     */
    private record Sample(long firstNanos, long completeNanos, ReplicationPosition position) {}

    /** Returns an independent copy of the primary's recorded positions. */
    public PrimaryPositionHistory copy() {
        PrimaryPositionHistory copy = new PrimaryPositionHistory();
        copy.samples.addAll(samples);
        copy.newestNanos = newestNanos;
        return copy;
    }

    /** Records a position of the primary that contains everything committed before the probe was sent. */
    public void recordPosition(ReplicationPosition position, long probedNanos) {
        recordPosition(position, probedNanos, probedNanos);
    }

    /**
     * Records a position of the primary.
     *
     * @param probedNanos a time before the probe was sent, later than in the previous call
     * @param completeNanos a time for which the position contains all earlier commits
     */
    public void recordPosition(ReplicationPosition position, long probedNanos, long completeNanos) {
        newestNanos = probedNanos;
        if (!samples.isEmpty() && !position.isComparableWith(samples.getLast().position())) {
            samples.clear(); // The primary's new position is not comparable with the recorded ones.
        }
        boolean isIdle = !samples.isEmpty() && samples.getLast().position().contains(position);
        if (isIdle && !position.contains(samples.getLast().position())) {
            // The primary's position went backwards (log reset or restored backup), so the old samples are invalid.
            samples.clear();
            isIdle = false;
        }
        samples.add(new Sample(isIdle ? samples.removeLast().firstNanos() : completeNanos, completeNanos, position));
        if (samples.size() > MAX_SAMPLES) {
            thinOutSamples();
        }
    }

    /**
     * Drops samples that are close together relative to their age. The lag of a replica that is an hour behind is then
     * overestimated by some seconds, but never underestimated.
     */
    private void thinOutSamples() {
        for (double share = THINNING_FRACTION; samples.size() > MAX_SAMPLES * 3 / 4; share *= 2) {
            List<Sample> kept = new ArrayList<>(samples.size());
            for (Sample sample : samples) {
                long age = newestNanos - sample.completeNanos();
                if (kept.isEmpty() || sample.completeNanos() - kept.getLast().completeNanos() >= share * age) {
                    kept.add(sample);
                }
            }
            samples.clear();
            samples.addAll(kept);
        }
    }

    /** Returns the primary's latest position. Requires at least one sample. */
    public ReplicationPosition newestPosition() {
        return samples.getLast().position();
    }

    /** Returns the time of the last successful probe of the primary. Requires at least one sample. */
    public long newestSampleNanos() {
        return newestNanos;
    }

    /** Returns when the primary first reported the oldest recorded position. Requires at least one sample. */
    public long oldestSampleNanos() {
        return samples.getFirst().firstNanos();
    }

    /**
     * Returns the latest time for which a replica has applied all earlier commits of the primary. The result is empty
     * if the replica has not even reached the oldest sample: its lag is then at least the time since
     * {@link #oldestSampleNanos}.
     */
    public OptionalLong replicaCaughtUpToNanos(ReplicationPosition applied) {
        int covered = countSamplesAppliedByReplica(applied);
        return covered == 0
                ? OptionalLong.empty()
                : OptionalLong.of(samples.get(covered - 1).completeNanos());
    }

    /**
     * Describes a gap in a replica's transactions, such as a hole in its GTID set, that keeps the replica from reaching
     * the next recorded position of the primary. Returns null if there is none. See {@link ReplicationPosition#describeTransactionGap}.
     */
    public @Nullable String describeTransactionGap(ReplicationPosition applied) {
        int covered = countSamplesAppliedByReplica(applied);
        return covered == samples.size()
                ? null
                : applied.describeTransactionGap(samples.get(covered).position());
    }

    private int countSamplesAppliedByReplica(ReplicationPosition applied) {
        // Binary search for the newest recorded position that the replica has applied, which works because each
        // position contains the earlier ones. After a failover, a replica may not be known to contain the old primary's
        // positions. Its lag is then overestimated, never underestimated.
        int rest = samples.size();
        int covered = applied.contains(newestPosition()) ? rest : 0; // Shortcut, because most replicas are caught up.
        while (covered < rest) {
            int middle = (covered + rest) >>> 1;
            if (applied.contains(samples.get(middle).position())) {
                covered = middle + 1;
            } else {
                rest = middle;
            }
        }
        return covered;
    }
}
