package dev.freno.client.change.chunk;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Transactions;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The keys of all rows that match, read by one query, and held in memory until they are stored as a key list.
 *
 * <p>Immutable.
 *
 * @param parts encoded keys, each followed by a line feed
 * @param checksum that of the tables which the condition reads, from the same snapshot; null if there is none
 */
public record KeySearch(
        List<String> parts, long rows, @Nullable BigInteger checksum) {

    public static final int MOST_ROWS = 10_000_000;

    /** A part has to fit into a {@code TEXT} column of MySQL. */
    private static final int LONGEST_PART = 60_000;

    private static final int FETCH_SIZE = 5_000;

    /** The share of the heap that keys may take. */
    private static final double MOST_HEAP = 0.5;

    /**
     * Searches in a transaction of its own.
     *
     * @throws IllegalArgumentException if there are too many keys
     */
    public static KeySearch run(Transactions transactions, ChangePlan plan, Matching matching) throws SQLException {
        return run(transactions, plan, matching, (long) (Runtime.getRuntime().maxMemory() * MOST_HEAP));
    }

    /** The same with a limit for the memory that the keys take. */
    public static KeySearch run(Transactions transactions, ChangePlan plan, Matching matching, long mostBytes)
            throws SQLException {
        transactions.begin(Purpose.SEARCH, true);
        Connection connection = transactions.connection();
        // Rows that refer to others usually have higher keys, and have to be deleted first.
        String order = matching.hasChildren()
                ? " ORDER BY "
                        + String.join(" DESC, ", plan.key().of(matching.alias()).names()) + " DESC"
                : "";
        // The LIMIT also overrides MySQL's sql_select_limit.
        String select = plan.selectKeys("(" + matching.where() + ")") + order + " LIMIT " + (MOST_ROWS + 1);
        List<String> parts = new ArrayList<>();
        StringBuilder part = new StringBuilder();
        long rows = 0;
        long bytes = 0;
        try (PreparedStatement statement = connection.prepareStatement(select)) {
            statement.setFetchSize(FETCH_SIZE);
            try (ResultSet row = statement.executeQuery()) {
                while (row.next()) {
                    String key = plan.key().key(row).encoded();
                    bytes += key.length() + 1;
                    if (++rows > MOST_ROWS || bytes > mostBytes) {
                        throw tooMany(rows - 1, plan.reason());
                    }
                    if (part.length() + key.length() >= LONGEST_PART) {
                        parts.add(part.toString());
                        part.setLength(0);
                    }
                    part.append(key).append('\n');
                }
            }
        }
        BigInteger checksum = null;
        if (rows > 0) {
            parts.add(part.toString());
            checksum = new ReadChecksum(transactions.dialect(), plan.key(), matching).initial(connection);
        }
        transactions.rollback();
        return new KeySearch(parts, rows, checksum);
    }

    private static IllegalArgumentException tooMany(long rows, String reason) {
        return new IllegalArgumentException(String.format(
                Locale.ROOT,
                "more than %,d rows match, which are too many for a key list%s. Nothing was changed. Write their keys"
                        + " into a table of their own, and use the condition: key IN (SELECT key FROM that_table)",
                rows,
                reason.isEmpty() ? "" : ", and the job needs one because " + reason));
    }
}
