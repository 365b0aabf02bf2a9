/**
 * Converts replication positions into seconds of lag.
 *
 * <p>For example, the primary reports {@code a:1-100} at 12:00:00.0 and {@code a:1-120} at 12:00:00.1. A replica that
 * reports {@code a:1-110} at 12:00:00.5 has every transaction that was committed before 12:00:00.0, so its lag is at
 * most 0.5 s. Only freno's own clock is used.
 */
@NullMarked
package dev.freno.server.stores.lag;

import org.jspecify.annotations.NullMarked;
