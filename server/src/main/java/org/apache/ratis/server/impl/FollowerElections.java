package org.apache.ratis.server.impl;

import java.time.Duration;
import org.apache.ratis.server.RaftServer;

/**
 * Lets freno decide when a node stands for election. This class is in a package of Ratis because the public interface
 * starts only an election without a pre-vote, which deposes a healthy leader, and cannot pause a node that is joining.
 */
public final class FollowerElections {
    private FollowerElections() {}

    /**
     * Returns how long a follower has heard from neither a leader nor a candidate that it supports. Returns zero if the
     * node is not a running follower, or is still writing a leader's entries. Never blocks.
     */
    public static Duration silence(RaftServer.Division division) {
        RaftServerImpl server = (RaftServerImpl) division;
        return server.getRole()
                .getFollowerState()
                .filter(follower ->
                        server.isRunning() && server.getInfo().isFollower() && follower.getOutstandingOp() == 0)
                .map(follower -> Duration.ofMillis(follower.getLastRpcTime().elapsedTimeMs()))
                .orElse(Duration.ZERO);
    }

    /**
     * Starts an election if the follower's silence has lasted longer than the given time, and returns whether one was started.
     * Blocks while the node writes a vote to its disk.
     */
    public static boolean startAfterSilence(RaftServer.Division division, Duration minimum) {
        RaftServerImpl server = (RaftServerImpl) division;
        synchronized (server) {
            boolean isDue = silence(server).compareTo(minimum) > 0;
            if (isDue) {
                server.changeToCandidate(false);
            }
            return isDue;
        }
    }

    /** Keeps the node from starting elections. After its timeout, the node is a candidate that requests no votes. */
    public static void pause(RaftServer.Division division) {
        ((RaftServerImpl) division).getRole().setLeaderElectionPause(true);
    }

    /** Ends a {@link #pause}, and starts the election that the pause has prevented. Blocks while the node writes a vote. */
    public static void resume(RaftServer.Division division) {
        RaftServerImpl server = (RaftServerImpl) division;
        synchronized (server) {
            server.getRole().setLeaderElectionPause(false);
            restartIfCandidate(server);
        }
    }

    /**
     * Ends a candidate's election, and then handles a message that makes the candidate a follower. Ratis would delay its
     * reply until that election has given up on each silent member, which takes up to the longest election timeout.
     */
    public static void abandonFor(RaftServer.Division division, Runnable handleMessage) {
        RaftServerImpl server = (RaftServerImpl) division;
        var _ = server.getRole().shutdownLeaderElection();
        try {
            handleMessage.run();
        } finally {
            restartIfCandidate(server);
        }
    }

    private static void restartIfCandidate(RaftServerImpl server) {
        synchronized (server) {
            if (server.getInfo().isCandidate()) {
                var _ = server.getRole().shutdownLeaderElection();
                server.getRole().startLeaderElection(server, false);
            }
        }
    }
}
