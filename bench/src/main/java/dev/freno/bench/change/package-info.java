/**
 * A randomized test of {@code freno change} under concurrent writes and failures. A seed determines the tables, the
 * job, and the events between the job's chunks. The job runs in this process, one transaction at a time, so no test
 * case depends on timing or thread scheduling.
 *
 * <p>Each server has two databases that begin with the same rows. The job runs in {@code shop}. Simulated other
 * sessions write to both {@code shop} and {@code untouched}, so {@code untouched} shows which rows would match if the
 * job had changed nothing. For example:
 *
 * <pre>
 * job:           --delete-from orders --where "not exists (select 1 from items where items.ordered = orders.n)"
 * step 1:        deletes the orders 3 and 8
 * other session: insert into items values (61, 12, 'new')
 * step 2:        deletes the orders 12 and 15
 * </pre>
 *
 * <p>Before step 2, order 12 matched in neither database, so that step violates {@link BulkJobGuarantee#STILL_MATCHING}.
 *
 * <p>{@link JobTestCaseGenerator} generates a test case, {@link JobTestCaseRunner} executes the case, and {@link BulkJobVerifier} verifies
 * each step. The other {@link TestJobKind kinds of jobs} are each a {@link Scenario} with tables of its own, which
 * {@link ScenarioRun} compares with the plain statement at the job's end. Only {@link StepwiseJobRunner} imports the implementation of {@code freno change}.
 */
@NullMarked
package dev.freno.bench.change;

import org.jspecify.annotations.NullMarked;
