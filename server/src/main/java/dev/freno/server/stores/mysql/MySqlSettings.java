package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.time.Moments;
import dev.freno.server.config.Secret;
import dev.freno.server.config.StoreKind.KindMetric;
import dev.freno.server.config.Tls;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.MySqlLogin;
import dev.freno.server.net.ServerLogins;
import dev.freno.server.stores.probe.BusySessions;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSession;
import dev.freno.server.stores.probe.ServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The login and the metric queries of a MySQL store.
 *
 * @param primary the configured primary; null if it is found from the replication status
 * @param queries the query of each metric, in the order of the store's metrics
 * @param logins replace the user, the password and the TLS settings; null if the configuration's apply
 */
public record MySqlSettings(
        String user,
        Secret password,
        String collation,
        Tls tls,
        @Nullable InstanceKey primary,
        List<MetricQuery> queries,
        @Nullable ServerLogins logins)
        implements ServerSettings {
    /** The size limit of a query result, which is enough for the status of at least 170 replication channels. */
    static final int MAX_ANSWER_BYTES = 512 << 10;

    /**
     * The most servers that are remembered. Without a limit, the maps would grow forever if hosts keep getting new
     * addresses.
     */
    private static final int MAX_REMEMBERED = 10_000;

    private static final String SCHEMA = "information_schema";
    private static final String COARSE = "is below " + MySqlKind.LEAST_PROVEN
            + ", so freno uses Seconds_Behind_Source, which has whole seconds and is 0 on a slow or dead link. Set it"
            + " to 1 to measure the true lag. To keep it, write \"MetricQuery\": \"replication-lag\","
            + " \"Ask\": \"replicas\"";

    public MySqlSettings {
        queries = List.copyOf(queries);
    }

    public MySqlSettings(
            String user,
            Secret password,
            String collation,
            Tls tls,
            @Nullable InstanceKey primary,
            List<MetricQuery> queries) {
        this(user, password, collation, tls, primary, queries, null);
    }

    @Override
    public MySqlSettings withLogins(ServerLogins replacement) {
        return new MySqlSettings(user, password, collation, tls, primary, queries, replacement);
    }

    @Override
    public List<Path> files() {
        return tls.files();
    }

    @Override
    public KindMetric metric(int place) {
        MetricQuery query = queries.get(place);
        if (query == MetricQuery.Named.BUSY) {
            return BusySessions.METRIC;
        }
        return new KindMetric(
                query.measure(),
                // Replication lag is read only on replicas, because the store may also list the primary.
                lag(place) == Lag.OF_THE_SERVER && query != MetricQuery.Named.COARSE_LAG ? Ask.ALL : Ask.REPLICAS,
                Double.NaN,
                Duration.ZERO,
                KindMetric.Counts.ALWAYS,
                query == MetricQuery.Named.COARSE_LAG ? COARSE : null);
    }

    @Override
    public Lag lag(int metric) {
        return switch (queries.get(metric)) {
            case MetricQuery.Named.LAG -> Lag.BY_POSITION;
            case MetricQuery.Named.USUAL_LAG -> Lag.BY_POSITION_IF_POSSIBLE;
            default -> Lag.OF_THE_SERVER;
        };
    }

    @Override
    public Connector connector(Duration deadline, Moments moments) {
        MySqlLogin login = new MySqlLogin(
                new MySqlLogin.Account(user, password, SCHEMA, collation, tls),
                logins,
                deadline,
                MAX_ANSWER_BYTES,
                moments);
        return new StoreConnector(
                login,
                queries,
                new ConcurrentHashMap<>(),
                new PermanentGtidGaps(),
                new FilteredGtidDomains(),
                new ConcurrentHashMap<>(),
                primary != null,
                moments);
    }

    /**
     * Connects to the servers of one MySQL store, and holds the state that their sessions share.
     *
     * @param heartbeats the readers of each heartbeat table by server, kept across connections and reloads
     * @param patienceNanos for each server, how long to keep its next connection if that lacks privileges
     */
    record StoreConnector(
            MySqlLogin login,
            List<MetricQuery> queries,
            Map<MetricQuery.Heartbeat, Map<InstanceKey, HeartbeatWatch>> heartbeats,
            PermanentGtidGaps gaps,
            FilteredGtidDomains unsent,
            Map<InstanceKey, AtomicLong> patienceNanos,
            boolean isPrimaryConfigured,
            Moments moments)
            implements Connector {
        @Override
        public ServerSession connect(InstanceKey server) throws ServerException {
            MySqlFailure failure;
            try {
                MySqlConnection connection = login.connect(server);
                GaleraNode.disableSyncWait(connection);
                Map<MetricQuery.Heartbeat, HeartbeatWatch> serverHeartbeats = new HashMap<>();
                for (MetricQuery query : queries) {
                    if (query instanceof MetricQuery.Heartbeat heartbeat) {
                        serverHeartbeats.put(
                                heartbeat,
                                watch(
                                        heartbeat,
                                        server,
                                        heartbeats.computeIfAbsent(heartbeat, first -> new ConcurrentHashMap<>())));
                    }
                }
                if (patienceNanos.size() > MAX_REMEMBERED) {
                    patienceNanos.clear();
                }
                AtomicLong patience =
                        patienceNanos.computeIfAbsent(server, first -> new AtomicLong(MySqlServer.PATIENCE.toNanos()));
                return new MySqlServer(
                        server,
                        connection,
                        queries,
                        new MySqlServer.Shared(serverHeartbeats, gaps, unsent, patience),
                        isPrimaryConfigured,
                        moments);
            } catch (IOException unreachable) {
                throw ServerException.unreachable(unreachable);
            } catch (SQLException refused) {
                failure = MySqlFailure.of(refused);
            }
            throw new ServerException(failure.kind(), failure.why(), failure.retry());
        }

        @Override
        public void inheritFrom(Connector before) {
            if (before instanceof StoreConnector existing) {
                heartbeats.putAll(existing.heartbeats);
            }
        }
    }

    static HeartbeatWatch watch(
            MetricQuery.Heartbeat heartbeat, InstanceKey server, Map<InstanceKey, HeartbeatWatch> existing) {
        if (existing.size() > MAX_REMEMBERED) {
            existing.clear();
        }
        return existing.computeIfAbsent(server, first -> new HeartbeatWatch(heartbeat, existing.values()));
    }
}
