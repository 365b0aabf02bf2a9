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
 */
@NullMarked
package dev.freno.change.chunk;

import org.jspecify.annotations.NullMarked;
