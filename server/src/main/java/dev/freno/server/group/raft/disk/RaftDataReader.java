package dev.freno.server.group.raft.disk;

import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.protocol.TermIndex;

/** Reads a node's raft data directly from its files, while no raft server has them open. */
public final class RaftDataReader {
    private RaftDataReader() {}

    /**
     * Replays the stored log, and returns the resulting rules as a snapshot that can seed a new group. In a single-node
     * group every entry is committed; in a larger group, the last entries may not be.
     *
     * @throws UnusableRaftDataException if an entry that may have been acknowledged is unreadable
     */
    public static RulesSnapshot replayRules(Path group) throws IOException {
        RaftLogFiles log = RaftLogFiles.validateAndRepair(group.resolve("current"));
        RulesSnapshot snapshot = new SnapshotStore(Files.createDirectories(group.resolve("sm"))).recoverSnapshot(log);
        Rules rules = snapshot == null ? Rules.NONE : snapshot.rules();
        long index = snapshot == null ? -1 : snapshot.index();
        for (LogEntryProto entry : log.readEntries()) {
            if (entry.getIndex() > index) {
                byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
                if (entry.hasStateMachineLogEntry() && !LeadershipLogEntry.isLeadershipEntry(bytes)) {
                    rules = RuleCommandCodec.decodeAndApply(rules, bytes).rules();
                }
                index = entry.getIndex();
            }
        }
        return new RulesSnapshot(0, index, rules, null);
    }

    /**
     * Returns the raft members according to the latest configuration entry in the log on disk. If the log has no such
     * entry, returns the last committed members.
     */
    public static Set<InstanceKey> readMembers(Path group) throws IOException {
        List<LogEntryProto> entries =
                RaftLogFiles.validateAndRepair(group.resolve("current")).readEntries();
        for (LogEntryProto entry : entries.reversed()) {
            if (entry.hasConfigurationEntry()) {
                return readMembers(entry);
            }
        }
        return readCommittedMembers(group);
    }

    /**
     * Reads the last committed membership from {@code raft-meta.conf}; empty if that file is missing. The log may
     * contain a newer membership.
     */
    public static Set<InstanceKey> readCommittedMembers(Path group) throws IOException {
        LogEntryProto entry = new MembershipFile(group).readEntry();
        return entry == null ? Set.of() : readMembers(entry);
    }

    /** Returns the highest entry index in the stored log or snapshots, or −1 if there is none. */
    public static long readLastIndex(Path group) throws IOException {
        return Math.max(
                readSnapshotTermAndIndex(group).getIndex(),
                RaftLogFiles.validateAndRepair(group.resolve("current")).lastIndex());
    }

    /**
     * Returns the term and index of the newest snapshot, whose entries are all committed; index −1 if there is none.
     */
    public static TermIndex readSnapshotTermAndIndex(Path group) throws IOException {
        return new SnapshotStore(Files.createDirectories(group.resolve("sm"))).newestTermAndIndex();
    }

    /** Returns whether a group's directory has neither log segments nor snapshots. Only lists file names. */
    public static boolean hasNoLogOrSnapshot(Path group) throws IOException {
        try (Stream<Path> files = Files.walk(group)) {
            return files.map(file -> file.getFileName().toString())
                    .noneMatch(name -> name.startsWith("log_") || name.startsWith("snapshot."));
        }
    }

    private static Set<InstanceKey> readMembers(LogEntryProto entry) {
        RaftConfigurationProto membership = entry.getConfigurationEntry();
        return Stream.of(membership.getPeersList(), membership.getOldPeersList())
                .flatMap(List::stream)
                .map(peer -> InstanceKey.parse(peer.getAddress(), ConfiguredMembers.DEFAULT_PORT))
                .collect(Collectors.toUnmodifiableSet());
    }
}
