package dev.freno.client.change.sql;

/**
 * How the database would find the rows of a condition without reading their whole table.
 *
 * <p>Immutable.
 *
 * @param estimatedRows how many rows the query planner expects to find
 * @param table the table or partition whose index finds the rows
 * @param index the name of that index; empty if no single index returns the rows in order, as in a join that begins
 *     with another table
 */
public record IndexAccess(long estimatedRows, String table, String index) {}
