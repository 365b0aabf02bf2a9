package dev.freno.server.group.raft.ratis;

import java.time.Duration;

/**
 * The limits and intervals of a raft group.
 *
 * @param tick the interval of housekeeping and of lease renewals
 * @param commandTimeout the time after which a command's outcome is reported as unknown
 * @param maxInFlight the maximum number of commands without an outcome; further commands are rejected
 * @param dropExpiredEvery the interval of checks for expired rules
 * @param snapshotEvery the interval at which a snapshot is taken, if there are new commands
 * @param snapshotThreshold the number of log entries that triggers a snapshot immediately
 * @param heartbeatEvery the longest time that a multi-node group goes without a new log entry
 * @param electionTimeout the minimum time without a leader before a follower may start an election
 */
public record RaftTuning(
        Duration tick,
        Duration commandTimeout,
        int maxInFlight,
        Duration dropExpiredEvery,
        Duration snapshotEvery,
        int snapshotThreshold,
        Duration heartbeatEvery,
        Duration electionTimeout) {
    public static final RaftTuning DEFAULT = new RaftTuning(
            Duration.ofMillis(50),
            Duration.ofSeconds(3),
            1000,
            Duration.ofSeconds(2),
            Duration.ofMinutes(1),
            1000,
            Duration.ofSeconds(20),
            Duration.ofMillis(250));

    /** Returns the time that one follower gets to take over leadership: 700 ms by default. */
    public Duration transferTimeout() {
        return electionTimeout.multipliedBy(14).dividedBy(5);
    }

    /** Returns the time that all followers together get to take over leadership: 2 s by default. */
    public Duration handOverTimeout() {
        return electionTimeout.multipliedBy(8);
    }
}
