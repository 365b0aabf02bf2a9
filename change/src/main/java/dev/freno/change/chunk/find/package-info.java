/**
 * Finds the candidate rows of a job's next chunk. A {@code Chunker} goes along the table's key, along another index, or
 * through a list of keys that {@code MatchingKeys} has collected. {@code ChunkerChoice} chooses between the key and an
 * index.
 *
 * <h2>How the rows are found</h2>
 *
 * <ul>
 *   <li>If an index can find the matching rows, and they are at most a quarter of the table (fewer for a large update),
 *       the job reads their keys from that index, 50,000 at a time.
 *   <li>A larger delete or move on PostgreSQL does so, too, if {@code pg_stats} shows that the key does not follow the
 *       order in which the rows are stored, as with a UUID. Along the key, each row would dirty another page. That
 *       needs the statistics of {@code ANALYZE}, and a table without row level security and without a trigger that can
 *       keep a row.
 *   <li>If further terms filter a long range of the index, which the server estimates at more than 50,000 rows and a
 *       twentieth of the table, only the chunks test these terms, because a search cannot pause. An update then follows
 *       the key. A delete follows the index until less than a twentieth of 50,000 rows have matched, and then the key:
 *       each pass over the index would read the kept rows again.
 *   <li>If a term lists keys, in 4,000 characters or more, the job searches the keys in their order, 50,000 at a time.
 *       The chunks test only the other terms, since whether a key is listed cannot change.
 *   <li>If the condition reads data that the job changes, or calls a function that freno cannot analyse, the job writes
 *       a key list. It writes and deletes the list in parts of up to 60 kB, and waits for the replicas before each
 *       part. A copy, or an update that takes its values from a join, never has a key list.
 *   <li>Otherwise, the job reads the table in the order of its key. If the key is an integer with few gaps, most chunk
 *       boundaries are estimated, so a chunk can have up to twice the intended rows.
 * </ul>
 *
 * <p><b>Why does an update go along the key, even if an index finds its rows?</b> Another session can change the
 * indexed value of a row, so that the job would reach the row twice and update it twice. A delete can go along the
 * index, because a deleted row cannot come again; it repeats its pass until no row is left.
 *
 * <h2>The checksum of a key list</h2>
 *
 * <p>To tell whether the job or another session has made a listed row stop matching, freno keeps a checksum of the
 * columns that the condition reads. Whenever a chunk contains such a row, freno scans the tables with those columns to
 * compute the checksum again.
 *
 * <p>In three cases, freno cannot compute the checksum. It then keeps listed rows that no longer match, even if nobody
 * else writes:
 *
 * <ul>
 *   <li>The tables that the condition reads have more than 100,000 rows, and the job also involves one of these: a
 *       trigger or foreign key that can change those tables; an update of a key column; or a view or function whose
 *       definition is hidden from the account.
 *   <li>The condition calls a function whose body the account may not read, or that uses {@code EXECUTE}. freno then
 *       has to include all tables of the schema in the checksum, which it cannot do if the account has rights only on
 *       individual tables, or if the schema has more than 100 tables.
 *   <li>The account may read only some columns of a table that the checksum includes.
 * </ul>
 */
@NullMarked
package dev.freno.change.chunk.find;

import org.jspecify.annotations.NullMarked;
