/**
 * Confirms in each chunk that the job's plan still holds. {@code SchemaGuard} notices a migration, after which
 * {@code PlannedJob} plans the job again. {@code TriggerConfirmation} notices a trigger that has done more than the
 * plan allows.
 *
 * <h2>Migrations</h2>
 *
 * <p>Each chunk checks the definitions before it commits. A delete whose condition reads only the row does not depend
 * on them, and checks once a second. On MySQL and MariaDB, only deletes and moves check the foreign keys, at intervals
 * of 50 times the time that listing them takes. A move also lists them in each chunk if that takes less than 20 ms, and
 * otherwise whenever a DDL statement has begun.
 *
 * <p><b>Why are a move, and the later jobs of a script, planned twice?</b> Some checks search the data, which the
 * earlier jobs of a script change. And a migration can end between a plan and the reading of the definitions that guard
 * it. A move would then leave out a new column, so it is planned again after that reading.
 *
 * <h2>Unknown triggers</h2>
 *
 * <p>On PostgreSQL, a chunk is rolled back if an unknown trigger has done one of these:
 *
 * <ul>
 *   <li>It has changed a table that only the condition reads. The job continues with a key list, but an update that has
 *       already changed rows stops.
 *   <li>It has changed further rows of the job's table, or a table from which new values come. The job stops. In a
 *       delete, the trigger may delete further rows, unless a trigger tests {@code pg_trigger_depth()}.
 *   <li>It has deleted further rows or a large object during a move, or changed a setting that the job or a policy
 *       reads with {@code current_setting()}. The job stops.
 * </ul>
 *
 * <p>MySQL and MariaDB offer no such check, so beside an unknown trigger, a condition that reads other rows gets a key
 * list.
 *
 * <p><b>Why does freno count what a trigger changes, instead of refusing it?</b> The table of
 * {@code EXECUTE 'UPDATE ' || name} is not in the trigger's text, and is nearly always a history table. PostgreSQL
 * counts the changed rows of each transaction, so a chunk can be checked while it can still be rolled back. The
 * counters know neither rows nor columns, so they cannot check a kind of write that a cascade or a known trigger makes
 * to the same table. If the condition reads that table, the job has a key list from the start. Otherwise the list is
 * only the fallback, because it costs a scan, holds at most 10 million keys, and keeps triggers in
 * {@code REPEATABLE READ}.
 *
 * <h2>When a job stops</h2>
 *
 * <p>After a migration, a job stops with status 1 if it would now be refused, if it needs another key or a key list, or
 * if a move would not copy a new column.
 */
@NullMarked
package dev.freno.change.guard;

import org.jspecify.annotations.NullMarked;
