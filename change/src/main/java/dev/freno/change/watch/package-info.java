/**
 * Watches the sessions of a running job from outside, with one thread and one side connection. Start with {@link
 * dev.freno.change.watch.Watcher#tick}.
 *
 * <p>Suppose that a job has searched for keys for a minute, and an {@code ALTER TABLE} begins to wait for that search. At
 * the next tick, {@code MigrationWatch} finds the waiter through the side connection, and lets the job's session give way.
 * The search fails like a deadlock, so the job rolls back, and searches again after the migration.
 *
 * <h2>Connections</h2>
 *
 * <p>A job has connections for its chunks, its probes and its count. Further ones watch and cancel long statements, and
 * are closed if they are idle when the job needs a connection.
 *
 * <p>Jobs are not tested through ProxySQL. According to its issue tracker, ProxySQL pins a session to one hostgroup at
 * {@code SET TRANSACTION}, and then refuses a {@code SELECT} that its rules route elsewhere.
 */
@NullMarked
package dev.freno.change.watch;

import org.jspecify.annotations.NullMarked;
