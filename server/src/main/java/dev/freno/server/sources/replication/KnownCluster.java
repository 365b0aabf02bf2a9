package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.KnownStandbys;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * All that the discovery of one store keeps across a restart.
 *
 * @param seeds the seeds from which the servers were found
 * @param forgotten the addresses that an operator has retired, each with the server that was there
 * @param appliedCommands the {@code forget-host} commands that this node has carried out. Each is carried out once, so
 *     that a server which returns later is remembered again
 */
record KnownCluster(
        List<InstanceKey> seeds,
        List<KnownServer> servers,
        Map<InstanceKey, ServerIdentity> forgotten,
        Set<String> appliedCommands,
        KnownStandbys standbys) {
    static final KnownCluster NONE = new KnownCluster(List.of(), List.of(), Map.of(), Set.of(), KnownStandbys.NONE);

    KnownCluster {
        seeds = List.copyOf(seeds);
        servers = List.copyOf(servers);
        forgotten = Map.copyOf(forgotten);
        appliedCommands = Set.copyOf(appliedCommands);
    }
}
