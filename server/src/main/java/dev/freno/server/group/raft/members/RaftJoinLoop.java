package dev.freno.server.group.raft.members;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.RaftPeerState;
import dev.freno.server.group.raft.disk.RaftDataDirectory;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftNode;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Brings a node without raft data into its group, on a background thread that retries indefinitely. Every step can be
 * repeated safely, and the data directory records where to resume after a restart.
 */
final class RaftJoinLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftJoinLoop.class);
    /** Each poll costs a TLS handshake on both sides, which adds up on nodes with little CPU. */
    private static final long PAUSE_MILLIS = 300;

    private static final long LONG_PAUSE_MILLIS = 1000;

    /** The number of polls after which the node polls less often, because it is probably waiting for an operator. */
    private static final int QUICK_ROUNDS = 100;

    private static final long CLOSE_MILLIS = 3000;

    private final ConfiguredMembers configured;
    private final RaftDataDirectory directory;
    private final RaftNode node;
    private final RaftPeerClient peerClient;
    private final SingleNodeMigration migration;
    private final RaftJoinPlanner admission;
    private final Thread thread =
            Thread.ofPlatform().daemon().name("freno-raft-admission").unstarted(this::run);
    private volatile boolean closed;
    private @Nullable String lastLogged;

    RaftJoinLoop(
            ConfiguredMembers configured,
            RaftDataDirectory directory,
            RaftNode node,
            RaftPeerClient peerClient,
            SingleNodeMigration migration) {
        this.configured = configured;
        this.directory = directory;
        this.node = node;
        this.peerClient = peerClient;
        this.migration = migration;
        this.admission = new RaftJoinPlanner(configured);
    }

    void start() {
        thread.start();
    }

    private void run() {
        try {
            retryUntil(() -> node.isRaftGroupRunning() || tryJoinGroup());
            retryUntil(() -> !directory.isNodeJoining() || tryBecomeVoter());
            retryUntil(() -> !migration.hasSingleNodeData() || trySendLocalRulesToLeader());
        } catch (InterruptedException closing) {
            LOG.debug("ended on the way into the group", closing);
        }
    }

    private void retryUntil(CheckedSupplier<Boolean, IOException> isDone) throws InterruptedException {
        for (int round = 0; !closed; round++) {
            long pause = round < QUICK_ROUNDS ? PAUSE_MILLIS : LONG_PAUSE_MILLIS;
            try {
                if (isDone.get()) {
                    return;
                }
            } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
                logIfChanged(Level.WARN, "still outside of the group, trying again: " + e.getMessage());
                LOG.debug("a step into the group failed", e);
                pause = LONG_PAUSE_MILLIS;
            }
            Thread.sleep(pause);
        }
    }

    /**
     * Takes the next step towards entering the raft group, and returns whether this node now runs raft, possibly still
     * as a non-voter.
     */
    private boolean tryJoinGroup() throws IOException {
        RaftJoinPlanner.JoinStep step = admission.nextStep(queryOtherNodes());
        if (!closed) {
            executeJoinStep(step);
        }
        return node.isRaftGroupRunning();
    }

    /**
     * Returns whether this node has finished joining: both the leader and this node list it as a voter. A former member
     * that lost its data asks the leader to add it again; a new node waits for {@code freno group add}.
     */
    private boolean tryBecomeVoter() throws IOException {
        RaftGroupReport report = queryOtherNodes();
        RaftGroupReport.Leader leader = report.findLeader();
        if (leader == null) {
            // The leader has died while adding this node, which may now have the only log that can win an election.
            if (node.members().contains(configured.self()) && isListedAsMember(report)) {
                node.elections().resumeElections();
            }
            if (report.areAllNodesWithoutRaftData()) {
                logIfChanged(
                        Level.WARN,
                        "the group that this node waits for has lost its data, and begins again. Restart this node, so"
                                + " that it takes part");
            } else {
                logIfChanged(Level.INFO, "waiting for the group to have a leader");
            }
            return false;
        }
        if (!leader.state().settled()) {
            return false;
        }
        Set<InstanceKey> members = leader.state().members();
        if (members.contains(configured.self())) {
            if (node.isVoter()) {
                node.elections().resumeElections();
                directory.markJoined();
                LOG.info("{} has caught up and is a member of the group now", configured.ownName());
            }
        } else if (directory.isNodeRejoining()) {
            askLeaderToAddThisNode(leader);
        } else {
            logIfChanged(
                    Level.WARN,
                    "the group " + members
                            + " does not count this node as a member, so it has no part in it. Run: freno"
                            + " group add " + configured.ownName());
        }
        return !directory.isNodeJoining();
    }

    private boolean isListedAsMember(RaftGroupReport report) {
        return report.nodes().values().stream()
                .anyMatch(state -> state instanceof RaftPeerState.Member other
                        && other.members().contains(configured.self()));
    }

    /**
     * Asks the leader to add this node. A Ratis leader that still replicates to this node after removing it fails this
     * and all later membership changes, so in that case the leader is asked to transfer leadership.
     */
    private void askLeaderToAddThisNode(RaftGroupReport.Leader leader) throws IOException {
        Set<InstanceKey> members = leader.state().members();
        try {
            peerClient.changeMembership(leader.address(), members, membersPlusThisNode(members));
        } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
            if (String.valueOf(e.getMessage()).contains(IllegalStateException.class.getName())) {
                LOG.warn(
                        "{} can no longer change the members of the group, so it hands leadership over",
                        leader.address());
                var _ = peerClient.queryLinearizable(leader.address(), RaftPeerClient.TRANSFER);
            }
            throw e;
        }
    }

    /**
     * Queries the raft state of the other nodes. If this node used to run alone and the leader lists it as a member,
     * its old rules are also copied to the leader, because this node will forward its checks there.
     */
    private RaftGroupReport queryOtherNodes() throws IOException {
        RaftGroupReport report = peerClient.queryNodeStates(configured.otherNodes());
        RaftGroupReport.Leader leader = report.findLeader();
        if (migration.hasSingleNodeData()
                && leader != null
                && leader.state().members().contains(configured.self())) {
            migration.copyRulesToGroup(leader.address());
        }
        return report;
    }

    private Set<InstanceKey> membersPlusThisNode(Set<InstanceKey> members) {
        Set<InstanceKey> newMembers = new TreeSet<>(members);
        newMembers.add(configured.self());
        return newMembers;
    }

    /**
     * Copies the rules of this node's former single-node group to the leader, and returns whether that succeeded. Sends
     * nothing before there is a leader, so as not to slow down the election.
     */
    private boolean trySendLocalRulesToLeader() {
        String leader = node.leaderName();
        if (leader == null) {
            return false;
        }
        try {
            migration.copyRulesToGroup(InstanceKey.parse(leader, ConfiguredMembers.DEFAULT_PORT));
            return true;
        } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
            logIfChanged(
                    Level.WARN,
                    "this node's rules are not copied to the group yet, trying" + " again: " + e.getMessage());
            return false;
        }
    }

    private void executeJoinStep(RaftJoinPlanner.JoinStep step) throws IOException {
        switch (step) {
            case RaftJoinPlanner.JoinStep.PollAgain await -> logIfChanged(Level.INFO, "waiting for " + await.why());
            case RaftJoinPlanner.JoinStep.NeedsManualIntervention stuck -> logIfChanged(Level.WARN, stuck.why());
            case RaftJoinPlanner.JoinStep.Bootstrap begin -> {
                LOG.info("{} begins with the members {}: {}", configured.ownName(), configured, begin.why());
                directory.markJoined();
                node.createGroup(configured.toRaftGroup());
            }
            case RaftJoinPlanner.JoinStep.RemoveSelf leave -> {
                RaftGroupReport.Leader leader = leave.leader();
                logIfChanged(
                        Level.WARN,
                        "the group " + leader.state().members()
                                + " counts this node as a member, but its data directory "
                                + directory
                                + " has no raft data. The node must not vote, so it is removed from the group"
                                + " and then added again, with all data");
                directory.markJoining(true);
                Set<InstanceKey> newMembers = new TreeSet<>(leader.state().members());
                newMembers.remove(configured.self());
                peerClient.changeMembership(leader.address(), leader.state().members(), newMembers);
            }
            case RaftJoinPlanner.JoinStep.Join join -> {
                var _ = verifyLeader(peerClient, join.leader());
                directory.markJoining(directory.isNodeRejoining());
                node.createGroup(ConfiguredMembers.raftGroupWithoutMembers());
                node.elections().pauseElections();
                LOG.info(
                        "{} joins the group {}",
                        configured.ownName(),
                        join.leader().state().members());
            }
        }
    }

    /** Verifies that the reported leader is current: a majority confirms it, and its term and members are unchanged. */
    private static RaftPeerState.Member verifyLeader(RaftPeerClient peerClient, RaftGroupReport.Leader leader)
            throws IOException {
        var _ = peerClient.queryLinearizable(leader.address(), "");
        if (!(peerClient.queryLocalState(leader.address()) instanceof RaftPeerState.Member current)
                || !current.isLeader()
                || current.term() != leader.state().term()
                || !current.members().equals(leader.state().members())) {
            throw new IOException("the leader has changed");
        }
        return current;
    }

    /**
     * Returns the raft leader among the other nodes, with its state after a majority has confirmed its leadership.
     * Returns null if there is no confirmed leader.
     */
    static RaftGroupReport.@Nullable Leader findConfirmedLeader(
            ConfiguredMembers configured, RaftPeerClient peerClient) {
        RaftGroupReport.Leader leader =
                peerClient.queryNodeStates(configured.otherNodes()).findLeader();
        if (leader == null) {
            return null;
        }
        try {
            return new RaftGroupReport.Leader(leader.address(), verifyLeader(peerClient, leader));
        } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
            LOG.debug("no proof of leadership", e);
            return null;
        }
    }

    /**
     * Deletes the partial raft data of a node that stopped while catching up and is not a member. That data could name
     * the node as a member, and the leader shuts down such a node when it starts an election.
     */
    static void deletePartialRaftData(
            ConfiguredMembers configured, RaftDataDirectory directory, RaftPeerClient peerClient) throws IOException {
        if (!directory.isNodeJoining() || !directory.hasGroupData()) {
            return;
        }
        RaftGroupReport.Leader leader = findConfirmedLeader(configured, peerClient);
        if (leader == null
                || !leader.state().settled()
                || leader.state().members().contains(configured.self())) {
            return;
        }
        LOG.warn("{} had not caught up with its group when it ended, and starts over", configured.ownName());
        directory.deleteGroupData();
    }

    private void logIfChanged(Level level, String what) {
        if (!what.equals(lastLogged) && !closed) {
            lastLogged = what;
            LOG.atLevel(level).log("{}: {}", configured.ownName(), what);
        }
    }

    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        try {
            thread.join(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
