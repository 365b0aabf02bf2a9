package dev.freno.change.checkpoint;

import dev.freno.change.table.TableRowCount;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The saved state from which the next run of a job resumes.
 *
 * <p>Immutable.
 *
 * @param runId a random id, which is generated anew whenever the job starts from the beginning
 * @param keyColumns the key columns that the position refers to; empty if release 1.2 or older wrote the checkpoint
 * @param keyOrder how the server sorted those columns; empty if a release before 2.0 wrote the checkpoint
 * @param list the job's key list; null if the job has none
 * @param lapEnd the key at which a resumed delete has begun, and up to which it returns after the last row; usually null
 * @param postponed the rows before the position that were locked, and to which the job must return
 * @param canStartOver whether the job could safely restart at the first row, so that an old checkpoint can be removed
 * @param accumulatingWrites see {@link UnfinishedIncrements}; null if a release before 2.0 wrote the checkpoint
 * @param openedMicros when a run has last begun or resumed the job, by the server's clock; 0 if unknown
 * @param reportedMicros when the state became {@code REPORTED}, by the server's clock; otherwise 0
 */
public record Checkpoint(
        State state,
        String runId,
        String keyColumns,
        String keyOrder,
        JobPosition position,
        @Nullable KeyListMetadata list,
        @Nullable String lapEnd,
        PostponedRows postponed,
        boolean canStartOver,
        @Nullable Set<String> accumulatingWrites,
        long openedMicros,
        long reportedMicros) {

    /** The states of a job's checkpoint, in the order in which they occur. */
    public enum State {
        /** The job is still writing its key list, and has changed no row. Another run may replace the checkpoint. */
        LISTING,
        /** The job has started to change chunks, and is not finished. */
        RUNNING,
        /** The job was stopped and not resumed for a week, so its key list has been removed. */
        EXPIRED,
        /** The job is finished, but its result has not been printed yet. */
        FINISHED,
        /** The job's result was printed to the user. Running the command again starts a new job. */
        REPORTED
    }

    /** Returns the checkpoint after a step of the job, deriving the new state from the position and the key list. */
    public Checkpoint withProgress(JobPosition otherPosition, @Nullable KeyListMetadata otherList) {
        return withProgress(otherPosition, otherList, postponed);
    }

    /** Also replaces the postponed rows. As long as there are any, the returned position is not finished. */
    public Checkpoint withProgress(
            JobPosition otherPosition, @Nullable KeyListMetadata otherList, PostponedRows otherPostponed) {
        boolean isChunkerAtEnd = otherPosition.finished() || otherPostponed.areLastRows();
        boolean isFinished = isChunkerAtEnd && otherPostponed.isEmpty();
        State next = State.RUNNING;
        if (isFinished) {
            next = State.FINISHED;
        } else if (otherList != null && !otherList.isFullyWritten()) {
            next = State.LISTING;
        }
        return new Checkpoint(
                next,
                runId,
                keyColumns,
                keyOrder,
                otherPosition.withFinished(isFinished),
                otherList,
                lapEnd,
                new PostponedRows(otherPostponed.keys(), isChunkerAtEnd && !isFinished),
                canStartOver,
                accumulatingWrites,
                openedMicros,
                0);
    }

    /** Returns a copy of this checkpoint with different per-table row counts. */
    public Checkpoint withTableCounts(List<TableRowCount> tables) {
        JobPosition counted = new JobPosition(
                position.doneTo(),
                position.end(),
                position.estimatedRows(),
                position.chunks(),
                position.seen(),
                position.changed(),
                tables,
                position.kept(),
                position.finished());
        return new Checkpoint(
                state,
                runId,
                keyColumns,
                keyOrder,
                counted,
                list,
                lapEnd,
                postponed,
                canStartOver,
                accumulatingWrites,
                openedMicros,
                reportedMicros);
    }

    /** Returns the checkpoint of a delete that must visit all rows again, whatever the options of its next run are. */
    public Checkpoint reopened() {
        JobPosition open = new JobPosition(
                position.finished() ? null : position.doneTo(),
                "",
                position.estimatedRows(),
                position.chunks(),
                position.finished() ? 0 : position.seen(),
                position.changed(),
                position.tables(),
                0,
                false);
        return new Checkpoint(
                State.RUNNING,
                runId,
                keyColumns,
                keyOrder,
                open,
                null,
                null,
                PostponedRows.NONE,
                canStartOver,
                accumulatingWrites,
                openedMicros,
                0);
    }

    /** Whether {@link #reopened} has removed the range of keys. */
    public boolean isReopened() {
        return state == State.RUNNING && list == null && position.end().isEmpty();
    }

    /** Returns a checkpoint that each command takes for that of a job which was reported long ago. */
    public Checkpoint discarded() {
        return withProgress(position.asFinished(), null, PostponedRows.NONE).withState(State.REPORTED, 1);
    }

    Checkpoint withAccumulatingWrites(Set<String> writes) {
        return new Checkpoint(
                state,
                runId,
                keyColumns,
                keyOrder,
                position,
                list,
                lapEnd,
                postponed,
                canStartOver,
                writes,
                openedMicros,
                reportedMicros);
    }

    Checkpoint withState(State other, long micros) {
        return new Checkpoint(
                other,
                runId,
                keyColumns,
                keyOrder,
                position,
                list,
                lapEnd,
                postponed,
                canStartOver,
                accumulatingWrites,
                openedMicros,
                micros);
    }
}
