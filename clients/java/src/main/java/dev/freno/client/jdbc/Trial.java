package dev.freno.client.jdbc;

import java.time.Duration;
import java.util.List;

/**
 * The result of a dry run of a {@link ChunkedJob}, whose changes were rolled back.
 *
 * <p>Immutable.
 *
 * @param rows the number of rows in the chunks that were tried
 * @param changed the number of those rows that the job's first statement would change
 * @param time the duration of the chunks, without the rollback
 * @param warnings the steps in the query plan of each chunk that would be slow on a large table
 */
public record Trial(long rows, long changed, Duration time, List<String> warnings) {
    public Trial {
        warnings = List.copyOf(warnings);
    }
}
