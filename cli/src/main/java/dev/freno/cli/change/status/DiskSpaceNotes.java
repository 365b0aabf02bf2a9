package dev.freno.cli.change.status;

import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.TableRowCount.Action;
import dev.freno.change.upkeep.Upkeep;
import java.util.List;
import java.util.Optional;

/** The notes on what a large job does to the size of a table's files. A small job gets no such note. */
public final class DiskSpaceNotes {
    /** A job that changes this many rows of one table is large. */
    public static final long MANY_ROWS = 100_000;

    private DiskSpaceNotes() {}

    /** Returns the note for a PostgreSQL job that has updated many rows. */
    static Optional<String> afterUpdate(RowTotals rows) {
        return findTablesWithManyRows(rows, Action.UPDATED).stream()
                .findFirst()
                .map(table -> "Note: PostgreSQL keeps the old version of each updated row until VACUUM, so " + table
                        + " and its indexes can double in size. --vacuum limits that.");
    }

    /** Returns the note for a run that has deleted many rows. */
    static Optional<String> afterDelete(RowTotals rows, Upkeep upkeep) {
        List<String> tables = findTablesWithManyRows(rows, Action.DELETED);
        if (tables.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("Note: the files of " + String.join(", ", tables)
                + " do not shrink by themselves, but new rows reuse the space. "
                + upkeep.adviceOnShrinking());
    }

    private static List<String> findTablesWithManyRows(RowTotals rows, Action action) {
        return rows.tables().stream()
                .filter(count -> count.action() == action && count.rows() >= MANY_ROWS)
                .map(TableRowCount::table)
                .toList();
    }
}
