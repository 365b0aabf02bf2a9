package dev.freno.server.net;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of an SQL query: its first rows, and its total row count.
 *
 * @param columns the names of the columns
 * @param rows the kept rows, by default at most {@link #MAX_ROWS}; a cell is null, a number or a string
 * @param rowCount the number of all rows, including those that were not kept
 */
public record QueryResult(List<String> columns, List<@Nullable Object[]> rows, int rowCount) {
    /**
     * The default number of result rows to keep; further rows are only counted. MySQL allows 256 replication channels.
     */
    public static final int MAX_ROWS = 256;

    public static final QueryResult EMPTY = new QueryResult(List.of(), List.of(), 0);

    public QueryResult {
        columns = ColumnNames.share(columns);
    }

    /** Returns the index of the first of these column names that the result has, ignoring case; -1 if it has none. */
    public int columnIndex(String... names) {
        for (String name : names) {
            int index = ColumnNames.findColumn(columns, name);
            if (index >= 0) {
                return index;
            }
        }
        return -1;
    }
    /** Returns a column of the first row as text, or "" if the value is NULL or the result is empty. */
    public String firstRowText(int column) {
        return rowCount == 0 ? "" : String.valueOf(Objects.requireNonNullElse(rows.getFirst()[column], ""));
    }

    /** Converts a two-column result, as of {@code SHOW STATUS}, into a map from lower-case name to value. */
    public Map<String, String> valuesByName() {
        Map<String, String> values = new HashMap<>();
        rows.forEach(row -> values.put(String.valueOf(row[0]).toLowerCase(Locale.ROOT), String.valueOf(row[1])));
        return values;
    }
}
