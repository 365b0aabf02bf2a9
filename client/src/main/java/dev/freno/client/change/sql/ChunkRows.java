package dev.freno.client.change.sql;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Some rows of a table, by their keys: those of a chunk.
 *
 * <p>Immutable.
 */
public sealed interface ChunkRows {
    /** The rows behind a key, or from the beginning, up to another one, which is included. */
    record Range(@Nullable Key after, Key upTo) implements ChunkRows {}

    /** The rows with these keys, of which there is at least one. */
    record Listed(List<Key> keys) implements ChunkRows {}
}
