/**
 * The rows that foreign keys tie to a deleted row: its children, their children, and so on. A row with all of these is
 * a <em>family</em>.
 *
 * <p>{@link dev.freno.change.family.CascadeReport} tells the user before a delete which tables the server's own
 * cascades reach. {@link dev.freno.change.family.ChildrenFirstDeleter} implements {@code --children-first}. For
 * customers with orders that have items, one transaction reads from the top down, and deletes from the bottom up:
 *
 * <pre>
 * SELECT id FROM customers WHERE (closed) AND id &lt;= 100 FOR UPDATE           -- 7, 9
 * SELECT id FROM orders WHERE customer IN (7, 9) LIMIT 99 FOR UPDATE            -- 70, 71, 90
 * SELECT COUNT(*) FROM (SELECT 1 FROM items WHERE order_id IN (70, 71, 90) LIMIT 96) counted
 * DELETE FROM items WHERE order_id IN (70, 71, 90)
 * DELETE FROM orders WHERE customer IN (7, 9) AND id IN (70, 71, 90)
 * DELETE FROM customers WHERE id IN (7, 9)
 * </pre>
 *
 * <p>If these families have more rows than a chunk, the transaction takes fewer customers. If the family of one
 * customer is too large, the transaction takes some of the customer's orders in the same way, and leaves the customer
 * for a later transaction.
 */
@NullMarked
package dev.freno.change.family;

import org.jspecify.annotations.NullMarked;
