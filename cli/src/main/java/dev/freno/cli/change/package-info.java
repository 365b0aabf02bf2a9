/**
 * {@code freno change}: a big delete or update as one command. {@link dev.freno.cli.login.DatabaseUrl} says where the database is, {@link
 * dev.freno.cli.watch.Replicas} finds what replicates from it, and {@link dev.freno.cli.change.WatchedDatabase} watches
 * that with a node in this process. The work itself is the client's {@code ChunkedJob}; {@link
 * dev.freno.cli.change.ChangeRun} shows how far it is.
 */
@NullMarked
package dev.freno.cli.change;

import org.jspecify.annotations.NullMarked;
