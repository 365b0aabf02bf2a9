/**
 * Turns the address of a primary into a store that a node can watch. {@code freno change}, {@code freno serve
 * --database} and {@code freno config init --database} share this code.
 *
 * <p>For {@code mysql://freno@db1/shop}, {@link dev.freno.cli.watch.ReplicaListing} runs {@code SHOW REPLICAS} on db1,
 * which returns, say, {@code server_id} 2 at db2:3306. It logs in to db2:3306 and confirms that {@code server_id},
 * because behind a gateway the address can lead to another server. {@link dev.freno.cli.watch.StoreDefinition} then
 * builds the store that a configuration with these hosts would give. A PostgreSQL primary reports the lag of its
 * standbys itself, so its store lists only the primary.
 *
 * <p>A job looks for replicas at its start, with {@link dev.freno.cli.watch.Replicas}. The service keeps looking, with
 * {@link dev.freno.cli.watch.ReplicaTracker}.
 */
@NullMarked
package dev.freno.cli.watch;

import org.jspecify.annotations.NullMarked;
