/**
 * Decides which rows belong to the next chunk, and changes them in one transaction.
 *
 * <p>A chunker only narrows down the rows. The user's condition is tested again in each transaction:
 *
 * <pre>{@code
 * SELECT id FROM carts WHERE id > 4000 ORDER BY id LIMIT 1 OFFSET 999   -- 5120, the end of the chunk
 * DELETE FROM carts WHERE (id NOT IN (SELECT cart_id FROM orders)) AND (id > 4000 AND id <= 5120)
 * }</pre>
 */
@NullMarked
package dev.freno.client.change.chunk;

import org.jspecify.annotations.NullMarked;
