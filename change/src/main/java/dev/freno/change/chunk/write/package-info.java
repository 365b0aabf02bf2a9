/**
 * Locks and changes the rows of one chunk, in the caller's transaction. Start with {@code ChunkWriter}. Its simplest
 * implementation is {@code StatementChunkWriter}, which runs the job's statements.
 *
 * <h2>Isolation and locks</h2>
 *
 * <ul>
 *   <li>If the condition reads only the row itself, a chunk runs at the session's level on PostgreSQL. On MySQL and
 *       MariaDB, it runs in {@code READ COMMITTED}, so {@code binlog_format=MIXED} logs its rows.
 *   <li>If the condition or the new values read other rows, a chunk runs in {@code REPEATABLE READ}. On PostgreSQL, it
 *       is repeated with fewer rows if another session has written one of them, or a child row.
 *   <li>With a key list, PostgreSQL locks the matching rows after the condition was evaluated. On MySQL and MariaDB, a
 *       condition that scans a table takes no locks there, unless the job's cascades or triggers can change what the
 *       condition reads.
 * </ul>
 *
 * <p>With {@code binlog_format=STATEMENT}, InnoDB does not allow {@code READ COMMITTED}. freno then looks the matching
 * rows up first, and changes them by their keys; in a table without a key, it locks all rows of the chunk's range.
 *
 * <p>If a trigger reads tables, a chunk on PostgreSQL locks its rows and their child rows, and runs at the session's
 * own isolation level, so that the trigger sees what others have committed meanwhile. These chunks stay in
 * {@code REPEATABLE READ}, where a trigger can miss rows that are committed during the chunk:
 *
 * <ul>
 *   <li>several statements with {@code {chunk}}, a move without a key, and {@code --children-first} with a condition on
 *       other rows;
 *   <li>a key list whose checksum covers tables that triggers or cascades can change;
 *   <li>a role that lacks the right {@code UPDATE} on a child table which the condition reads or on its parents, or
 *       that may not lock the rows of a move or of a key list.
 * </ul>
 *
 * <p>{@code DELETE IGNORE}, or an exception handler in a trigger, can swallow freno's lock timeout and skip a write. If
 * such a job has a chunk that takes as long as that timeout, freno rolls the chunk back, and repeats it with only a
 * statement timeout.
 *
 * <p><b>Why does a job on PostgreSQL sometimes lock its rows instead?</b> If a trigger updates a counter that the
 * application updates all the time, no chunk ever commits in {@code REPEATABLE READ}. Locking the rows and their
 * descendants before the test is equally safe, but costs a write for each row and needs the right {@code UPDATE}, so it
 * is the second choice.
 *
 * <h2>Locked rows</h2>
 *
 * <p>A chunk never uses {@code SKIP LOCKED} itself, because it could not tell a skipped row from one that does not
 * match, and would still wait for a locked child row. After a lock timeout, a separate query finds the locked rows, and
 * the chunk saves their keys in the checkpoint, in the transaction that passes them. If that query finds nothing,
 * because the lock is in another table, the account may not lock rows, or the server lacks {@code SKIP LOCKED}, the
 * chunk shrinks until a single row fails. The keys are part of the checkpoint's row, which each chunk rewrites, so
 * their number is limited.
 *
 * <p>The job waits at a locked row if the order of the rows matters: in a delete from a tree whose foreign key does not
 * cascade, with {@code SET place = place - 1} on a unique column, in a copy or move that skips or overwrites duplicates
 * or numbers its rows by {@code ORDER BY}, and in a {@code MERGE}. It cannot return to a row in a table without a key,
 * or with a {@code SET} among statements with {@code {chunk}}. A dry run leaves out a chunk with a locked row, and
 * waits only if it can try no other chunk.
 *
 * <h2>Moves</h2>
 *
 * <p>A move copies the matching rows of a chunk, deletes exactly those, and rolls the chunk back if the server reports
 * different row counts or has truncated a value. On MySQL and MariaDB, a move that copies its columns one to one also
 * keeps the {@code AUTO_INCREMENT} key 0, and a {@code TIMESTAMP} in the hour that occurs twice in autumn. If MySQL
 * would shift such a time because the destination has another precision, the move stops.
 */
@NullMarked
package dev.freno.change.chunk.write;

import org.jspecify.annotations.NullMarked;
