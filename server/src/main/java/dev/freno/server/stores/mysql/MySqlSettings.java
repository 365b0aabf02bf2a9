package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.Secret;
import dev.freno.server.config.StoreKind.MetricDefaults;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.Backoff;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlConnector;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.replication.DiscoveryLogin;
import dev.freno.server.stores.probe.ActiveSessionAverage;
import dev.freno.server.stores.probe.AuroraReaders;
import dev.freno.server.stores.probe.DatabaseSession;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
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
        TlsSettings tls,
        @Nullable InstanceKey primary,
        List<MetricQuery> queries,
        @Nullable ServerLoginProvider logins)
        implements ServerSettings, DiscoveryLogin {
    /** The size limit of a query result, which is enough for the status of at least 170 replication channels. */
    static final int MAX_ANSWER_BYTES = 512 << 10;

    /**
     * The most servers that are remembered. Without a limit, the maps would grow forever if hosts keep getting new
     * addresses.
     */
    private static final int MAX_REMEMBERED = 10_000;

    private static final String SCHEMA = "information_schema";
    private static final String LOW_THRESHOLD_WARNING = "is below " + MySqlStoreKind.MIN_POSITION_THRESHOLD_SECONDS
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
            TlsSettings tls,
            @Nullable InstanceKey primary,
            List<MetricQuery> queries) {
        this(user, password, collation, tls, primary, queries, null);
    }

    @Override
    public MySqlSettings withLogins(ServerLoginProvider replacement) {
        return new MySqlSettings(user, password, collation, tls, primary, queries, replacement);
    }

    @Override
    public List<Path> referencedFiles() {
        return tls.certificateFiles();
    }

    @Override
    public MetricDefaults metricDefaults(int metricIndex) {
        MetricQuery query = queries.get(metricIndex);
        if (query == MetricQuery.BuiltInQuery.BUSY) {
            return ActiveSessionAverage.METRIC;
        }
        return new MetricDefaults(
                query.valueKind(),
                // Replication lag is read only on replicas, because the store may also list the primary.
                lagMethod(metricIndex) == LagMethod.OF_THE_SERVER && query != MetricQuery.BuiltInQuery.COARSE_LAG
                        ? ProbeTarget.ALL
                        : ProbeTarget.REPLICAS,
                Double.NaN,
                Duration.ZERO,
                MetricDefaults.MetricBlockingPolicy.ALWAYS,
                query == MetricQuery.BuiltInQuery.COARSE_LAG ? LOW_THRESHOLD_WARNING : null);
    }

    @Override
    public boolean appliesOnlyWithoutReplicas(int metric) {
        return queries.get(metric) == MetricQuery.BuiltInQuery.THREADS_RUNNING_WITHOUT_REPLICAS;
    }

    @Override
    public boolean hasAddedLag() {
        return queries.contains(MetricQuery.BuiltInQuery.ADDED_LAG);
    }

    @Override
    public MySqlSettings withoutMetric(int metric) {
        List<MetricQuery> remaining = new ArrayList<>(queries);
        remaining.remove(metric);
        return new MySqlSettings(user, password, collation, tls, primary, remaining, logins);
    }

    @Override
    public LagMethod lagMethod(int metric) {
        return switch (queries.get(metric)) {
            case MetricQuery.BuiltInQuery.LAG -> LagMethod.BY_POSITION;
            case MetricQuery.BuiltInQuery.USUAL_LAG, MetricQuery.BuiltInQuery.ADDED_LAG ->
                LagMethod.BY_POSITION_IF_POSSIBLE;
            default -> LagMethod.OF_THE_SERVER;
        };
    }

    @Override
    public MySqlSettings withoutMetrics() {
        return new MySqlSettings(user, password, collation, tls, primary, List.of(), logins);
    }

    @Override
    public boolean isPrimaryConfigured() {
        return primary != null;
    }

    @Override
    public SqlConnection openConnection(InstanceKey server, Duration timeout, TimeSource moments)
            throws LoginException {
        try {
            return newLogin(timeout, moments).connect(server);
        } catch (IOException unreachable) {
            MySqlFailure failure = MySqlFailure.of(unreachable);
            throw new LoginException(failure.kind(), failure.why(), failure.retry());
        } catch (SQLException refused) {
            MySqlFailure failure = MySqlFailure.of(refused);
            throw new LoginException(
                    failure.kind(), failure.why(), failure.retry(), MySqlFailure.connectionIdOf(refused));
        }
    }

    private MySqlConnector newLogin(Duration deadline, TimeSource moments) {
        return new MySqlConnector(
                new MySqlConnector.Account(user, password, SCHEMA, collation, tls),
                logins,
                deadline,
                MAX_ANSWER_BYTES,
                moments);
    }

    @Override
    public DatabaseConnector newConnector(Duration deadline, TimeSource moments) {
        MySqlConnector login = newLogin(deadline, moments);
        return new StoreConnector(
                login,
                queries,
                new ConcurrentHashMap<>(),
                new PermanentGtidGaps(),
                new FilteredGtidDomains(),
                new ConcurrentHashMap<>(),
                new Backoff(),
                new AuroraReaders(AuroraReaders.Engine.MYSQL),
                primary != null,
                new AtomicBoolean(),
                moments);
    }

    /**
     * Connects to the servers of one MySQL store, and holds the state that their sessions share.
     *
     * @param heartbeats the readers of each heartbeat table by server, kept across connections and reloads
     * @param reconnectDelayNanos for each server, how long to keep its next connection if that lacks privileges
     * @param cpuQueryBackoff one for the store, because only its primary gets that query
     */
    record StoreConnector(
            MySqlConnector login,
            List<MetricQuery> queries,
            Map<MetricQuery.HeartbeatQuery, Map<InstanceKey, HeartbeatLagReader>> heartbeats,
            PermanentGtidGaps gaps,
            FilteredGtidDomains filteredDomains,
            Map<InstanceKey, AtomicLong> reconnectDelayNanos,
            Backoff cpuQueryBackoff,
            AuroraReaders auroraReaders,
            boolean isPrimaryConfigured,
            AtomicBoolean isPrimaryAssumed,
            TimeSource moments)
            implements DatabaseConnector {
        @Override
        public DatabaseSession connect(InstanceKey server) throws ServerException {
            MySqlFailure failure;
            try {
                MySqlConnection connection = login.connect(server);
                GaleraNodeReader.disableSyncWait(connection);
                Map<MetricQuery.HeartbeatQuery, HeartbeatLagReader> serverHeartbeats = new HashMap<>();
                for (MetricQuery query : queries) {
                    if (query instanceof MetricQuery.HeartbeatQuery heartbeat) {
                        serverHeartbeats.put(
                                heartbeat,
                                heartbeatReaderFor(
                                        heartbeat,
                                        server,
                                        heartbeats.computeIfAbsent(heartbeat, first -> new ConcurrentHashMap<>())));
                    }
                }
                if (reconnectDelayNanos.size() > MAX_REMEMBERED) {
                    reconnectDelayNanos.clear();
                }
                AtomicLong reconnectDelay = reconnectDelayNanos.computeIfAbsent(
                        server, first -> new AtomicLong(MySqlSession.DENIED_RECONNECT_DELAY.toNanos()));
                return new MySqlSession(
                        server,
                        connection,
                        queries,
                        new MySqlSession.SharedSessionState(
                                serverHeartbeats,
                                gaps,
                                filteredDomains,
                                reconnectDelay,
                                cpuQueryBackoff,
                                auroraReaders),
                        () -> isPrimaryConfigured || isPrimaryAssumed.get(),
                        moments);
            } catch (IOException unreachable) {
                throw ServerException.unreachable(unreachable);
            } catch (SQLException refused) {
                failure = MySqlFailure.of(refused);
            }
            throw new ServerException(failure.kind(), failure.why(), failure.retry());
        }

        @Override
        public void setPrimaryAssumed(boolean isAssumed) {
            isPrimaryAssumed.set(isAssumed);
        }

        @Override
        public void setForgetCommands(AuroraReaders.ForgetCommands commands) {
            auroraReaders.setForgetCommands(commands);
        }

        @Override
        public void inheritStateOnReload(DatabaseConnector before) {
            if (before instanceof StoreConnector existing) {
                heartbeats.putAll(existing.heartbeats);
                auroraReaders.inheritStateFrom(existing.auroraReaders);
            }
        }
    }

    static HeartbeatLagReader heartbeatReaderFor(
            MetricQuery.HeartbeatQuery heartbeat, InstanceKey server, Map<InstanceKey, HeartbeatLagReader> existing) {
        if (existing.size() > MAX_REMEMBERED) {
            existing.clear();
        }
        return existing.computeIfAbsent(server, first -> new HeartbeatLagReader(heartbeat, existing.values()));
    }
}
