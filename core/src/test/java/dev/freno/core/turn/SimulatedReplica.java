package dev.freno.core.turn;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * A replica that commits in the primary's order. As with MySQL's logical clock, its appliers overlap only those
 * transactions that overlapped on the primary.
 */
final class SimulatedReplica {
    private final double[] applierFreeAt;
    private final Deque<Commit> unapplied = new ArrayDeque<>();
    private double busyUntil = Double.NEGATIVE_INFINITY;
    private int commits;

    private record Commit(double committedAt, double appliedAt) {}

    SimulatedReplica(int appliers) {
        applierFreeAt = new double[appliers];
        Arrays.fill(applierFreeAt, busyUntil);
    }

    double busyUntil() {
        return busyUntil;
    }

    /** Receives a transaction, and returns when it will have been applied. */
    double receive(double beganAt, double committedAt, double distance, double cost) {
        int applier = commits++ % applierFreeAt.length;
        double start = Math.max(applierFreeAt[applier], committedAt + distance);
        if (applierFreeAt.length > 1) {
            for (Commit earlier : unapplied.reversed()) {
                if (earlier.committedAt <= beganAt) {
                    start = Math.max(start, earlier.appliedAt);
                    break;
                }
            }
        }
        busyUntil = Math.max(busyUntil, start + cost);
        applierFreeAt[applier] = busyUntil;
        unapplied.add(new Commit(committedAt, busyUntil));
        return busyUntil;
    }

    /** Returns the commit time of the oldest transaction that the replica lacks; infinity if it lacks none. */
    double oldestUnapplied(double now) {
        while (!unapplied.isEmpty() && unapplied.element().appliedAt <= now) {
            unapplied.remove();
        }
        return unapplied.isEmpty() ? Double.POSITIVE_INFINITY : unapplied.element().committedAt;
    }
}
