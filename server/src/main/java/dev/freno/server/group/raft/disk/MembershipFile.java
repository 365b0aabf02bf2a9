package dev.freno.server.group.raft.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code raft-meta.conf} of a group's directory, in which Ratis keeps a copy of the last applied configuration
 * entry. Snapshots do not list the members, so after a purge of the log this file is their only record.
 */
public record MembershipFile(Path group) {
    static final String NAME = "raft-meta.conf";

    /** Returns the stored configuration entry, or null if the file is missing. */
    @Nullable LogEntryProto readEntry() throws IOException {
        Path file = group.resolve("current").resolve(NAME);
        return Files.exists(file) ? LogEntryProto.parseFrom(Files.readAllBytes(file)) : null;
    }

    /** Stores a configuration entry, unless the file already has that entry or a later one. */
    public void saveIfNewer(LogEntryProto entry) throws IOException {
        LogEntryProto stored = readEntry();
        if (stored == null || stored.getIndex() < entry.getIndex()) {
            RaftDataDirectory.writeAtomically(group.resolve("current"), NAME, entry.toByteArray());
        }
    }
}
