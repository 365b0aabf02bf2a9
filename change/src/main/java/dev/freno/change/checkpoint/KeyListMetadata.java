package dev.freno.change.checkpoint;

import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/**
 * Describes a job's key list: the keys of all matching rows, collected before the first chunk. The keys themselves are
 * stored in parts, one part per row of {@code freno_jobs}.
 *
 * <p>Immutable.
 *
 * @param name the common prefix of the names of the parts
 * @param parts the total number of parts
 * @param writtenParts the number of parts stored so far; the first chunk runs when all parts are stored
 * @param keptParts the number of parts in the list of skipped rows, see {@link #skippedRowsListName}
 * @param checksum the expected checksum of the tables that the condition reads, if only the job has written to them;
 *     null if the job keeps no checksum, or if another session has written to those tables
 */
public record KeyListMetadata(
        String name,
        int parts,
        int writtenParts,
        int keptParts,
        @Nullable BigInteger checksum) {

    /** Returns the name of a second key list, which holds the keys of the rows that the job has skipped. */
    public String skippedRowsListName() {
        return name + " kept";
    }

    public boolean isFullyWritten() {
        return writtenParts == parts;
    }

    public KeyListMetadata incrementWrittenParts() {
        return new KeyListMetadata(name, parts, writtenParts + 1, keptParts, checksum);
    }

    /**
     * Returns this key list's metadata after a chunk. Updates the checksum, and, if the chunk has skipped rows, counts
     * one more part in the list of skipped rows.
     */
    public KeyListMetadata updateAfterChunk(@Nullable BigInteger otherChecksum, boolean hasKeptRows) {
        return new KeyListMetadata(name, parts, writtenParts, keptParts + (hasKeptRows ? 1 : 0), otherChecksum);
    }
}
