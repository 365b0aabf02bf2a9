package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.server.config.ConfigSection;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreKind;
import dev.freno.server.config.StoreKind.DatabaseSettings;
import dev.freno.server.config.TlsSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the configuration of MySQL and MariaDB stores from {@code Stores.MySQL}. */
public final class MySqlStoreKind implements StoreKind {
    private static final int DEFAULT_PORT = 3306;

    /**
     * The lowest threshold, in seconds, for which lag is computed from positions. Even the newest probe result may be
     * 0.01 s old, so with a lower threshold every check would be refused. Just above this limit, a healthy store is
     * refused now and then, but never allowed wrongly.
     */
    static final double MIN_POSITION_THRESHOLD_SECONDS = 0.02;

    @Override
    public String type() {
        return "mysql";
    }

    @Override
    public String sectionName() {
        return "MySQL";
    }

    @Override
    public String sectionAlias() {
        return "MariaDB";
    }

    /** As in the original freno, port 0 means the default port 3306. */
    @Override
    public int defaultPort(ConfigSection store) {
        int port = store.readInt("Port");
        return port == 0 ? DEFAULT_PORT : port;
    }

    /**
     * Adds the metric {@code lag} to a store whose metrics all measure the load, so that adding {@code busy} does not
     * turn the lag off. It comes last, because read checks and the field {@code Value} refer to the first metric.
     */
    @Override
    public Map<String, ConfigSection> metricConfigSections(ConfigSection store, Map<String, ConfigSection> named) {
        if (named.isEmpty()) {
            return StoreKind.super.metricConfigSections(store, named);
        }
        boolean isStoreThresholdForLoad = readConfiguredQuery(store, null).measuresServerLoad();
        for (Map.Entry<String, ConfigSection> metric : named.entrySet()) {
            MetricQuery query = readConfiguredQuery(metric.getValue(), metric.getKey());
            if (!query.measuresServerLoad()) {
                return named;
            }
            isStoreThresholdForLoad |=
                    query != MetricQuery.BuiltInQuery.BUSY && !metric.getValue().hasOwnValue("ThrottleThreshold");
        }
        String lag = MetricQuery.BuiltInQuery.LAG.text();
        Map<String, ConfigSection> metrics = new LinkedHashMap<>(named);
        metrics.putIfAbsent(
                lag,
                isStoreThresholdForLoad
                        ? store.emptySubsection("Metrics", lag)
                        : store.emptyInheritingSubsection("Metrics", lag));
        return metrics;
    }

    @Override
    public DatabaseSettings readSettings(ConfigSection store, Map<String, ConfigSection> metrics) {
        List<MetricQuery> queries = new ArrayList<>();
        metrics.forEach((name, metric) -> {
            MetricQuery query = readMetricQuery(metric, metric == store ? null : name);
            boolean isAdded = metric != store
                    && !store.namedSubsections("Metrics", store, null).containsKey(name);
            queries.add(
                    isAdded && query == MetricQuery.BuiltInQuery.USUAL_LAG
                            ? MetricQuery.BuiltInQuery.ADDED_LAG
                            : query);
        });
        if (queries.contains(MetricQuery.BuiltInQuery.COARSE_LAG) && hasSeeds(store)) {
            store.reportError(
                    "ThrottleThreshold",
                    "freno cannot prove a lag below " + MIN_POSITION_THRESHOLD_SECONDS
                            + " s. Set the threshold of the lag to 0.1 or more");
        }
        return new MySqlSettings(
                store.readString("User"),
                store.readSecret("Password"),
                store.readCollation("Collation"),
                TlsSettings.read(store.inheritingSubsection("TLS")),
                readConfiguredPrimary(store),
                queries);
    }

    private boolean hasSeeds(ConfigSection store) {
        return store.hasNonEmptyValue("ReplicationSettings")
                && HostDiscoverySettings.read(store, defaultPort(store)).findsAllReplicas();
    }

    private @Nullable InstanceKey readConfiguredPrimary(ConfigSection store) {
        return store.parseOptional("Primary", text -> InstanceKey.parse(text, defaultPort(store)));
    }

    /**
     * Returns a metric's configured query. Without one, a metric named after a built-in load metric uses that query,
     * and any other metric inherits the store's query, which is usually the lag.
     */
    private static MetricQuery readConfiguredQuery(ConfigSection metric, @Nullable String name) {
        MetricQuery query = metric.parseStringValue(
                "MetricQuery", MetricQuery.BuiltInQuery.USUAL_LAG, text -> MetricQuery.parse(text));
        if (name == null || metric.hasOwnValue("MetricQuery")) {
            return query;
        }
        if (name.equals(MetricQuery.BuiltInQuery.LAG.text()) && query.measuresServerLoad()) {
            metric.reportWarning(
                    "ThrottleThreshold",
                    "give the metric lag its own threshold, in seconds: the inherited one is for " + query.text());
            return MetricQuery.BuiltInQuery.USUAL_LAG;
        }
        return MetricQuery.BuiltInQuery.tryParse(name)
                .filter(MetricQuery::measuresServerLoad)
                .orElse(query);
    }

    /** @param name the metric's name; null if the store has no {@code Metrics} section */
    private static MetricQuery readMetricQuery(ConfigSection metric, @Nullable String name) {
        MetricQuery query = readConfiguredQuery(metric, name);
        if (query == MetricQuery.BuiltInQuery.USUAL_LAG
                && metric.readNumber("ThrottleThreshold", DEFAULT_LAG_SECONDS) < MIN_POSITION_THRESHOLD_SECONDS) {
            return MetricQuery.BuiltInQuery.COARSE_LAG;
        }
        if (!metric.readBoolean("MetricIsAge")) {
            return query;
        }
        return switch (query) {
            case MetricQuery.SelectQuery select -> new MetricQuery.SelectQuery(select.text(), true);
            case MetricQuery.HeartbeatQuery heartbeat -> heartbeat;
            case MetricQuery.BuiltInQuery _, MetricQuery.ShowQuery _ -> {
                String why = query.valueKind() == MetricUnitKind.AGE ? "which is an age in any case" : "which may jump";
                metric.reportWarning("MetricIsAge", "has no effect on '" + query.text() + "', " + why);
                yield query;
            }
        };
    }
}
