package dev.freno.server.group.raft.ratis;

import dev.freno.core.time.TimeSource;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/**
 * A follower's promise to take part in no election for one election timeout after each message of its leader. While a
 * majority has promised, no other leader can be elected, so the leader's lease may last that much longer.
 *
 * <p>Ratis keeps half of the promise: no timer makes a node a candidate sooner. This class refuses the votes, and a
 * leader's request to stand at once. A node that has just started may have forgotten a promise, so it begins with one.
 *
 * <p>Thread-safe.
 */
final class VotePromise {
    private final Duration length;
    private final LongSupplier currentTerm;
    private final BooleanSupplier isLeader;
    private final TimeSource moments;

    private volatile long endNanos;
    private long latestTerm;
    private long latestNumber;

    VotePromise(Duration length, LongSupplier currentTerm, BooleanSupplier isLeader, TimeSource moments) {
        this.length = length;
        this.currentTerm = currentTerm;
        this.isLeader = isLeader;
        this.moments = moments;
        this.endNanos = moments.now().nanos() + length.toNanos();
    }

    Duration length() {
        return length;
    }

    /**
     * Renews or ends the promise, as a leader's message asks. Call it before Ratis sees the message. It waits for a vote
     * in progress, after which Ratis rejects the old leader, so no leader gets a promise that a vote has broken.
     */
    synchronized void onAppendEntries(AppendEntriesRequestProto request) {
        long term = request.getLeaderTerm();
        long number = PromiseFields.promiseNumber(request);
        boolean isLatest = term > latestTerm || (term == latestTerm && number >= latestNumber);
        if (isLatest) {
            latestTerm = term;
            latestNumber = number;
        }
        if (PromiseFields.asksForPromise(number)) {
            endNanos = moments.now().nanos() + length.toNanos();
        } else if (isLatest && term >= currentTerm.getAsLong()) {
            endNanos = moments.now().nanos();
        }
    }

    /** Runs a step of an election unless the promise forbids it, and returns whether the step ran. */
    synchronized boolean runUnlessPromised(Runnable electionStep) {
        // A node that has been elected since its start, and has never followed, owes nothing to an earlier leader.
        boolean isFree = !remaining().isPositive() || (latestTerm == 0 && isLeader.getAsBoolean());
        if (isFree) {
            electionStep.run();
        }
        return isFree;
    }

    /** Returns the time until the promise ends, which is negative afterwards. Never blocks. */
    Duration remaining() {
        return Duration.ofNanos(endNanos - moments.now().nanos());
    }
}
