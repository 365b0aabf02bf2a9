package dev.freno.change.catalog;

import java.util.Collections;
import java.util.Set;

/**
 * The identity of a table or view, as {@link Catalog#resolve} has found it. {@code orders} and {@code shop.orders} resolve
 * to equal values.
 *
 * <p>Immutable.
 *
 * @param name the canonical name, quoted for use in SQL
 * @param displayName the name for messages: without backticks, and without the current database
 * @param storage the canonical names of the table itself, of its partitions, and of the tables that inherit from it
 */
public record TableId(String name, String displayName, Kind kind, Set<String> storage) {
    /** Where the rows of a table come from. */
    public enum Kind {
        TABLE,
        VIEW,
        /** A table that may show the rows of any other table, such as a foreign table that points to its own database. */
        PROXY
    }

    public TableId {
        storage = Set.copyOf(storage);
    }

    /** Whether a row can belong to both tables, as with a partitioned table and one of its partitions. */
    public boolean sharesRowsWith(TableId other) {
        return !Collections.disjoint(storage, other.storage);
    }
}
