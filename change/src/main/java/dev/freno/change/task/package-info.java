/**
 * A job as the user has given it. Each form of a {@code ChangeTask} becomes a {@code ParsedJob}, so the planner need
 * not know the form. For example, {@code --delete-from orders --where paid} becomes a {@code DELETE} statement.
 */
@NullMarked
package dev.freno.change.task;

import org.jspecify.annotations.NullMarked;
