/**
 * Host discovery: finds the hosts of each store in a static list, HAProxy, ProxySQL, Vitess, Patroni or DNS, or by
 * following replication. Each of these implements {@link dev.freno.server.sources.HostDiscoverySource}. {@link dev.freno.server.sources.StoreHostInventory} fetches
 * from the source periodically, and decides which hosts the store probes.
 *
 * <p>For example, an HAProxy pool lists db1 and db2 as UP, so the store probes both. When db2 lags, an agent check sets
 * its status to "DRAIN (agent)". Dropping db2 would hide the lag, so db2 stays in the store while it responds to
 * probes. If an operator sets db2 to MAINT instead, db2 leaves the store at the next refresh.
 */
@NullMarked
package dev.freno.server.sources;

import org.jspecify.annotations.NullMarked;
