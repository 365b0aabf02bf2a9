/**
 * Measures replication lag by comparing positions. {@link dev.freno.core.position.PrimaryPositionHistory} records the primary's
 * {@link dev.freno.core.position.ReplicationPosition} over time, and looks up how recent a replica's position is. Each kind of
 * database implements its own positions. The package reads no clock: times are passed as arguments.
 *
 * <p>For example, the primary reports the GTID set {@code a:1-100} at 10.0 s, and {@code a:1-130} at 10.1 s. At 10.3 s
 * a replica reports {@code a:1-120}. It contains the first sample but not the second, so its lag is at most 0.3 s.
 */
@NullMarked
package dev.freno.core.position;

import org.jspecify.annotations.NullMarked;
