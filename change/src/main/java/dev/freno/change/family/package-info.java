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
 *
 * <p>Before a delete, freno counts the rows that its foreign keys reach in a sample: the first 10,000 matching rows,
 * and up to 100,000 rows of each child table. It starts no further count after 3 seconds, and reports the remaining
 * numbers as unknown.
 *
 * <p>With {@code --children-first}, each transaction locks the parent rows, tests the condition again, and deletes at
 * most one chunk of rows, counted over all tables. On PostgreSQL, locking requires the right {@code UPDATE}. Without
 * that right, freno rolls a chunk back if another session has changed one of the chunk's parent rows. A row counts once
 * for each chain of foreign keys that leads to it.
 *
 * <p><b>Why does {@code --children-first} find rows from the parents downwards?</b> If it deleted the lowest children
 * through a join with {@code LIMIT}, each chunk would read again all the parents whose children are already gone. freno
 * also refuses conditions such as "has more than 500 events", because the job itself would make them false while half
 * of a family is left.
 *
 * <h2>When {@code --children-first} is refused, and why</h2>
 *
 * <ul>
 *   <li>The foreign keys form a cycle, or a table refers to itself (those with {@code ON DELETE SET NULL} or
 *       {@code SET DEFAULT} do not count): no table can be emptied first.
 *   <li>The condition reads a child table (a plain {@code NOT EXISTS} or {@code NOT IN} is allowed): a parent could
 *       stop matching because the job has deleted half of its family.
 *   <li>Deleting a child fires a trigger that changes data which the condition reads, such as a counter in the parent:
 *       the same.
 *   <li>Deleting a child fires a trigger that freno cannot read, as on MariaDB without the right {@code TRIGGER}: the
 *       same.
 *   <li>Row level security, a rule or a {@code BEFORE DELETE} trigger can keep a row (PostgreSQL): the row would stay
 *       without its children.
 *   <li>A {@code DELETE} trigger can raise an error: by the time the trigger rejects the delete of a parent, its
 *       children would be gone.
 *   <li>A parent's {@code DELETE} trigger reads or updates a child table, or the account may not read the trigger: the
 *       trigger would run after the children are gone.
 *   <li>A table that a cascade reaches has a {@code DELETE} trigger (MySQL and MariaDB): the cascade does not run the
 *       trigger, but freno's {@code DELETE} would.
 *   <li>A foreign key refers to columns that are not unique (MySQL and MariaDB): a child could also belong to a parent
 *       that stays.
 *   <li>The job is a move: the children would have no copy.
 *   <li>The table of the parents has no unique key: freno could not find a parent again.
 * </ul>
 *
 * <h2>Sizes</h2>
 *
 * <p>A family of up to 100 rows always fits into a chunk. Without {@code --children-first}, freno warns if a sample
 * shows a row with more than 1,000 descendants.
 *
 * <h2>Hidden triggers</h2>
 *
 * <p>If a MySQL or MariaDB account lacks the right {@code TRIGGER}, the job stops when deleting a part of a family
 * changes a column of the parent that the condition reads. If that change cannot make the condition false, the user can
 * add {@code --allow-triggers}.
 */
@NullMarked
package dev.freno.change.family;

import org.jspecify.annotations.NullMarked;
