package dev.freno.change.plan;

/**
 * Whether a job may start again at its first row after it has changed some rows, as it must if its checkpoint is missing
 * or unusable.
 *
 * <p>Immutable.
 *
 * @param guardCondition for {@link Level#IF_CHANGED_ROWS_STOP_MATCHING}, the terms of the condition that have the same
 *     value for all updated rows; otherwise empty
 */
public record RepeatSafety(Level level, String guardCondition) {
    /** What a second run from the first row does. */
    public enum Level {
        /** It has the same result as a single run, as with {@code SET b = a}. */
        SAME_RESULT,
        /** It meets no processed row, because those are deleted. But it may select other rows than the first run. */
        PROCESSED_ROWS_ARE_GONE,
        /** It skips the updated rows, provided that the guard condition is false for them. Each chunk must test that. */
        IF_CHANGED_ROWS_STOP_MATCHING,
        /** It may change or copy rows a second time. */
        UNSAFE
    }

    /** Whether running the job twice has the same result as running it once. */
    public boolean givesSameResult() {
        return level == Level.SAME_RESULT;
    }

    /** Whether a second run certainly does no harm to the rows that the first run has processed. */
    public boolean processesNoRowTwice() {
        return level == Level.SAME_RESULT || level == Level.PROCESSED_ROWS_ARE_GONE;
    }
}
