package dev.freno.change.run;

import dev.freno.change.chunk.write.RepeatChunkException;
import dev.freno.change.guard.SchemaGuard;
import dev.freno.change.guard.TriggerConfirmation;
import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;

/**
 * What a job does about a failed step. {@link #to} decides, and {@code ChangeJob.react} carries the reaction out. Each
 * reaction rolls the step's transaction back first, and each one with a pause also halves the next chunk.
 */
public enum FailureReaction {
    /** Repeats the chunk at once, with the same size, for example because its snapshot was outdated. */
    REPEAT,

    /** Plans the job again, because a migration has changed its tables. */
    PLAN_AGAIN,

    /** Starts again with a key list, because an unknown trigger changes what the condition reads. */
    LIST_KEYS,

    /** After a statement timeout: repeats the chunk without a pause, with a tenth of its rows, and at most 100. */
    SHRINK_CHUNK,

    /**
     * After a statement timeout that fewer rows would not avoid: names the likely cause, doubles the statement timeout, and
     * repeats the step after a pause. {@link Retries} limits the attempts.
     */
    ALLOW_MORE_TIME,

    /** After a lock timeout: repeats the step after a pause, and leaves locked rows for later where it can. */
    PASS_LOCKED_ROWS,

    /** After a deadlock or a similar conflict: repeats the step after a pause. */
    RETRY,

    /** After a lost connection or another transient error: logs in again after a pause. {@link Retries} limits the attempts. */
    RECONNECT,

    /** Ends the job, because a commit's outcome is unknown, and repeating that chunk could change rows twice. */
    FAIL_IN_DOUBT,

    /** Ends the job with the error. */
    FAIL;

    /** Where a step has failed. */
    public enum Place {
        /** In a chunk that would be quicker with fewer rows, according to {@code ChunkSize.canShrinkAfterTimeout}. */
        SHRINKABLE_CHUNK,

        /** In a chunk of one row or with a high fixed cost, or in a step that is no chunk. */
        OTHER_STATEMENT,

        /** In a commit whose outcome is unknown. The checkpoint will show the outcome, or a repetition does no harm. */
        REPEATABLE_COMMIT,

        /** In a commit whose outcome is unknown, of a job that has no checkpoint and is unsafe to repeat. */
        UNREPEATABLE_COMMIT
    }

    public boolean keepsConnection() {
        return this != RECONNECT && this != FAIL_IN_DOUBT && this != FAIL;
    }

    /** Returns the reaction to an error. A pure function. */
    public static FailureReaction to(SQLException error, Place place) {
        if (error instanceof RepeatChunkException) {
            return REPEAT;
        }
        if (error instanceof SchemaGuard.SchemaChangedException) {
            return PLAN_AGAIN;
        }
        if (error instanceof TriggerConfirmation.KeyListNeededException) {
            return LIST_KEYS;
        }
        SqlFailure failure = SqlFailure.of(error);
        if (place == Place.UNREPEATABLE_COMMIT && failure.kind() != SqlFailure.Kind.FINAL) {
            return FAIL_IN_DOUBT;
        }
        return switch (failure.kind()) {
            case SLOW -> place == Place.SHRINKABLE_CHUNK ? SHRINK_CHUNK : ALLOW_MORE_TIME;
            case BUSY -> failure.isLockTimeout() && place != Place.REPEATABLE_COMMIT ? PASS_LOCKED_ROWS : RETRY;
            case PASSING -> RECONNECT;
            case FINAL -> FAIL;
        };
    }
}
