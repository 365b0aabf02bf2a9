package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.Secret;
import dev.freno.server.config.StoreKind.MetricDefaults;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.replication.DiscoveryLogin;
import dev.freno.server.stores.postgresql.PostgresMetricQuery.BuiltInMetric;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The login and the metric queries of a PostgreSQL store.
 *
 * @param slotBytes the bytes of WAL that a slot may retain if {@code max_slot_wal_keep_size} sets no limit
 * @param lag the lag threshold in seconds
 * @param queries the query of each metric, in the order of the store's metrics
 * @param countsSlots whether an inactive physical slot is evidence of a standby. It is not with an inventory, which a
 *     replaced pod leaves while Patroni still keeps its slot
 * @param logins replace the user, the password and the TLS settings; null if the configuration's apply
 */
record PostgresSettings(
        String user,
        Secret password,
        String database,
        TlsSettings tls,
        double slotBytes,
        double lag,
        List<PostgresMetricQuery> queries,
        Set<InstanceKey> seeds,
        boolean countsSlots,
        @Nullable ServerLoginProvider logins)
        implements ServerSettings, DiscoveryLogin {
    PostgresSettings {
        queries = List.copyOf(queries);
    }

    PostgresSettings(
            String user,
            Secret password,
            String database,
            TlsSettings tls,
            double slotBytes,
            double lag,
            List<PostgresMetricQuery> queries) {
        this(user, password, database, tls, slotBytes, lag, queries, Set.of(), false, null);
    }

    @Override
    public PostgresSettings withLogins(ServerLoginProvider replacement) {
        return new PostgresSettings(
                user, password, database, tls, slotBytes, lag, queries, seeds, countsSlots, replacement);
    }

    @Override
    public List<Path> referencedFiles() {
        return tls.certificateFiles();
    }

    @Override
    public MetricDefaults metricDefaults(int metricIndex) {
        return queries.get(metricIndex).metricDefinition(lag);
    }

    @Override
    public Set<String> subscriberSlots() {
        return PostgresMetricQuery.findSubscriberSlots(queries);
    }

    @Override
    public LagMethod lagMethod(int metric) {
        return switch (queries.get(metric)) {
            case BuiltInMetric.LAG -> LagMethod.BY_POSITION_IF_POSSIBLE;
            case BuiltInMetric.UNREPLAYED -> LagMethod.TO_COME;
            default -> LagMethod.OF_THE_SERVER;
        };
    }

    @Override
    public String subscribedDatabase() {
        return database;
    }

    @Override
    public PostgresSettings withoutMetrics() {
        return new PostgresSettings(user, password, database, tls, 0, 0, List.of(), Set.of(), false, logins);
    }

    @Override
    public boolean shutdownWaitsForSessions() {
        return true;
    }

    @Override
    public boolean isPrimaryConfigured() {
        return false;
    }

    @Override
    public SqlConnection openConnection(InstanceKey server, Duration timeout, TimeSource moments)
            throws LoginException {
        try {
            return new PostgresLogin(this, timeout, moments).connect(server);
        } catch (ServerException failed) {
            throw new LoginException(failed.kind(), failed.reason(), failed.retryPolicy());
        }
    }

    @Override
    public DatabaseConnector newConnector(Duration deadline, TimeSource moments) {
        return new PostgresConnector(this, new PostgresLogin(this, deadline, moments), moments);
    }
}
