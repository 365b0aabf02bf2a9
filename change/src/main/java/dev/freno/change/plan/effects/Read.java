package dev.freno.change.plan.effects;

import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.TableId;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Data that a job reads.
 *
 * @param table null if any table may be read
 * @param description a clause for messages, such as {@code reads orders} or {@code calls f(), which can read any table}
 * @param columns a set that includes all columns which are read, in lower case; null for all columns
 * @param followedKeys the foreign keys by which the rows are found from the row of the chunk, as in
 *     {@code WHERE items.order_id = orders.id}
 */
public record Read(
        @Nullable TableId table,
        String description,
        @Nullable Set<String> columns,
        Purpose purpose,
        Rows rows,
        Set<ForeignKey> followedKeys) {

    /** What a job does with the data. */
    public enum Purpose {
        /**
         * The data decides which rows a delete, update or move changes, as in its {@code WHERE}. If the job also changes
         * that data, freno can collect the keys of all matching rows before the first chunk (a key list).
         */
        CONDITION,
        /**
         * The data decides which rows are selected, but collecting the keys in advance would not preserve the result, as
         * with a row security policy or a function in the {@code WHERE} of an {@code INSERT … SELECT}.
         */
        FILTER,
        /** It computes new values. */
        VALUE,
        /** It copies the rows. */
        COPY,
        /** The job assigns the columns or passes them to a trigger, so no earlier chunk may change them. */
        ORIGINAL
    }

    /** Which rows of the table a chunk reads. */
    public enum Rows {
        /** Only rows that belong to the chunk. */
        OF_CHUNK,
        /** Only the copies of the chunk's rows, as in {@code NOT EXISTS (SELECT 1 FROM archive a WHERE a.id = orders.id)}. */
        COPIES_OF_CHUNK,
        ANY
    }

    public static Read of(TableId table, @Nullable Set<String> columns, Purpose purpose, Rows rows) {
        return new Read(table, "reads " + table.displayName(), columns, purpose, rows, Set.of());
    }

    static Read ofUnknownTable(ExpressionEffects.Unknown unknown, Purpose purpose) {
        return new Read(null, unknown.description(), null, purpose, Rows.ANY, Set.of());
    }

    Read following(Set<ForeignKey> keys) {
        return new Read(table, description, columns, purpose, rows, Set.copyOf(keys));
    }

    public boolean mayRead(TableId other) {
        return table == null || table.sharesRowsWith(other);
    }
}
