package dev.freno.server.group.raft.ratis;

import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.impl.FollowerElections;

/** Starts, pauses and abandons the elections of one raft node, in addition to the timer of Ratis. Thread-safe. */
public final class ElectionControl {
    private final RaftNode node;

    private volatile boolean hasWithdrawn;
    private volatile boolean areElectionsPaused;

    ElectionControl(RaftNode node) {
        this.node = node;
    }

    /** Returns how long this follower has not heard from a leader or a candidate; zero for any other node. */
    Duration silence() {
        return node.isRaftGroupRunning() ? FollowerElections.silence(node.ratisServerForGroup()) : Duration.ZERO;
    }

    /** Starts an election if {@link #silence} exceeds the given time, and returns whether one was started. May block. */
    boolean startElectionAfterSilence(Duration minimum) {
        return node.isVoter() && FollowerElections.startAfterSilence(node.ratisServerForGroup(), minimum);
    }

    /** Keeps this node from starting any further election. The node still votes, and still receives log entries. */
    public void withdrawFromElections() {
        hasWithdrawn = true;
        node.requestPauseOfElections();
    }

    /**
     * Keeps this node from starting elections until {@link #resumeElections}. Ratis stops the server of a candidate that is
     * not a member, as a joining node can be when its leader dies.
     */
    public void pauseElections() {
        areElectionsPaused = true;
        FollowerElections.pause(node.ratisServerForGroup());
    }

    /** Ends {@link #pauseElections}, unless this node has withdrawn. May block. */
    public void resumeElections() {
        if (areElectionsPaused && !hasWithdrawn) {
            areElectionsPaused = false;
            FollowerElections.resume(node.ratisServerForGroup());
        }
    }

    /** Runs the handler of a message. A candidate first abandons its election if the message makes it a follower. */
    void handleAsFollower(Object message, Runnable handler) {
        if (message instanceof StartLeaderElectionRequestProto) {
            // A leader hands over only to a member, which may not have noticed yet that it has joined.
            resumeElections();
        }
        DivisionInfo divisionInfo = node.divisionInfo();
        boolean endsCandidacy = divisionInfo != null
                && divisionInfo.isCandidate()
                && switch (message) {
                    case AppendEntriesRequestProto entries -> entries.getLeaderTerm() >= divisionInfo.getCurrentTerm();
                    case RequestVoteRequestProto vote -> vote.getCandidateTerm() > divisionInfo.getCurrentTerm();
                    default -> false;
                };
        if (endsCandidacy) {
            FollowerElections.abandonFor(node.ratisServerForGroup(), handler);
        } else {
            handler.run();
        }
    }
}
