package dev.freno.change.table;

/**
 * The index that the query planner would use to find the rows that match a condition.
 *
 * <p>Immutable.
 *
 * @param estimatedRows the planner's estimate of the number of matching rows
 * @param table the table or partition that the index belongs to
 * @param index the name of the index; empty if no single index returns the rows in order, as in a join that begins with
 *     another table
 */
public record IndexAccessPlan(long estimatedRows, String table, String index) {}
