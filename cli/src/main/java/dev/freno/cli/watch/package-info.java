/**
 * Turns the flags {@code --database}, {@code --replica} and {@code --ignore} into a store that a node can watch. The
 * search for replicas itself is the server's host discovery by replication.
 *
 * <p>For {@code freno serve --database mysql://freno@db1/shop}, {@link dev.freno.cli.watch.SeededStore} builds the store
 * {@code shop} with the seed db1, and {@code freno config init --database} writes the same store to a file.
 *
 * <p>{@code freno change} runs that store in its own process, with its server as the fixed primary.
 * {@link dev.freno.cli.watch.PrimaryCheck} verifies that this server is a primary.
 */
@NullMarked
package dev.freno.cli.watch;

import org.jspecify.annotations.NullMarked;
