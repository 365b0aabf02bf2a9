/**
 * Splits a statement into tokens, and parses the tokens into a typed tree. The entry point is
 * {@link dev.freno.change.syntax.SqlTemplate#tree}. This statement becomes the tree below it:
 *
 * <pre>{@code
 * DELETE FROM orders o WHERE o.paid AND NOT EXISTS (SELECT 1 FROM items i WHERE i.order_id = o.id)
 *
 * Delete
 *   from:  Table orders, alias o
 *   where: Expression, with the name o.paid and one subquery
 *            Query
 *              Select
 *                from:  Table items, alias i
 *                where: Expression, with the names i.order_id and o.id
 * }</pre>
 *
 * <p>The grammar is closed at the level of clauses: each token becomes part of a node, or the statement is refused. A
 * clause that the tree has no place for, such as {@code FOR PORTION OF} or one that a future server adds, therefore
 * cannot reach a chunk unnoticed. Expressions stay lists of tokens, in which subqueries, calls and names are located.
 *
 * <p>Each node has the range of its tokens, so that a rewrite can keep the rest of the user's text as it is.
 *
 * <p><b>Why does a statement keep its own tree?</b> About twenty classes need the tree of a statement. If the tree were
 * a second value, each of them could drop it and parse the text again. A cache by text would hide that, and would
 * outlive the job.
 */
@NullMarked
package dev.freno.change.syntax;

import org.jspecify.annotations.NullMarked;
