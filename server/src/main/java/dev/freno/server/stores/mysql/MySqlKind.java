package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.Measure;
import dev.freno.server.config.Section;
import dev.freno.server.config.StoreKind;
import dev.freno.server.config.StoreKind.KindSettings;
import dev.freno.server.config.Tls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the configuration of MySQL and MariaDB stores from {@code Stores.MySQL}. */
public final class MySqlKind implements StoreKind {
    private static final int DEFAULT_PORT = 3306;

    /**
     * The lowest threshold, in seconds, for which lag is computed from positions. Even the newest probe result may be
     * 0.01 s old, so with a lower threshold every check would be refused. Just above this limit, a healthy store is
     * refused now and then, but never allowed wrongly.
     */
    static final double LEAST_PROVEN = 0.02;

    @Override
    public String type() {
        return "mysql";
    }

    @Override
    public String section() {
        return "MySQL";
    }

    @Override
    public String sectionAlias() {
        return "MariaDB";
    }

    /** As in the original freno, port 0 means the default port 3306. */
    @Override
    public int port(Section store) {
        int port = store.integer("Port");
        return port == 0 ? DEFAULT_PORT : port;
    }

    @Override
    public KindSettings read(Section store, Map<String, Section> metrics) {
        List<MetricQuery> queries = new ArrayList<>();
        metrics.forEach((name, metric) -> queries.add(query(metric, metric == store ? null : name)));
        if (!metrics.containsValue(store) && queries.stream().allMatch(MetricQuery::isLoad)) {
            store.warning(
                    "Metrics",
                    "without a lag, writes are allowed however far replicas are behind: add \"lag\": {}. A cluster of one"
                            + " server needs none, and can have its MetricQuery without Metrics");
        }
        return new MySqlSettings(
                store.text("User"),
                store.secret("Password"),
                store.collation("Collation"),
                Tls.read(store.inheriting("TLS")),
                primary(store),
                queries);
    }

    private @Nullable InstanceKey primary(Section store) {
        return store.maybe("Primary", text -> InstanceKey.parse(text, port(store)));
    }

    /**
     * Returns a metric's configured query. Without one, a metric named after a built-in load metric uses that query,
     * and any other metric inherits the store's query, which is usually the lag.
     */
    private static MetricQuery configured(Section metric, @Nullable String name) {
        MetricQuery query = metric.parsed("MetricQuery", MetricQuery.Named.USUAL_LAG, text -> MetricQuery.parse(text));
        if (name == null || metric.has("MetricQuery")) {
            return query;
        }
        if (name.equals(MetricQuery.Named.LAG.text()) && query.isLoad()) {
            metric.warning(
                    "ThrottleThreshold", "give lag one of its own, in seconds: the other one is for " + query.text());
            return MetricQuery.Named.USUAL_LAG;
        }
        return MetricQuery.Named.find(name).filter(MetricQuery::isLoad).orElse(query);
    }

    /** @param name the metric's name; null if the store has no {@code Metrics} section */
    private static MetricQuery query(Section metric, @Nullable String name) {
        MetricQuery query = configured(metric, name);
        if (query == MetricQuery.Named.USUAL_LAG
                && metric.number("ThrottleThreshold", DEFAULT_LAG_SECONDS) < LEAST_PROVEN) {
            return MetricQuery.Named.COARSE_LAG;
        }
        if (!metric.flag("MetricIsAge")) {
            return query;
        }
        return switch (query) {
            case MetricQuery.Select select -> new MetricQuery.Select(select.text(), true);
            case MetricQuery.Heartbeat heartbeat -> heartbeat;
            case MetricQuery.Named _, MetricQuery.Show _ -> {
                String why = query.measure() == Measure.AGE ? "which is an age in any case" : "which may jump";
                metric.warning("MetricIsAge", "has no effect on '" + query.text() + "', " + why);
                yield query;
            }
        };
    }
}
