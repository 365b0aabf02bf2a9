package dev.freno.change.upkeep;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs a short query on a job's connection between two chunks, with the timeouts and the script's settings of a chunk. */
@FunctionalInterface
public interface JobQuery {
    List<Map<String, String>> rows(String sql, Object... values) throws SQLException;

    /**
     * Returns the rows of a query that only serves a warning, and no rows if the query fails. The account may lack a
     * privilege, and a managed server may lack a function.
     */
    default Stream<Map<String, String>> rowsIfPossible(String sql, Object... values) {
        try {
            return rows(sql, values).stream();
        } catch (SQLException unavailable) {
            return Stream.empty();
        }
    }
}
