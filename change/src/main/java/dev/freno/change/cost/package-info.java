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
 *
 * <h2>What a chunk reads, for each form in a statement</h2>
 *
 * <ul>
 *   <li>A subquery with {@code GROUP BY}, {@code DISTINCT} or a window, which is joined by a grouping column, or
 *       returns the table's key, as {@code MIN(id)} does: only the groups of the chunk's rows.
 *   <li>The same table under another alias, joined by its key: only the chunk's rows of that alias.
 *   <li>{@code column NOT IN (SELECT …)}, or {@code IN (SELECT …)} inside of {@code OR} or with {@code UNION},
 *       {@code INTERSECT} or {@code EXCEPT}, on PostgreSQL: only the values of the chunk's rows.
 *   <li>Any join, on PostgreSQL: index lookups in place of a scan. freno sets {@code cpu_tuple_cost} and related
 *       settings for the chunk's transaction.
 *   <li>A {@code DELETE} of rows to which a joined table points, with no index on the pointing column: a part of the
 *       pointing table, by which freno then splits the job.
 *   <li>{@code DELETE FROM t} with {@code {chunk}} inside {@code IN (SELECT …)}, on MySQL and MariaDB: a join. freno
 *       sends {@code DELETE t FROM t}, because MariaDB before 11.1 needs that form. The table must have no alias.
 * </ul>
 *
 * <p>A chunk reads the whole table if earlier chunks have made some of its rows stop matching, as with
 * {@code HAVING count(*) > 200} if a group is larger than half a chunk. The test of the cost runs each query for at
 * most 3 seconds, and reads the server's counters. It warns if a query reads more than 10,000 rows, and far more than
 * its share of the tables.
 *
 * <h2>Reasons</h2>
 *
 * <p><b>Why does {@code cost} resolve names by itself, instead of using {@code Scopes}?</b> The analysis only has to
 * find what a job may read, and can err towards more. {@code cost} adds conditions to the SQL, where a mistake would
 * skip rows. So {@code cost/Scope} answers only if the column, its type, its collation and its {@code NOT NULL} are
 * certain, also through {@code UNION} and {@code MIN}.
 *
 * <p><b>Why does freno change PostgreSQL's cost settings, and not switch scans off?</b> The planner rightly prefers one
 * scan of a table to a few thousand index lookups, but a job repeats that scan in each chunk. A higher
 * {@code cpu_tuple_cost} makes it count rows. With {@code enable_hashjoin = off}, a join without an index would scan
 * the table for each row.
 */
@NullMarked
package dev.freno.change.cost;

import org.jspecify.annotations.NullMarked;
