package dev.freno.client.change.checkpoint;

import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/**
 * Describes the keys that a job has listed before its first chunk. The keys themselves are stored in parts.
 *
 * <p>Immutable.
 *
 * @param name with which the names of the parts begin
 * @param parts how many parts the list has
 * @param writtenParts how many of them are stored; the job starts when all are
 * @param keptParts how many parts the list {@link #keptName} has
 * @param checksum what the checksum of the tables that the condition reads must be if nobody but the job has written to
 *     them; null if there is no such evidence, or if somebody has
 */
public record KeyList(
        String name,
        int parts,
        int writtenParts,
        int keptParts,
        @Nullable BigInteger checksum) {

    /** The name of a second list, with the keys of listed rows that the job has left alone. */
    public String keptName() {
        return name + " kept";
    }

    public boolean isWritten() {
        return writtenParts == parts;
    }

    public KeyList withOneMorePart() {
        return new KeyList(name, parts, writtenParts + 1, keptParts, checksum);
    }

    /** After a chunk. */
    public KeyList with(@Nullable BigInteger otherChecksum, boolean hasKeptRows) {
        return new KeyList(name, parts, writtenParts, keptParts + (hasKeptRows ? 1 : 0), otherChecksum);
    }
}
