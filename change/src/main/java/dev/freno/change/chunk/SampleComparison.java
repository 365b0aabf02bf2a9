package dev.freno.change.chunk;

import java.util.Collections;
import java.util.List;

/**
 * What has become of the sampled rows of a stopped job.
 *
 * <p>Immutable.
 */
record SampleComparison(List<RowState> rows) {
    /** The state of one row. The examples are for {@code SET state = 'queued' WHERE state = 'new'}. */
    enum RowState {
        /** The row is exactly as the job has left it. */
        UNTOUCHED,
        /** The row is still {@code queued}, but other columns differ. */
        KEPT,
        /** The row is {@code sent}, and otherwise the same, which is the application's normal work. */
        OVERWRITTEN,
        /** The row is {@code new} again. */
        REVERTED,
        /** The row is {@code sent}, and other columns differ, too. */
        REPLACED,
        /** The row is deleted, or the source of a copy has other values. */
        MISSING
    }

    int count(RowState state) {
        return Collections.frequency(rows, state);
    }

    private int countKeptChanges() {
        return count(RowState.UNTOUCHED) + count(RowState.KEPT);
    }

    boolean areAllChangesKept() {
        return countKeptChanges() == rows.size();
    }

    boolean areAllRowsMissing() {
        return count(RowState.MISSING) == rows.size();
    }

    boolean isMostlyIntact() {
        int intact = countKeptChanges() + count(RowState.OVERWRITTEN);
        return rows.isEmpty() || (intact > 0 && count(RowState.REVERTED) <= intact);
    }

    /** A few loaded rows can have the job's value by chance, but then their other columns differ. */
    boolean looksLikeNewLoad() {
        return !isMostlyIntact() && count(RowState.UNTOUCHED) == 0;
    }

    /** Unlike {@link #looksLikeNewLoad}, this is also true if all rows are {@link RowState#OVERWRITTEN}. */
    boolean areAllChangesGone() {
        return looksLikeNewLoad() || (!rows.isEmpty() && countKeptChanges() == 0);
    }
}
