/**
 * The status of a run of {@code freno change}, and the forms in which people and programs get it. This package sends no SQL.
 *
 * <p>The run reports each event to its {@code RunTracker}, the only writer of the status. Everything else reads an immutable
 * {@code RunStatus}. For example, after 600 of 2,000 matching rows, db2 falls behind:
 *
 * <pre>
 * terminal     ProgressLine, RunSummary   30 %  held for 42 s: db2 is 4.2 s behind
 * --json       ChangeResult               "RemainingRows":1400,…,"HeldBy":"db2 is 4.2 s behind"
 * freno_jobs   RunStatus.toJobStatus      state=WAITING&amp;detail=for+db2&amp;percent=30&amp;remaining=1400
 * </pre>
 */
@NullMarked
package dev.freno.cli.change.status;

import org.jspecify.annotations.NullMarked;
