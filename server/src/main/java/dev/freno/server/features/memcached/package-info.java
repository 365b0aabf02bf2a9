/**
 * Publishes the value of each store to memcached, for clients that read it there instead of sending checks.
 *
 * <p>For example, the leader writes {@code 1700000000000:0.250000} (probe time in epoch milliseconds, and the lag in
 * seconds) to the key {@code freno/mysql/main1} every 20 ms, with an expiry of one second. If the leader dies, the
 * entry expires before its value becomes stale.
 *
 * <p><b>Why does the thread of each memcached server fetch the newest values itself?</b> A queue of changes would need
 * a limit, an order, and a rule for what to drop.
 */
@NullMarked
package dev.freno.server.features.memcached;

import org.jspecify.annotations.NullMarked;
