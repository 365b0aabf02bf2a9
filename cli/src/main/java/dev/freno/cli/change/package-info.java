/**
 * {@code freno change}: a big delete or update as one command. {@link dev.freno.cli.login.Database} logs in,
 * {@link dev.freno.cli.watch.Replicas} finds the replicas, and {@link dev.freno.cli.change.WatchedDatabase} watches
 * them with a node in this process. The client's engine changes the rows, and {@link dev.freno.cli.change.ChangeRun}
 * shows the progress.
 */
@NullMarked
package dev.freno.cli.change;

import org.jspecify.annotations.NullMarked;
