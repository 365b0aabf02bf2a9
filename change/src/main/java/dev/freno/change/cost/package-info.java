/**
 * Keeps the work of a chunk proportional to the chunk's size. Everything here is applied after a job has been planned,
 * and changes only how many rows the server reads, never which rows match. For example, this statement would compute
 * all groups again in each chunk:
 *
 * <pre>{@code
 * DELETE FROM visits WHERE id NOT IN (SELECT MIN(id) FROM visits GROUP BY url)
 * }</pre>
 *
 * <p>An {@code id} can only be the minimum of its own group. So a chunk needs only the groups of its own rows, which an
 * index on {@code url} finds:
 *
 * <pre>{@code
 * id NOT IN (SELECT MIN(id) FROM visits WHERE (url) IN (SELECT url FROM visits WHERE {chunk}) GROUP BY url)
 * }</pre>
 *
 * <p>{@link dev.freno.change.cost.ChunkSql} holds such forms for a running job.
 * {@link dev.freno.change.cost.ChunkCostProbe} counts the rows that a small chunk really reads, and
 * {@link dev.freno.change.cost.IndexAdvice} names the index that is missing.
 */
@NullMarked
package dev.freno.change.cost;

import org.jspecify.annotations.NullMarked;
