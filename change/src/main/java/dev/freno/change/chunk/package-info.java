/**
 * Decides which rows belong to a job's next chunk, and changes those rows in one transaction.
 * {@code ChunkStrategy} pairs a chunker from {@code find} with a writer from {@code write}, or takes both from
 * {@code keyless}. {@code ChunkSize} decides how many rows a chunk has.
 *
 * <p>A chunker only selects candidate rows, such as a range of the primary key. The user's condition is tested in the
 * transaction that changes the rows:
 *
 * <pre>{@code
 * SELECT id FROM carts WHERE id > 4000 ORDER BY id LIMIT 1 OFFSET 999   -- 5120, the end of the chunk
 * DELETE FROM carts WHERE (id NOT IN (SELECT cart_id FROM orders)) AND (id > 4000 AND id <= 5120)
 * }</pre>
 *
 * <h2>The size of a chunk</h2>
 *
 * <p>A job starts with 100 rows, and at most doubles that from chunk to chunk. The statement timeout is four times
 * {@code --chunk-time} but at least a second, plus {@code --lock-timeout}, and a further second on MySQL. After a
 * timeout, the job tries at most 100 rows, then a tenth of those, down to one row. Only then does it double the
 * timeout.
 *
 * <p>A statement-level trigger or a derived table can give each chunk a fixed cost above {@code --chunk-time}. The rows
 * may then take about as long as that cost, so that the job pays it seldom. If that cost exceeds a fifth of the
 * statement timeout, a timeout only halves the chunk, and doubles the timeout.
 *
 * <h2>Large values</h2>
 *
 * <p>A chunk also ends at 16 MiB of large values, except for child rows and tables without a key.
 */
@NullMarked
package dev.freno.change.chunk;

import org.jspecify.annotations.NullMarked;
