package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.Secret;
import dev.freno.server.config.StoreKind.KindMetric;
import dev.freno.server.config.Tls;
import dev.freno.server.net.ServerLogins;
import dev.freno.server.stores.postgresql.PostgresQuery.Named;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSession;
import dev.freno.server.stores.probe.ServerSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * The login and the metric queries of a PostgreSQL store.
 *
 * @param slotBytes the bytes of WAL that a slot may retain if {@code max_slot_wal_keep_size} sets no limit
 * @param lag the lag threshold in seconds
 * @param queries the query of each metric, in the order of the store's metrics
 * @param logins replace the user, the password and the TLS settings; null if the configuration's apply
 */
record PostgresSettings(
        String user,
        Secret password,
        String database,
        Tls tls,
        double slotBytes,
        double lag,
        List<PostgresQuery> queries,
        @Nullable ServerLogins logins)
        implements ServerSettings {
    PostgresSettings {
        queries = List.copyOf(queries);
    }

    PostgresSettings(
            String user,
            Secret password,
            String database,
            Tls tls,
            double slotBytes,
            double lag,
            List<PostgresQuery> queries) {
        this(user, password, database, tls, slotBytes, lag, queries, null);
    }

    @Override
    public PostgresSettings withLogins(ServerLogins replacement) {
        return new PostgresSettings(user, password, database, tls, slotBytes, lag, queries, replacement);
    }

    @Override
    public List<Path> files() {
        return tls.files();
    }

    @Override
    public KindMetric metric(int place) {
        return queries.get(place).metric(lag);
    }

    @Override
    public Lag lag(int metric) {
        return switch (queries.get(metric)) {
            case Named.LAG -> Lag.BY_POSITION_IF_POSSIBLE;
            case Named.UNREPLAYED -> Lag.TO_COME;
            default -> Lag.OF_THE_SERVER;
        };
    }

    @Override
    public Connector connector(Duration deadline, Moments moments) {
        return new StoreConnector(
                new PostgresLogin(this, deadline, moments), queries, slotBytes, new ConcurrentHashMap<>(), moments);
    }

    /**
     * Connects to the servers of one PostgreSQL store.
     *
     * @param followers the state of each cluster's slots and standbys, by system identifier. It is kept across
     *     connections, failovers and reloads
     */
    record StoreConnector(
            PostgresLogin login,
            List<PostgresQuery> queries,
            double slotBytes,
            ConcurrentMap<String, WalConsumers> followers,
            Moments moments)
            implements Connector {
        WalConsumers followers(String cluster) {
            return followers.computeIfAbsent(cluster, first -> new WalConsumers(slotBytes, moments));
        }

        @Override
        public ServerSession connect(InstanceKey server) throws ServerException {
            return new PostgresServer(
                    login.connect(server),
                    queries.stream().map(query -> query.on(server)).toList(),
                    this::followers,
                    moments);
        }

        @Override
        public void inheritFrom(Connector before) {
            if (before instanceof StoreConnector previous) {
                previous.followers.forEach(
                        (cluster, state) -> followers(cluster).inheritFrom(state));
            }
        }
    }
}
