package dev.freno.server.stores.probe;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.StoreKind.KindSettings;
import dev.freno.server.net.Retry;
import dev.freno.server.net.ServerLogins;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The settings of a kind of stores whose servers can be asked: every kind has such. */
public interface ServerSettings extends KindSettings {
    /**
     * What connects to the servers of one store. Asks nothing yet.
     *
     * @param deadline for a connect, and for each answer
     * @throws IllegalArgumentException naming the culprit, if a setting cannot be used
     */
    Connector connector(Duration deadline, Moments moments);

    /** The same settings with logins that replace the configured user, password and TLS settings. */
    default ServerSettings withLogins(ServerLogins logins) {
        throw new UnsupportedOperationException("this kind of store has no logins");
    }

    /** Those of a store, whatever its kind. */
    static ServerSettings of(StoreConfig store) {
        return (ServerSettings) store.kind();
    }

    /** Whether the positions of servers tell a metric of a store, by its place: then it is a lag. */
    static boolean isByPosition(StoreConfig store, int metric) {
        return metric < store.databaseMetrics().size() && of(store).lag(metric) != Lag.OF_THE_SERVER;
    }

    /** The primary, where the servers do not tell who that is; null where they do. */
    default @Nullable InstanceKey primary() {
        return null;
    }

    /** How the lag of a metric is told, by its place among the store's. */
    default Lag lag(int metric) {
        return Lag.OF_THE_SERVER;
    }

    /** The least time between two questions for a metric. */
    default Duration pause(int metric) {
        return metric(metric).pause();
    }

    /** How a lag is told. */
    enum Lag {
        /** The server is asked for a number, whatever that means. */
        OF_THE_SERVER,
        /** By the primary's position. */
        BY_POSITION,
        /** By the primary's position where the primary can be asked, and else by the number that the server tells. */
        BY_POSITION_IF_POSSIBLE,
        /** Not what it is, but how long the server will need for all that the primary has written. */
        TO_COME
    }

    /** Connects to the servers of one store. Thread-safe. */
    @FunctionalInterface
    interface Connector {
        /**
         * Connects and logs in; blocks.
         *
         * @throws ServerException if there is no connection
         */
        ServerSession connect(InstanceKey server) throws ServerException;

        /**
         * Goes on with what another one has learned of the same servers, which its readings rest on. To be called before the first
         * connection; the other one may still be in use.
         */
        default void succeed(Connector before) {}

        /**
         * Connects after a session was lost. What that one left running there is ended first, so that a server that hangs does not get one
         * question after the other.
         *
         * @throws ServerException or if it cannot be ended
         */
        default ServerSession connectAfter(@Nullable ServerSession lost, InstanceKey server) throws ServerException {
            ServerSession made = connect(server);
            try {
                if (lost == null || made.ends(lost)) {
                    return made;
                }
            } catch (ServerException | RuntimeException failed) {
                made.close();
                throw failed;
            }
            made.close();
            throw new ServerException(
                    FailureKind.TIMEOUT, "an earlier question hangs there and cannot be ended", Retry.SLOWLY);
        }
    }
}
