package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.core.rules.Rules;
import dev.freno.server.FrenoServer;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.replication.KnownClusterFile;
import dev.freno.server.sources.replication.ReplicationDiscovery;
import java.util.List;
import java.util.Objects;

/**
 * Runs the service's host discovery for a command, one round at a time. It remembers the servers that it has found, but
 * keeps no connection between rounds, and writes no file. Not thread-safe.
 */
public final class ReplicaSearch {
    private final HostDiscoverySettings.Replication settings;
    private final KnownClusterFile knownServers;
    private boolean hasRun;

    /** Prepares the search for the servers of a store whose discovery follows replication. */
    public ReplicaSearch(StoreConfig store) {
        this.settings = (HostDiscoverySettings.Replication) store.source();
        this.knownServers = new KnownClusterFile(null, store.spec().key());
    }

    /** Prepares the search for the servers below the MySQL or MariaDB primary to which a job writes. */
    public static ReplicaSearch belowPrimary(Database database, ReplicaWatchOptions options) {
        return new ReplicaSearch(
                new StoreDefinition(database, "job", List.of(database.url().server()), options)
                        .withFixedPrimary()
                        .toStore()
                        .withHostDiscovery(new HostDiscoverySettings.Replication(
                                List.of(database.url().server()), List.of(), true, null)));
    }

    /** Logs in to the servers, and returns what they report. Blocks for some seconds if a server does not answer. */
    public ReplicationFindings run() {
        hasRun = true;
        ReplicationDiscovery discovery =
                new ReplicationDiscovery(settings, knownServers, () -> Rules.NONE, new FrenoServer.SystemTimeSource());
        try {
            return Objects.requireNonNull(
                    discovery.fetchHosts(discovery.fetchTimeout()).findings());
        } finally {
            discovery.close();
        }
    }

    boolean hasRun() {
        return hasRun;
    }
}
