/**
 * Watches the sessions of a running job from outside, with one thread and one side connection. Start with {@link
 * dev.freno.change.watch.Watcher#tick}.
 *
 * <p>Suppose that a job has searched for keys for a minute, and an {@code ALTER TABLE} begins to wait for that search. At
 * the next tick, {@code MigrationWatch} finds the waiter through the side connection, and lets the job's session give way.
 * The search fails like a deadlock, so the job rolls back, and searches again after the migration.
 */
@NullMarked
package dev.freno.change.watch;

import org.jspecify.annotations.NullMarked;
