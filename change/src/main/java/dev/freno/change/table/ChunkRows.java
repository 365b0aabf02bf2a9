package dev.freno.change.table;

import dev.freno.change.sql.Sql.Condition;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the rows of one chunk: by a key range, by a list of keys, or by a condition.
 *
 * <p>Immutable.
 */
public sealed interface ChunkRows {
    /**
     * The rows whose key is greater than {@code after} and at most {@code upTo}. If {@code after} is null, there is no
     * lower bound.
     */
    record Range(@Nullable RowKey after, RowKey upTo) implements ChunkRows {}

    /** The rows that have one of the listed keys. The list is never empty. */
    record ByKeys(List<RowKey> keys) implements ChunkRows {}

    /**
     * The rows of a chunk in a table without a unique key, which are selected by a condition.
     *
     * @param condition builds the condition, given the alias prefix of the table's columns, such as {@code o.}
     * @param limit the {@code LIMIT} to append to statements on MySQL; 0 for none
     */
    record ByCondition(Function<String, Condition> condition, int limit) implements ChunkRows {}
}
