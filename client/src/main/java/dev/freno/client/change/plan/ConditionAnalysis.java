package dev.freno.client.change.plan;

import java.util.List;

/**
 * How a job's condition is related to what the job changes.
 *
 * <p>Immutable.
 *
 * @param keyListReason why the job itself can change which rows match, for people; empty if it cannot
 * @param stablePart the conjuncts of the condition whose value the job cannot change. A listed row for which they are
 *     false was changed by somebody else, and stays
 * @param readsOtherRows whether the condition has a subquery, or calls a function that reads tables
 * @param readsOwnTable whether a subquery reads the job's table, which MySQL refuses in a {@code DELETE}
 * @param usesChance whether the condition can be true and then false for the same rows, as with {@code random()}
 * @param watchedTables what the other conjuncts read, beginning with the job's table; empty if that is not known
 * @param hasSideEffects whether the job can change watched rows other than those of its chunk
 */
public record ConditionAnalysis(
        String keyListReason,
        String stablePart,
        boolean readsOtherRows,
        boolean readsOwnTable,
        boolean usesChance,
        List<WatchedTable> watchedTables,
        boolean hasSideEffects) {

    /** The columns of a table or view on which the condition depends. */
    public record WatchedTable(String name, List<String> columns) {}

    /** Whether a row that matches goes on matching until somebody else writes. */
    public boolean isStable() {
        return keyListReason.isEmpty() && !usesChance;
    }
}
