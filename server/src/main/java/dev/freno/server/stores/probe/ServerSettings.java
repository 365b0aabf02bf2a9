package dev.freno.server.stores.probe;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.StoreKind.DatabaseSettings;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.replication.SavedStandbys;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The settings of a store that are specific to its kind of database, and define how its servers are probed. */
public interface ServerSettings extends DatabaseSettings {
    /**
     * Creates the connector for the servers of one store, without connecting yet.
     *
     * @param deadline the timeout for connecting, and for each query
     * @throws IllegalArgumentException if a setting is invalid; the message names the setting
     */
    DatabaseConnector newConnector(Duration deadline, TimeSource moments);

    /** Returns a copy of these settings with logins that replace the configured user, password and TLS settings. */
    default ServerSettings withLogins(ServerLoginProvider logins) {
        throw new UnsupportedOperationException("this kind of store has no logins");
    }

    /** Returns the database-specific settings of a store. */
    static ServerSettings of(StoreConfig store) {
        return (ServerSettings) store.kind();
    }

    /** Returns whether the metric at this index is a lag that is computed from replication positions. */
    static boolean measuresLagByPosition(StoreConfig store, int metric) {
        return metric < store.databaseMetrics().size() && of(store).lagMethod(metric) != LagMethod.OF_THE_SERVER;
    }

    /** Returns the configured address of the primary; null if the primary is found from the replication status. */
    default @Nullable InstanceKey primary() {
        return null;
    }

    /** Returns whether a server's shutdown can wait for open sessions, and shows only in the refusal of a new login. */
    default boolean shutdownWaitsForSessions() {
        return false;
    }

    /** Returns the logical replication slots of PostgreSQL whose lag the store measures. */
    default Set<String> subscriberSlots() {
        return Set.of();
    }

    /** Returns whether the metric at this index applies only while none of the store's replicas counts. */
    default boolean appliesOnlyWithoutReplicas(int metric) {
        return false;
    }

    /** Returns a copy of these settings without a metric for which {@link #appliesOnlyWithoutReplicas} is true. */
    default ServerSettings withoutMetric(int metric) {
        throw new UnsupportedOperationException("all metrics of this kind of store always apply");
    }

    /** Returns whether freno has added the lag, because the store's configuration names only load metrics. */
    default boolean hasAddedLag() {
        return false;
    }

    /** Returns how the metric at this index is measured. */
    default LagMethod lagMethod(int metric) {
        return LagMethod.OF_THE_SERVER;
    }

    /** Returns the shortest time between two probes of a metric. */
    default Duration minProbeInterval(int metric) {
        return metricDefaults(metric).minProbeInterval();
    }

    /** The method by which a lag metric is measured. */
    enum LagMethod {
        /** The server reports the metric's value itself, and no positions are compared. */
        OF_THE_SERVER,
        /** The lag is computed by comparing the replica's position with its primary's. */
        BY_POSITION,
        /**
         * The lag is computed from positions if the primary can be probed. Otherwise a list or pool of hosts uses the
         * replica's own figure, and a store with seeds refuses writes.
         */
        BY_POSITION_IF_POSSIBLE,
        /**
         * The metric is the estimated time that the standby needs to replay everything that the primary has written.
         */
        TO_COME
    }

    /** Connects to the servers of one store. Thread-safe. */
    @FunctionalInterface
    interface DatabaseConnector {
        /**
         * Connects to a server and logs in, blocking until done.
         *
         * @throws ServerException if the connection or the login fails
         */
        DatabaseSession connect(InstanceKey server) throws ServerException;

        /**
         * Inherits the state that the connector from before a reload has collected about the servers. Must be called
         * before the first connection. The old connector may still be in use.
         */
        default void inheritStateOnReload(DatabaseConnector before) {}

        /**
         * Keeps the names of a PostgreSQL primary's standbys in the given reference, from which host discovery saves
         * them and removes forgotten ones. Must be called before the first connection.
         */
        default void useKnownStandbys(AtomicReference<KnownStandbys> standbys) {}

        /** Keeps those names in a file for each system identifier, if the store has no seeds. Call this right after creation. */
        default void useSavedStandbys(Function<String, SavedStandbys> bySystemId) {}

        /** Sets the limit for the connections that sessions open themselves, such as those to PostgreSQL standbys. */
        default void useConnections(ConnectionBudget.Share share) {}

        /** Sets the store's hosts, and those that an operator has taken out of the inventory. */
        default void setListedHosts(Set<InstanceKey> hosts) {}

        /** Sets the commands with which an operator has retired Aurora readers. */
        default void setForgetCommands(AuroraReaders.ForgetCommands commands) {}

        /** Sets whether host discovery names the primary, so that the replication status is optional. */
        default void setPrimaryAssumed(boolean isAssumed) {}

        /** Returns a connector whose connections count towards a store's limit. It has only the methods that log in. */
        default DatabaseConnector within(ConnectionBudget.Share share) {
            return server -> share.call(() -> connect(server));
        }

        /**
         * Reconnects, and first kills any query that the lost session left running, so that queries do not pile up on a
         * server that hangs.
         *
         * @throws ServerException if the connection fails, or the old query cannot be killed
         */
        default DatabaseSession reconnect(@Nullable DatabaseSession lost, InstanceKey server) throws ServerException {
            DatabaseSession newSession = connect(server);
            try {
                if (lost == null || newSession.killQueryOf(lost)) {
                    return newSession;
                }
            } catch (ServerException | RuntimeException failed) {
                newSession.close();
                throw failed;
            }
            newSession.close();
            throw new ServerException(
                    ProbeFailureKind.TIMEOUT,
                    "an earlier probe hangs on this server and cannot be cancelled",
                    ReconnectPolicy.SLOWLY);
        }
    }
}
