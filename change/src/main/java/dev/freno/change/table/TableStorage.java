package dev.freno.change.table;

import java.util.List;
import java.util.Map;

/**
 * Identifies the storage of a table and all its partitions, by PostgreSQL's {@code relfilenode} or InnoDB's id of the
 * table or tablespace. New storage gets a higher id, so the range of the ids suffices for any number of partitions.
 *
 * <p>Immutable.
 *
 * @param definition a value that {@code TRUNCATE} keeps, but that a migration which copies the rows changes
 */
public record TableStorage(long lowestId, long highestId, String definition) {
    public static final TableStorage UNKNOWN = new TableStorage(0, 0, "");

    /** What has happened to the storage of a table between two readings. */
    public enum Change {
        NONE,
        /** Some partitions were added, dropped or replaced. */
        PARTIAL,
        /** The table and all its partitions have other data files, as after {@code TRUNCATE} or {@code OPTIMIZE TABLE}. */
        REPLACED,
        /** A reading is missing, or the readings come from servers that number their storage independently. */
        UNKNOWN
    }

    /** Converts the result of a query with the columns {@code lowest}, {@code highest} and {@code definition}. */
    static TableStorage fromQueryResult(List<Map<String, String>> rows) {
        if (rows.isEmpty() || rows.get(0).containsValue("")) {
            return UNKNOWN;
        }
        Map<String, String> row = rows.get(0);
        return new TableStorage(
                Long.parseLong(row.getOrDefault("lowest", "")),
                Long.parseLong(row.getOrDefault("highest", "")),
                row.getOrDefault("definition", ""));
    }

    Change compareWith(TableStorage earlier) {
        if (equals(UNKNOWN) || earlier.equals(UNKNOWN)) {
            return Change.UNKNOWN;
        }
        if (lowestId == earlier.lowestId && highestId == earlier.highestId) {
            return Change.NONE;
        }
        return lowestId > earlier.highestId || highestId < earlier.lowestId ? Change.REPLACED : Change.PARTIAL;
    }

    /** Returns whether the whole table has new storage, but was neither altered nor created again. */
    public boolean isNewWithSameDefinition(TableStorage earlier) {
        return lowestId > earlier.highestId && definition.equals(earlier.definition);
    }
}
