/**
 * Turns SQL as people paste it into the tasks of the engine. {@link dev.freno.client.change.script.Script} is the entry
 * point. For example, the MySQL script
 *
 * <pre>{@code
 * SET @cutoff = NOW() - INTERVAL 90 DAY;
 * DELETE l FROM task_lines l JOIN tasks t ON t.id = l.task_id WHERE t.ended < @cutoff;
 * }</pre>
 *
 * becomes one job. Each of its connections executes {@code SET @cutoff} with the value that was computed once, and its
 * task deletes from {@code task_lines} where
 *
 * <pre>{@code
 * EXISTS (SELECT 1 FROM tasks t WHERE (t.id = task_lines.task_id) AND (t.ended < @cutoff))
 * }</pre>
 *
 * <p>A class that refuses a statement can propose another one, but never prints it: {@code Script} checks the proposal
 * as it would check a user's input, and only then passes it on as advice.
 */
@NullMarked
package dev.freno.client.change.script;

import org.jspecify.annotations.NullMarked;
