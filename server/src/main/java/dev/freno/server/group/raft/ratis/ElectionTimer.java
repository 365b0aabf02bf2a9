package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Starts the first election after a leader has fallen silent, and after this node's start. The followers stand one
 * after the other, so that they do not split the votes. If they all fail, the random timer of Ratis takes over.
 *
 * <p>The timer of Ratis alone would be slow. It draws from the same range as the time that a candidate waits for votes,
 * which must be long for slow disks, and it notices silence only after up to two such periods.
 *
 * <p>Call it from one thread. It never blocks.
 */
public final class ElectionTimer {
    /** The wait of the first follower, in percent of the election timeout. The others' promises end at 100. */
    private static final int FIRST_PERCENT = 105;

    /** The further wait of each next follower: enough for the previous one's pre-vote to arrive over a long distance. */
    private static final int NEXT_PERCENT = 60;

    private final InstanceKey self;
    private final RaftNode node;
    private final RaftTuning tuning;
    private final AtomicBoolean isStarting = new AtomicBoolean();

    private volatile boolean hasStood;
    private @Nullable String lastLeader;

    public ElectionTimer(InstanceKey self, RaftNode node, RaftTuning tuning) {
        this.self = self;
        this.node = node;
        this.tuning = tuning;
    }

    /** Starts an election in the background if this follower's turn has come. */
    public void startElectionIfDue() {
        String leader = node.leaderName();
        if (leader != null) {
            lastLeader = leader;
            hasStood = false;
        }
        Duration patience = patience();
        if (!hasStood && node.elections().silence().compareTo(patience) > 0 && isStarting.compareAndSet(false, true)) {
            RaftPeerClient.THREADS.newThread(() -> startElection(patience)).start();
        }
    }

    private void startElection(Duration patience) {
        try {
            hasStood = node.elections().startElectionAfterSilence(patience);
        } finally {
            isStarting.set(false);
        }
    }

    /** Returns the time until {@link #startElectionIfDue} should run again. */
    public Duration nextDelay() {
        Duration left = patience().minus(node.elections().silence());
        if (left.compareTo(tuning.electionTimeout()) > 0 || left.isNegative()) {
            return tuning.electionTimeout().dividedBy(2);
        }
        return left.plusMillis(2);
    }

    private Duration patience() {
        return patience(self, node.members(), lastLeader, tuning.electionTimeout());
    }

    /**
     * Returns how long a member waits in silence before it stands for election. The members stand in the order of their
     * names, beginning after the last leader. So that leader's predecessor, which may have just restarted, comes late.
     */
    static Duration patience(
            InstanceKey self, Collection<InstanceKey> members, @Nullable String lastLeader, Duration electionTimeout) {
        List<String> names =
                members.stream().sorted().map(InstanceKey::toString).toList();
        int first = lastLeader == null ? 0 : names.indexOf(lastLeader) + 1;
        long earlier = names.isEmpty() ? 0 : Math.floorMod(names.indexOf(self.toString()) - first, names.size());
        return electionTimeout
                .multipliedBy(FIRST_PERCENT + NEXT_PERCENT * earlier)
                .dividedBy(100);
    }
}
