package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.replication.SavedStandbys;
import dev.freno.server.stores.probe.AuroraReaders;
import dev.freno.server.stores.probe.DatabaseSession;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings.DatabaseConnector;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the servers of one PostgreSQL store. It holds the state of each cluster's slots and standbys by system
 * identifier, and keeps that state across connections, failovers and reloads. Thread-safe.
 */
final class PostgresConnector implements DatabaseConnector {
    private final PostgresSettings settings;
    private final PostgresLogin login;
    private final TimeSource moments;
    private final Map<String, WalConsumerMonitor> consumersByCluster = new ConcurrentHashMap<>();
    private final Map<String, ReplicaMonitor> replicasByCluster = new ConcurrentHashMap<>();
    private final Map<InstanceKey, String> systemIdsByPrimary = new ConcurrentHashMap<>();
    private final AuroraReaders auroraReaders = new AuroraReaders(AuroraReaders.Engine.POSTGRESQL);
    private volatile StandbyAddresses addresses;
    private volatile ConnectionBudget.@Nullable Share connections;
    private volatile @Nullable AtomicReference<KnownStandbys> standbysOfDiscovery;
    private volatile @Nullable Function<String, SavedStandbys> files;

    PostgresConnector(PostgresSettings settings, PostgresLogin login, TimeSource moments) {
        this.settings = settings;
        this.login = login;
        this.moments = moments;
        this.addresses = new StandbyAddresses(Set.of(), settings.seeds());
    }

    WalConsumerMonitor walConsumersOfCluster(String systemId) {
        return consumersByCluster.computeIfAbsent(
                systemId, _ -> new WalConsumerMonitor(settings.slotBytes(), settings.subscriberSlots(), moments));
    }

    ReplicaMonitor replicasOfCluster(String systemId) {
        ReplicaMonitor replicas = replicasByCluster.computeIfAbsent(systemId, this::createReplicaMonitor);
        AtomicReference<KnownStandbys> ofDiscovery = standbysOfDiscovery;
        if (ofDiscovery != null) {
            replicas.useKnownStandbys(ofDiscovery);
        }
        return replicas;
    }

    /** A store with seeds needs no search for the standbys of a former cluster, because its host discovery reports them. */
    private ReplicaMonitor replicasOfPrimary(InstanceKey primary, String systemId) {
        ReplicaMonitor replicas = replicasOfCluster(systemId);
        String formerId = systemIdsByPrimary.put(primary, systemId);
        if (formerId != null && !formerId.equals(systemId) && settings.seeds().isEmpty()) {
            replicas.expectStandbys(CutOffStandbys.find(
                    createPoller(formerId),
                    replicasOfCluster(formerId).readKnownStandbys(),
                    primary,
                    moments.now().nanos()));
        }
        return replicas;
    }

    private StandbyPoller createPoller(String systemId) {
        return new StandbyPoller(systemId, this::connectToStandby, login::runInBackground, moments);
    }

    private ReplicaMonitor createReplicaMonitor(String systemId) {
        ReplicaMonitor replicas = new ReplicaMonitor(
                createPoller(systemId), () -> addresses, settings.countsSlots(), settings.subscriberSlots(), moments);
        Function<String, SavedStandbys> filesOfStore = files;
        if (filesOfStore != null && settings.seeds().isEmpty()) {
            replicas.useFile(filesOfStore.apply(systemId));
        }
        return replicas;
    }

    private SqlConnection connectToStandby(InstanceKey server) throws ServerException {
        ConnectionBudget.Share share = connections;
        return share == null ? login.connect(server) : share.call(() -> login.connect(server));
    }

    @Override
    public void useKnownStandbys(AtomicReference<KnownStandbys> standbys) {
        standbysOfDiscovery = standbys;
    }

    @Override
    public void useSavedStandbys(Function<String, SavedStandbys> bySystemId) {
        files = bySystemId;
    }

    @Override
    public void useConnections(ConnectionBudget.Share share) {
        connections = share;
    }

    @Override
    public void setListedHosts(Set<InstanceKey> hosts) {
        addresses = new StandbyAddresses(Set.copyOf(hosts), settings.seeds());
    }

    @Override
    public DatabaseSession connect(InstanceKey server) throws ServerException {
        return new PostgresSession(
                login.connect(server),
                server,
                settings.queries(),
                this::walConsumersOfCluster,
                systemId -> replicasOfPrimary(server, systemId),
                auroraReaders,
                moments);
    }

    @Override
    public void setForgetCommands(AuroraReaders.ForgetCommands commands) {
        auroraReaders.setForgetCommands(commands);
    }

    @Override
    public void inheritStateOnReload(DatabaseConnector before) {
        if (before instanceof PostgresConnector previous) {
            auroraReaders.inheritStateFrom(previous.auroraReaders);
            systemIdsByPrimary.putAll(previous.systemIdsByPrimary);
            previous.consumersByCluster.forEach(
                    (cluster, state) -> walConsumersOfCluster(cluster).inheritStateFrom(state));
            previous.replicasByCluster.forEach(
                    (cluster, state) -> replicasOfCluster(cluster).inheritStateFrom(state));
        }
    }
}
