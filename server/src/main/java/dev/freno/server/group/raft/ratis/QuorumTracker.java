package dev.freno.server.group.raft.ratis;

import dev.freno.server.group.LeaderLease;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Determines until when no other node can act as leader, as the basis of the leader lease. A voter that accepts a
 * message in this node's term had not voted in a later term when the message was created, and does not vote during the
 * {@link VotePromise} that the message asks for. A successor needs the vote of one such voter, and then waits for
 * {@link #NEW_LEADER_WAIT}. Each renewal request triggers heartbeats, and a reply counts for the latest request that
 * preceded its message.
 *
 * <p>A Ratis read cannot serve as this proof: if nothing was committed since the previous read, version 3.3.0 answers
 * without contacting the followers.
 *
 * <p>Thread-safe.
 */
public final class QuorumTracker {
    /**
     * The duration of the leader lease without promises, counted from before the confirming heartbeats were sent. It
     * cannot grow, because a node of the previous release waits only this long.
     */
    public static final Duration LEASE = Duration.ofMillis(250);

    /**
     * How long a newly elected node waits before acting as leader: {@link #LEASE}, plus 10 % for clock drift. Its
     * voters may have followed the previous leader until the election.
     */
    public static final Duration NEW_LEADER_WAIT = LEASE.plus(LEASE.dividedBy(10));

    /**
     * The time without a reply after which a follower counts as unreachable: several times the slowest normal reply.
     */
    public static final Duration UNREACHABLE_AFTER = Duration.ofSeconds(2);

    /** The share of a promise that extends the lease. The rest allows for clock drift. */
    private static final int PROMISE_PERCENT = 90;

    /** A reply to an older renewal request is ignored. */
    private static final Duration OLDEST_REQUEST = Duration.ofSeconds(5);

    private final Listener events;
    private final Map<RaftPeerId, Follower> followers = new HashMap<>();
    /** See {@link PromiseFields}. */
    private volatile long promiseNumber = 1;

    /**
     * Receives new followers and lease confirmations. Called on Ratis threads under Ratis locks, so it must not block.
     */
    public interface Listener {
        /** Called when this leader starts replicating to a node, which may become a voter. */
        void onFollowerJoined();

        /**
         * Called when a majority of the raft members has confirmed this leader. The confirmation proves that no other
         * node acts as leader before {@code untilNanos}.
         */
        void onMajorityConfirmed(long untilNanos);
    }

    /**
     * The replication progress of one raft follower.
     *
     * @param sinceAnswer the time since the follower's last reply
     * @param entriesBehind the number of committed entries that the follower lacks; null until it reports its position
     */
    public record FollowerProgress(
            Duration sinceAnswer, @Nullable Long entriesBehind) {
        public boolean isReachable() {
            return sinceAnswer.compareTo(UNREACHABLE_AFTER) <= 0;
        }
    }

    private record RenewalRequest(long nanos, boolean asksForPromise) {}

    /** The leader's record of one follower during one raft term. */
    private static final class Follower {
        private final LogAppender appender;
        private final long term;

        /**
         * The recent lease renewal requests, keyed by the Ratis call id of the first message sent to this
         * follower after each request. A reply's call id thus shows which renewal it confirms.
         */
        private final NavigableMap<Long, RenewalRequest> renewalRequests = new TreeMap<>();

        private long confirmedUntilNanos = LeaderLease.DISTANT_PAST;
        private boolean reportedUnreachable;
        private boolean hasReplied;

        Follower(LogAppender appender, long term) {
            this.appender = appender;
            this.term = term;
        }

        FollowerProgress replicationProgress() {
            FollowerInfo follower = appender.getFollower();
            RaftLog log = appender.getServer().getRaftLog();
            long matchIndex = follower.getMatchIndex();
            // Ratis begins with a made-up reply that is one election timeout old.
            long madeUpMillis =
                    hasReplied ? 0 : appender.getServer().properties().maxRpcTimeoutMs();
            return new FollowerProgress(
                    Duration.ofMillis(
                            Math.max(0, follower.getLastRpcResponseTime().elapsedTimeMs() - madeUpMillis)),
                    matchIndex < 0 ? null : Math.max(0, log.getLastCommittedIndex() - matchIndex));
        }
    }

    public QuorumTracker(Listener events) {
        this.events = events;
    }

    /** Registers a follower for which Ratis has just created a log appender. */
    void registerFollower(LogAppender appender) {
        long term = appender.getServer().getInfo().getCurrentTerm();
        synchronized (this) {
            Follower follower = new Follower(appender, term);
            Follower before = followers.put(appender.getFollowerId(), follower);
            follower.reportedUnreachable = before != null && before.term == term && before.reportedUnreachable;
        }
        events.onFollowerJoined();
    }

    /** Returns whether this node replicates its log to any other node, including one that is not yet a voter. */
    public synchronized boolean hasFollowers() {
        return !activeFollowers().isEmpty();
    }

    private Collection<Follower> activeFollowers() {
        followers.values().removeIf(follower -> !follower.appender.isRunning());
        return followers.values();
    }

    /** Returns the followers that replied within the given time, starting with the one that has the longest log. */
    public synchronized List<RaftPeerId> responsiveFollowers(Duration within) {
        return activeFollowers().stream()
                .map(follower -> follower.appender.getFollower())
                .filter(follower -> follower.getLastRpcResponseTime().elapsedTimeMs() < within.toMillis())
                .sorted(Comparator.comparingLong(FollowerInfo::getMatchIndex).reversed())
                .map(FollowerInfo::getId)
                .toList();
    }

    /** Returns whether more than half of the members have log entries on disk that this leader has not flushed. */
    public synchronized boolean isMajorityAheadOfLeader() {
        List<LogAppender> ahead = activeFollowers().stream()
                .map(follower -> follower.appender)
                .filter(appender -> appender.getFollower().getMatchIndex()
                        > appender.getServer().getRaftLog().getFlushIndex())
                .toList();
        return !ahead.isEmpty()
                && ahead.size()
                        > ahead.getFirst()
                                        .getServer()
                                        .getRaftConf()
                                        .getCurrentPeers()
                                        .size()
                                / 2;
    }

    /** Returns the replication progress of each follower, by follower name. */
    public synchronized Map<String, FollowerProgress> replicationProgress() {
        return activeFollowers().stream()
                .collect(Collectors.toMap(
                        follower -> follower.appender.getFollowerId().toString(), Follower::replicationProgress));
    }

    /** Returns the followers that became unreachable (false) or reachable (true) since the previous call, by name. */
    public synchronized Map<String, Boolean> drainReachabilityChanges() {
        Map<String, Boolean> changes = new TreeMap<>();
        for (Follower follower : activeFollowers()) {
            boolean answers = follower.replicationProgress().isReachable();
            if (answers == follower.reportedUnreachable) {
                follower.reportedUnreachable = !answers;
                changes.put(follower.appender.getFollowerId().toString(), answers);
            }
        }
        return changes;
    }

    /**
     * Resets the reported reachability, so that the next {@link #drainReachabilityChanges} lists every unreachable
     * follower again.
     */
    public synchronized void resetReportedReachability() {
        followers.values().forEach(follower -> follower.reportedUnreachable = false);
    }

    long promiseNumber() {
        return promiseNumber;
    }

    /** Makes the next heartbeats ask the followers for their promises, as they do from the start. */
    public synchronized void askForPromises() {
        promiseNumber |= 1;
    }

    /**
     * Makes the next heartbeats release the followers from their promises, so that they can elect a successor at once.
     *
     * @param endLease must end the lease that rests on these promises. No confirmation arrives meanwhile
     */
    public synchronized void releasePromises(Runnable endLease) {
        endLease.run();
        for (Follower follower : followers.values()) {
            follower.renewalRequests.clear();
            follower.confirmedUntilNanos = LeaderLease.DISTANT_PAST;
        }
        promiseNumber += promiseNumber % 2;
    }

    /** Returns whether this leader has followers, but no longer asks them for a {@link VotePromise} to elect no other leader. */
    public synchronized boolean hasReleasedFollowers() {
        return !PromiseFields.asksForPromise(promiseNumber) && hasFollowers();
    }

    /** Sends heartbeats to all followers to renew the leader lease. Does not wait for the replies. */
    public void requestLeaseRenewal(long nowNanos) {
        List<LogAppender> appenders;
        synchronized (this) {
            RenewalRequest request = new RenewalRequest(nowNanos, PromiseFields.asksForPromise(promiseNumber));
            for (Follower follower : activeFollowers()) {
                follower.renewalRequests.values().removeIf(old -> nowNanos - old.nanos() > OLDEST_REQUEST.toNanos());
                follower.renewalRequests.put(follower.appender.getCallId(), request);
            }
            appenders = activeFollowers().stream()
                    .map(follower -> follower.appender)
                    .toList();
        }
        appenders.forEach(LogAppender::triggerHeartbeat);
    }

    /** Records a follower's AppendEntries reply, and reports until when a majority has confirmed this leader. */
    synchronized void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto answer) {
        Follower follower = followers.get(appender.getFollowerId());
        if (follower == null || !follower.appender.equals(appender)) {
            // Ignore a follower's reply that belongs to an earlier raft term.
            return;
        }
        Duration promise = PromiseFields.promiseLength(answer);
        follower.hasReplied = true;
        var entry = follower.renewalRequests.floorEntry(answer.getServerReply().getCallId());
        if (entry == null || answer.getResult() != AppendResult.SUCCESS || answer.getTerm() > follower.term) {
            return;
        }
        RenewalRequest request = entry.getValue();
        long promisedNanos = request.asksForPromise() ? promise.toNanos() / 100 * PROMISE_PERCENT : 0;
        long followerUntil = request.nanos() + promisedNanos + LEASE.toNanos();
        if (followerUntil <= follower.confirmedUntilNanos) {
            return;
        }
        follower.confirmedUntilNanos = followerUntil;
        // During a membership change, the lease needs a majority of both the old and the new members.
        RaftConfiguration members = appender.getServer().getRaftConf();
        RaftPeerId self = appender.getServer().getId();
        long until = confirmedByMajorityUntil(members.getCurrentPeers(), self);
        if (!members.getPreviousPeers().isEmpty()) {
            until = Math.min(until, confirmedByMajorityUntil(members.getPreviousPeers(), self));
        }
        if (until != LeaderLease.DISTANT_PAST && until != Long.MAX_VALUE) {
            events.onMajorityConfirmed(until);
        }
    }

    /**
     * Returns the latest time for which more than half of the given voters have confirmed this leader. The leader
     * itself sets no limit, because a leader ends its lease before voting.
     */
    private long confirmedByMajorityUntil(Collection<RaftPeer> voters, RaftPeerId self) {
        long[] instants = voters.stream()
                .mapToLong(voter -> {
                    if (voter.getId().equals(self)) {
                        return Long.MAX_VALUE;
                    }
                    Follower follower = followers.get(voter.getId());
                    return follower == null ? LeaderLease.DISTANT_PAST : follower.confirmedUntilNanos;
                })
                .sorted()
                .toArray();
        return instants[(instants.length - 1) / 2];
    }
}
