package dev.freno.client.change.checkpoint;

import dev.freno.client.change.sql.TableCount;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All that the next run of a job needs in order to resume it.
 *
 * <p>Immutable.
 *
 * @param run a random text that is new whenever the job starts from the beginning
 * @param keyColumns the key that the position refers to; empty if release 1.2 or older wrote the checkpoint
 * @param list null if the job has no key list
 * @param canStartOver whether the job could start again at the first row, so that an old checkpoint can be removed
 * @param reportedMicros when the state became {@code REPORTED}, by the server's clock; otherwise 0
 */
public record Checkpoint(
        State state,
        String run,
        String keyColumns,
        Position position,
        @Nullable KeyList list,
        TableSample sample,
        boolean canStartOver,
        long reportedMicros) {

    /** The states of a job, in the order in which it goes through them. */
    public enum State {
        /** The key list is being written, and no row is changed yet. Another run can replace the checkpoint. */
        LISTING,
        /** Chunks are being changed. */
        RUNNING,
        /** No run has touched the job for a week, so its key list has been removed. */
        EXPIRED,
        /** The last chunk is done, but no user has seen that: the next run reports it, and changes nothing. */
        FINISHED,
        /** The end was reported. A command that is typed afterwards starts a new job. */
        REPORTED
    }

    /** After a step. The state follows from the position and the list. */
    public Checkpoint with(Position otherPosition, @Nullable KeyList otherList, TableSample otherSample) {
        State next = State.RUNNING;
        if (otherPosition.finished()) {
            next = State.FINISHED;
        } else if (otherList != null && !otherList.isWritten()) {
            next = State.LISTING;
        }
        return new Checkpoint(next, run, keyColumns, otherPosition, otherList, otherSample, canStartOver, 0);
    }

    /** The same with other counts for each table. */
    public Checkpoint withTables(List<TableCount> tables) {
        Position counted = new Position(
                position.at(),
                position.end(),
                position.about(),
                position.chunks(),
                position.seen(),
                position.changed(),
                tables,
                position.kept(),
                position.finished());
        return new Checkpoint(state, run, keyColumns, counted, list, sample, canStartOver, reportedMicros);
    }

    Checkpoint in(State other, long micros) {
        return new Checkpoint(other, run, keyColumns, position, list, sample, canStartOver, micros);
    }
}
