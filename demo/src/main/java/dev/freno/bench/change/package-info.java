/**
 * An oracle for {@code freno change} on a database that is in use. A seed determines the tables, the job, and the
 * events that happen between its chunks. The engine runs in this process, one transaction at a time, so no case waits
 * for a clock or a thread.
 *
 * <p>Each server has two databases that begin with the same rows. The job works in {@code shop}. The other sessions
 * write to both {@code shop} and {@code untouched}, so {@code untouched} shows which rows would match if the job had
 * changed nothing. For example:
 *
 * <pre>
 * job:           --delete-from orders --where "not exists (select 1 from items where items.ordered = orders.n)"
 * step 1:        deletes the orders 3 and 8
 * other session: insert into items values (61, 12, 'new')
 * step 2:        deletes the orders 12 and 15
 * </pre>
 *
 * Before step 2, order 12 matched in neither database, so that step breaks {@link Property#STILL_MATCHING}.
 *
 * <p>{@link JobCases} generates a case, {@link Scenario} plays it, and {@link PropertyCheck} judges each step. Only
 * {@link EngineRun} imports the engine.
 */
@NullMarked
package dev.freno.bench.change;

import org.jspecify.annotations.NullMarked;
