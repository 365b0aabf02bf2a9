package dev.freno.client.change.sql;

import dev.freno.client.change.sql.Sql.Condition;
import java.util.List;
import java.util.function.Function;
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

    /**
     * The rows of a table without a unique key for which a condition is true.
     *
     * @param condition returns the condition for the prefix of the table's columns, such as {@code o.}
     * @param limit the {@code LIMIT} that MySQL's statements get; 0 for none
     */
    record Selected(Function<String, Condition> condition, int limit) implements ChunkRows {}
}
