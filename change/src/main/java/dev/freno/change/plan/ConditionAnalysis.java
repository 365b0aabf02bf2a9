package dev.freno.change.plan;

import java.util.List;

/**
 * Describes whether a job's own changes can alter which rows match its {@code WHERE} condition.
 *
 * <p>Immutable.
 *
 * @param keyListReason a message that explains how the job can change which rows match; empty if the job cannot
 * @param keyListOrder the {@code ORDER BY} expression in whose order the listed rows must be deleted; usually empty
 * @param stableCondition the {@code AND} terms of the condition whose value the job cannot change. If these terms are false
 *     for a row of the key list, another session has changed the row, and the job skips it
 * @param readsOtherRows whether the condition has a subquery, or calls a function that reads tables
 * @param readsOwnTable whether a subquery reads the job's table, which MySQL refuses in a {@code DELETE}
 * @param isNondeterministic whether the condition is nondeterministic, as with {@code random()}
 * @param checksummedTables the tables that the other terms read, beginning with the job's table; empty if they are unknown
 * @param hasSideEffects whether a chunk can change rows of the watched tables other than the chunk's own rows
 */
public record ConditionAnalysis(
        String keyListReason,
        String keyListOrder,
        String stableCondition,
        boolean readsOtherRows,
        boolean readsOwnTable,
        boolean isNondeterministic,
        List<ChecksummedTable> checksummedTables,
        boolean hasSideEffects) {

    /** The columns of a table or view on which the condition depends. */
    public record ChecksummedTable(String name, List<String> columns) {}

    /** Returns this analysis with a reason for a key list, unless it has one already. */
    public ConditionAnalysis withKeyListFor(String reason) {
        return with(keyListReason.isEmpty() ? reason : keyListReason, keyListOrder);
    }

    public ConditionAnalysis withKeyListOrder(String order) {
        return with(keyListReason, order);
    }

    private ConditionAnalysis with(String reason, String order) {
        return new ConditionAnalysis(
                reason,
                order,
                stableCondition,
                readsOtherRows,
                readsOwnTable,
                isNondeterministic,
                checksummedTables,
                hasSideEffects);
    }

    /** Whether a matching row keeps matching the condition unless another session writes. */
    public boolean isUnaffectedByOwnWrites() {
        return keyListReason.isEmpty() && !isNondeterministic;
    }
}
