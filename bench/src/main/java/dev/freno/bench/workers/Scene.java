package dev.freno.bench.workers;

import java.util.List;
import java.util.OptionalDouble;
import java.util.Set;

/** One workload of {@link Scenes} or {@link InsertScenes}. Immutable. */
public record Scene(String name, Servers servers, Set<Condition> conditions, List<Job> jobs) {
    /** The share of a run after which a scene changes: 15 of 40 seconds. */
    static final double TURNING_POINT = 0.375;

    /** The share of a run after which a slowed or stalled replica recovers: 28 of 40 seconds. */
    static final double RECOVERY_POINT = 0.7;

    /** How a scene differs from one node that watches a replica which is slower than the workers. */
    enum Condition {
        /** Chunks do not sleep on the replica, and its link has no limit. */
        HEALTHY,
        /** The limited link carries 0.5 MB a second instead of 2, so that a small machine can overload it. */
        NARROW_LINK,
        /** The binary log reaches the replica 0.6 seconds late. */
        DISTANT,
        /** The store's metric is {@code Seconds_Behind_Master}. */
        WHOLE_SECONDS,
        /** The replica has a third of its speed between the turning point and the recovery point. */
        SLOWING,
        /** The replica applies nothing between the turning point and the recovery point. */
        STALL,
        /** The leader of three nodes is killed at the turning point. */
        LEADER_KILLED,
        /** The store's configuration is changed and reloaded at the turning point. */
        RELOAD
    }

    Scene with(Condition... others) {
        return new Scene(name, servers, Set.of(others), jobs);
    }

    Scene on(Servers others) {
        return new Scene(name, others, conditions, jobs);
    }

    boolean has(Condition condition) {
        return conditions.contains(condition);
    }

    long linkBytesPerSecond() {
        if (has(Condition.HEALTHY)) {
            return Long.MAX_VALUE;
        }
        return has(Condition.NARROW_LINK) ? 500_000 : 2_000_000;
    }

    List<String> appsWith(Job.Habit habit) {
        return jobs.stream().filter(job -> job.habit() == habit).map(Job::app).toList();
    }

    /** Returns the share of a run after which the workers could return to full speed, if the scene disturbs them. */
    OptionalDouble endOfDisturbance() {
        if (has(Condition.SLOWING) || has(Condition.STALL)) {
            return OptionalDouble.of(RECOVERY_POINT);
        }
        return has(Condition.LEADER_KILLED) || has(Condition.RELOAD)
                ? OptionalDouble.of(TURNING_POINT)
                : OptionalDouble.empty();
    }
}
