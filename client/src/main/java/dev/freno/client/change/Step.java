package dev.freno.client.change;

import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.TableCount;
import java.time.Duration;
import java.util.List;

/**
 * The result of one call of {@link ChangeJob#next}.
 *
 * <p>Immutable.
 */
public sealed interface Step {
    /** What the same command does after this run has been stopped. */
    enum AfterStop {
        /** It resumes at the checkpoint. */
        RESUMES,
        /** There is no checkpoint. It starts at the first row, and changes no row a second time. */
        REPEATS_SAFELY,
        /** There is no checkpoint. It evaluates the condition again, and can match other rows, or the same rows twice. */
        STARTS_OVER
    }

    /**
     * The job is planned, and can start or resume.
     *
     * @param place the key up to which earlier runs have done all rows, for people; empty if there is none
     * @param since when the last run wrote its checkpoint; empty if there is nothing to resume
     * @param seen how many rows earlier runs have seen
     * @param changed how many rows the first statement has changed in earlier runs
     * @param isListed whether the job has a key list
     * @param isDone whether an earlier run has finished the job
     * @param tables the counts of earlier runs, with an entry for each table that the job changes
     */
    record Ready(
            String place,
            String since,
            long seen,
            long changed,
            boolean isListed,
            boolean isDone,
            List<TableCount> tables,
            AfterStop afterStop)
            implements Step {}

    /**
     * All rows that match have been found, so they need not be counted.
     *
     * @param rows how many of them this run has to do
     * @param reason why the job needs a key list, for people; empty if an index has found the rows
     */
    record Noted(long rows, String reason) implements Step {}

    /** A part of a key list has been written to {@code freno_jobs}, or a row has been removed from that table. */
    record Housekeeping() implements Step {}

    /**
     * A chunk is done, or the job has found where it starts. The counts include those of earlier runs.
     *
     * @param chunks how many chunks are done
     * @param seen how many rows were in those chunks
     * @param about how many rows there are to look at, as an estimate; 0 if that is not known
     * @param changed how many rows the first statement has changed
     * @param place the key up to which all rows are done, for people
     * @param time how long this step took
     * @param isLast whether the job is finished
     * @param tables how many rows were changed in each table
     * @param kept how many rows were left alone although they may match; see {@link ChangeJob#keptRowsStatement}
     */
    record Done(
            long chunks,
            long seen,
            long about,
            long changed,
            String place,
            Duration time,
            boolean isLast,
            List<TableCount> tables,
            long kept)
            implements Step {}

    /** The step was rolled back. Unless the failure is final, the next step tries again on a new connection. */
    record Failed(SqlFailure failure) implements Step {}
}
