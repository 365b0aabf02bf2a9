/**
 * The event journal behind {@code /events}, and the audit file. Each node keeps its own events for the history's
 * retention period, and a query merges the events of all nodes.
 *
 * <p>For example, if all three nodes report within seconds that one replica is unreachable, {@code /events} lists that
 * failure once. An operator's skip-host command for the replica is listed too, and is also written to the audit file.
 */
@NullMarked
package dev.freno.server.features.journal;

import org.jspecify.annotations.NullMarked;
