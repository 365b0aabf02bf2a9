package dev.freno.server.group.raft.members;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.raft.disk.FullDiskRecovery;
import dev.freno.server.group.raft.disk.RaftDataDirectory;
import dev.freno.server.group.raft.disk.RaftDataReader;
import dev.freno.server.group.raft.disk.UnusableRaftDataException;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.QuorumTracker;
import dev.freno.server.group.raft.ratis.RaftNode;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a node's raft server and brings the node into its group. {@link #startAndJoin} contains the steps in order.
 *
 * <p>Call {@link #startAndJoin} from one thread; any thread may call {@link #close}.
 */
public final class RaftNodeStarter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNodeStarter.class);

    private final ConfiguredMembers configured;
    private final RaftDataDirectory directory;
    private final RaftPeerClient peerClient;
    private final RaftNode node;
    private final TimeSource moments;
    private volatile @Nullable RaftJoinLoop admission;

    public RaftNodeStarter(
            ConfiguredMembers configured,
            RaftDataDirectory directory,
            RaftPeerClient peerClient,
            RaftNode node,
            TimeSource moments) {
        this.configured = configured;
        this.directory = directory;
        this.peerClient = peerClient;
        this.node = node;
        this.moments = moments;
    }

    /**
     * Starts the node's raft server. A node that has raft data, or no peers, takes part in elections when this returns;
     * any other node searches for its group in the background.
     *
     * @param onMessage receives each message from another node before Ratis handles it; must not block
     * @throws GroupStartException if the node cannot listen on its address, or its stored data is unusable
     */
    public void startAndJoin(StateMachine machine, QuorumTracker quorum, Consumer<Object> onMessage)
            throws GroupStartException {
        RaftNode.disableRatisSystemExit();
        if (configured.listensOnLoopbackOnly()) {
            LOG.info(
                    "the raft port is open to this machine only, at {}: nothing protects it, and {} is alone in its"
                            + " group",
                    configured.listen(),
                    configured.ownName());
        }
        new RaftAddressCheck(configured.listen(), InetAddress::getByName, Thread::sleep).awaitBindable();
        try {
            // Before Ratis opens the stored raft data, migrate the data of a former single-node group, discard the data
            // of an interrupted catch-up, and refuse an outdated backup or a lost vote.
            SingleNodeMigration migration = new SingleNodeMigration(configured, directory, peerClient, moments);
            migration.adaptRaftDataToConfiguredPeers();
            RaftJoinLoop.deletePartialRaftData(configured, directory, peerClient);
            FullDiskRecovery.deleteIncompleteFiles(directory.groupDirectory());
            refuseOutdatedBackup();
            FullDiskRecovery.requireTermAndVote(directory.groupDirectory());

            boolean joins = directory.isNodeJoining() || (!directory.hasGroupData() && !configured.isSingleNode());
            node.start(
                    joins ? null : configured.toRaftGroup(), directory.storageDirectory(), machine, quorum, onMessage);
            if (directory.isNodeJoining() && node.isRaftGroupRunning()) {
                node.elections().pauseElections();
            }
            if (directory.isNodeRenameInProgress()) {
                migration.finishNodeRename();
            }
            if (node.isRaftGroupRunning()) {
                checkStoredMembership(configured, node.members(), directory);
            }
            if (joins || migration.hasSingleNodeData()) {
                admission = new RaftJoinLoop(configured, directory, node, peerClient, migration);
                admission.start();
            }
        } catch (IOException | RuntimeException e) {
            throw toStartException(e);
        }
    }

    /**
     * Refuses to start from an outdated backup of the data directory. The backup lacks entries that this node has
     * acknowledged, so its vote could elect a leader that lacks them too, and rules would be lost. The check relies on
     * the other members, which remember this node's commit index until they restart.
     */
    private void refuseOutdatedBackup() throws IOException {
        if (configured.isSingleNode() || !directory.hasGroupData() || directory.isNodeJoining()) {
            return;
        }
        long rememberedIndex = peerClient.highestCommitIndexSeenByPeers(configured.otherNodes());
        long stored = RaftDataReader.readLastIndex(directory.groupDirectory());
        if (rememberedIndex > stored) {
            throw UnusableRaftDataException.forDamagedData(
                    "the data directory " + directory + " is an old copy: it ends with entry " + stored
                            + ", and this node has had entry " + rememberedIndex + " already",
                    directory.groupDirectory().resolve("current"));
        }
        failIfDataIsFromOldRaftGroup();
    }

    /**
     * Refuses to start with the data of an earlier group. If a majority lost its data while this node was down, the
     * other nodes may have bootstrapped a new group, where this node's old log could win an election and replace all
     * newer rules. A leader of the same group would have every committed entry, and at least the same term.
     */
    private void failIfDataIsFromOldRaftGroup() throws IOException {
        TermIndex stored = RaftDataReader.readSnapshotTermAndIndex(directory.groupDirectory());
        RaftGroupReport.Leader leader = RaftJoinLoop.findConfirmedLeader(configured, peerClient);
        if (leader != null
                && leader.state().members().contains(configured.self())
                && (stored.getIndex() > leader.state().committed()
                        || stored.getTerm() > leader.state().term())) {
            throw UnusableRaftDataException.forDamagedData(
                    "the data directory " + directory + " is of an earlier group: it has entry " + stored.getIndex()
                            + " of term " + stored.getTerm() + ", and the leader " + leader.address()
                            + " has only got to entry " + leader.state().committed() + " of term "
                            + leader.state().term(),
                    directory.groupDirectory().resolve("current"));
        }
    }

    /**
     * Compares the raft members stored on disk, which take precedence, with those in {@code RaftNodes}. A difference is
     * logged as a warning. It is fatal if the stored members do not include this node, or if this node listens only on
     * loopback, where the others cannot reach it.
     */
    static void checkStoredMembership(
            ConfiguredMembers configured, Set<InstanceKey> stored, RaftDataDirectory directory)
            throws GroupStartException {
        boolean isBeingAdded = directory.isNodeJoining() && !stored.contains(configured.self());
        if (stored.isEmpty() || isBeingAdded || stored.equals(Set.copyOf(configured.all()))) {
            return;
        }
        String difference = "the group stored in " + directory + " has the members " + stored
                + ", the configuration names " + configured;
        if (!stored.contains(configured.self())) {
            throw new GroupStartException(difference + ". This node, " + configured.ownName()
                    + ", is not among the stored ones and could never lead or vote. Set RaftBind back. To rename nodes,"
                    + " do it one by one while the others run: give this one an empty data directory, then use freno group"
                    + " add and freno group remove");
        }
        if (configured.listensOnLoopbackOnly()) {
            throw new GroupStartException(
                    difference + ". The others could not reach this node, whose raft port listens only"
                            + " on loopback because it has no GroupSecret or RaftTLS. " + GroupSecret.HOW_TO_ADD);
        }
        LOG.warn(
                "{}. The stored membership is in force, the configured one is not. Set RaftNodes to the stored one, or"
                        + " change that with freno group add and freno group remove",
                difference);
    }

    private GroupStartException toStartException(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnusableRaftDataException stored) {
                return new GroupStartException(String.valueOf(stored.getMessage()), e);
            }
        }
        String disk = directory.diskSpaceWarning();
        return new GroupStartException(
                (disk == null ? "" : disk + ". So freno ")
                        + "cannot start raft on " + configured.ownName() + " with data directory " + directory + ": "
                        + JavaUtils.unwrapCompletionException(e),
                e);
    }

    /** Stops this node's background attempts to join its raft group. The raft server keeps running. */
    @Override
    public void close() {
        if (admission != null) {
            admission.close();
        }
    }
}
