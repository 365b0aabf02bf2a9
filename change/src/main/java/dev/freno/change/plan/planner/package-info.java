/**
 * Builds the {@code ChangePlan} of a job: its statements, whether it needs a key list, and whether it is safe to
 * repeat. {@code JobPlanner.plan} is the entry point, and runs the checks first.
 *
 * <h2>Key lists for keys that can change</h2>
 *
 * <p>A key list can also keep a row from being updated twice. Suppose that a table has the key {@code (state, id)}. If
 * your application changes the {@code state} of a row that the job has already updated, the row can move into a later
 * chunk, which would update it again. So freno also writes a key list if all of the following are true:
 *
 * <ul>
 *   <li>The job is an update that is not safe to repeat, such as {@code SET n = n + 1}.
 *   <li>The table's key begins with a text column and ends with an integer column. If the account lacks the right
 *       {@code TRIGGER} and sees no trigger, it is also enough that the query plan shows a trigger which uses the key.
 *       Where the plan cannot show that, as on MyISAM, it is enough that a key of several columns includes a time.
 *   <li>freno estimates the table at fewer than 5 million rows.
 * </ul>
 *
 * <p>If the plan shows such a trigger, but the table is larger or the update has a join, each chunk reads its keys
 * before and after the update, and the job stops if one has changed.
 *
 * <p>For the same reason, an update gets a key list if it changes a key column itself: to a constant, as a soft delete
 * does, or through {@code ON UPDATE}, a generated column or a trigger. {@code SET changed = changed} keeps an
 * {@code ON UPDATE} column, and so needs no list. On PostgreSQL, a delete from a tree gets a key list, with the leaves
 * first, if a parent has a higher key than its child.
 *
 * <p>An update does not count as safe to repeat if a value that it reads changes with the update, as an
 * {@code ON UPDATE} column does. A command is a separate job for each value of a setting that a policy or the condition
 * reads with {@code current_setting}.
 */
@NullMarked
package dev.freno.change.plan.planner;

import org.jspecify.annotations.NullMarked;
