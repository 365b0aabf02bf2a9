/**
 * Jobs on tables that have neither a primary key nor a unique key with {@code NOT NULL} columns.
 *
 * <p>A deleted row is gone, so a delete or a move cannot change a row twice, and needs no key for that. It only needs
 * to divide the table into chunks. On PostgreSQL, it goes along the pages of the table:
 *
 * <pre>
 * SELECT tableoid, ctid FROM samples WHERE (clock &lt; 5000) AND ctid &gt;= '(20,0)' AND ctid &lt; '(30,0)' LIMIT 1001
 * DELETE FROM samples WHERE (clock &lt; 5000) AND ctid = ANY ('{"(20,1)", …}') AND …
 * </pre>
 *
 * <p>On MySQL and MariaDB, it goes along an index, and repeats a range until it has no more matching rows:
 *
 * <pre>
 * DELETE FROM samples WHERE (clock &lt; 5000) AND item &gt; 7 AND item &lt;= 9 LIMIT 1000
 * </pre>
 *
 * <p>On PostgreSQL, an update whose rows stop matching, such as {@code SET unit = 'ms' WHERE unit IS NULL}, is divided
 * like a delete.
 *
 * <p>An update by another session can move a row behind the job's position. So the job ends with a search for matching
 * rows in the whole table. A copy has no such safeguard, and goes along an index on both kinds of servers.
 *
 * <p>A delete or a move uses only that search if an index can find the matching rows and they are at most a quarter of
 * the table, and always on PostgreSQL 13. A copy needs an index in which at most 1,000 rows have the same values, and
 * at most 1,000 rows have a {@code NULL}.
 *
 * <p>Each chunk of an update confirms that its rows no longer match. On a table without triggers,
 * {@code SET slug = lower(name) WHERE slug IS NULL} skips the rows whose {@code slug} would stay {@code NULL}. Values
 * from a join are read by a subquery for each row, so the joined columns need an index.
 */
@NullMarked
package dev.freno.change.chunk.keyless;

import org.jspecify.annotations.NullMarked;
