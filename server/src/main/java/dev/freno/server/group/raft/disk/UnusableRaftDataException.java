package dev.freno.server.group.raft.disk;

import dev.freno.core.store.InstanceKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;

/**
 * Thrown when the stored raft data is unusable, and starting anyway would lose rules. The message includes the remedy.
 */
public final class UnusableRaftDataException extends IOException {
    UnusableRaftDataException(String message) {
        super(message);
    }

    /**
     * Creates the exception for raft data that may lack acknowledged rules. The advice depends on the group's size: in
     * a larger group, a member restored from a backup lacks entries that it acknowledged, and could help elect a leader
     * that lacks them too.
     *
     * @param part the affected subdirectory of the group's directory
     */
    public static UnusableRaftDataException forDamagedData(String what, Path part) {
        Path group = Objects.requireNonNull(part.toAbsolutePath().getParent());
        return new UnusableRaftDataException(what + ". " + recoveryAdvice(group, countStoredRaftMembers(group)));
    }

    private static String recoveryAdvice(Path group, int members) {
        String alone = "restore the data directory from a copy, or move " + group + " away to start without rules";
        String ofTwo = "copy " + group + " from the other node while that is stopped";
        String ofMore = "move " + group + " away and start this node again: it gets all rules from the others. Do not"
                + " restore it from a copy, which may lack rules that the others rely on";
        return switch (members) {
            case 0 -> "If this node is in a group with others, " + ofMore + ". If it is alone, " + alone;
            case 1 -> "This node is alone in its group: " + alone;
            case 2 -> "This node is in a group of two: " + ofTwo;
            default -> "This node is in a group of " + members + ": " + ofMore;
        };
    }

    /** Returns the number of members in the stored membership, or 0 if it is unreadable. */
    private static int countStoredRaftMembers(Path group) {
        try {
            Set<InstanceKey> members = RaftDataReader.readCommittedMembers(group);
            return members.size();
        } catch (IOException | RuntimeException e) {
            // The file that lists the raft members may be damaged, like the rest of the raft data.
            return 0;
        }
    }
}
