package dev.freno.cli.change.status;

import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.TableRowCount.Action;
import java.util.List;
import java.util.Locale;

/**
 * The number of deleted, updated or inserted rows in each table, with methods that format them for the user.
 *
 * <p>Immutable.
 *
 * @param tables one entry for each table and action, in the order of the statements
 * @param areOfMoves whether all rows come from moves. A job that writes tombstones also inserts as many rows as it
 *     deletes, but keeps neither those rows nor their child rows
 */
public record RowTotals(List<TableRowCount> tables, boolean areOfMoves) {
    public static final RowTotals NONE = new RowTotals(List.of(), true);

    public RowTotals(List<TableRowCount> tables) {
        this(tables, false);
    }

    public RowTotals plus(RowTotals other) {
        return new RowTotals(TableRowCount.sum(tables, other.tables), areOfMoves && other.areOfMoves);
    }

    public RowTotals minus(RowTotals other) {
        return plus(new RowTotals(
                other.tables.stream()
                        .map(count -> count.withRowCount(-count.rows()))
                        .toList(),
                other.areOfMoves));
    }

    /** Returns the number of rows in these totals that have the same table and action as {@code entry}. */
    long rowCountForTableAndAction(TableRowCount entry) {
        return tables.stream()
                .filter(count -> count.table().equals(entry.table()) && count.action() == entry.action())
                .mapToLong(TableRowCount::rows)
                .sum();
    }

    public long totalRows() {
        return tables.stream().mapToLong(TableRowCount::rows).sum();
    }

    /** Returns the total in which a moved row counts once. */
    long distinctRows() {
        return isArchiveMove() ? totalRows() / 2 : totalRows();
    }

    /** Whether the rows were copied to one table and deleted from another. */
    boolean isArchiveMove() {
        return areOfMoves
                && tables.size() == 2
                && tables.getFirst().action() == Action.INSERTED
                && tables.getLast().action() == Action.DELETED
                && tables.getFirst().rows() == tables.getLast().rows();
    }

    /** Returns one verb for all tables, such as "deleted" or "moved", or "changed" if the tables' actions differ. */
    String pastTenseVerb(String withoutTables) {
        if (tables.isEmpty()) {
            return withoutTables;
        }
        Action first = tables.getFirst().action();
        return isArchiveMove()
                ? "moved"
                : tables.stream().allMatch(count -> count.action() == first) ? pastTenseVerb(first) : "changed";
    }

    static String pastTenseVerb(Action action) {
        return action.name().toLowerCase(Locale.ROOT);
    }

    /**
     * Describes the totals, as in "594 rows deleted from items and 432 rows deleted from orders". If there is only one
     * table, its name is left out.
     *
     * @param auxiliary the words before each verb, such as "would be "
     * @param withoutTables the verb to use while no table has a row count
     */
    public String describe(String auxiliary, String withoutTables) {
        if (tables.size() <= 1) {
            return formatRows(totalRows()) + " " + auxiliary + pastTenseVerb(withoutTables);
        }
        if (isArchiveMove()) {
            return formatRows(tables.getLast().rows()) + " " + auxiliary + "moved from "
                    + tables.getLast().table() + " to " + tables.getFirst().table();
        }
        List<String> parts = tables.stream()
                .map(count -> formatRows(count.rows()) + " " + auxiliary + pastTenseVerb(count.action()) + " "
                        + prepositionForAction(count.action()) + " " + count.table())
                .toList();
        return String.join(", ", parts.subList(0, parts.size() - 1)) + " and " + parts.getLast();
    }

    private static String prepositionForAction(Action action) {
        return switch (action) {
            case DELETED -> "from";
            case UPDATED -> "in";
            case INSERTED -> "into";
        };
    }

    /** Formats a number of rows, such as "1 row" or "1,200 rows". */
    public static String formatRows(long count) {
        return formatNumber(count) + (count == 1 ? " row" : " rows");
    }

    /** Formats a number of matching rows, such as "1 row matches" or "1,200 rows match". */
    public static String formatMatchingRows(long count) {
        return formatRows(count) + (count == 1 ? " matches" : " match");
    }

    /**
     * Formats a count with thousands separators. {@code String.format} would load the JDK's locale data, which delays a
     * short job.
     */
    public static String formatNumber(long count) {
        return Long.toString(count).replaceAll("(?<=\\d)(?=(\\d{3})+$)", ",");
    }
}
