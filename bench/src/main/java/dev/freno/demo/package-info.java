/**
 * The command {@code freno demo}. It starts a real primary with two replicas, and runs the same bulk job twice while
 * one replica is slow.
 *
 * <p>On MariaDB, for example, the job inserts 130,000 rows in chunks of 100. From second 2 to second 10, the link of
 * replica 2 carries only 40 % of the job's write rate. The first run is unthrottled, so the replica falls seconds
 * behind. The second run sends a check to freno before each chunk, and waits while the lag exceeds 0.5 s.
 */
@NullMarked
package dev.freno.demo;

import org.jspecify.annotations.NullMarked;
