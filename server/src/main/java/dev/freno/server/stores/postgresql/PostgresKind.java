package dev.freno.server.stores.postgresql;

import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.Section;
import dev.freno.server.config.StoreKind;
import dev.freno.server.config.Tls;
import dev.freno.server.stores.postgresql.PostgresQuery.Named;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL, as {@code Stores.PostgreSQL} configures it. A store always has the {@link Named named} metrics, which the configuration can
 * adjust and add to: who adds one does not want to lose what guards the others.
 */
public final class PostgresKind implements StoreKind {
    private static final int DEFAULT_PORT = 5432;

    /**
     * What checks call a standby that the primary reports.
     *
     * @param address null if it is connected without one
     */
    public static String standby(String application, @Nullable String address) {
        return Standbys.name(application, address).host();
    }

    @Override
    public String type() {
        return "postgresql";
    }

    @Override
    public String section() {
        return "PostgreSQL";
    }

    @Override
    public String sectionAlias() {
        return "Postgres";
    }

    @Override
    public int port(Section store) {
        int port = store.isGiven("Port") ? store.integer("Port") : 0;
        return port == 0 ? DEFAULT_PORT : port;
    }

    @Override
    public Map<String, Section> metrics(Section store, Map<String, Section> named) {
        Map<String, Section> metrics = new LinkedHashMap<>();
        for (Named usual : Named.USUAL) {
            Section own = named.get(usual.word());
            metrics.put(usual.word(), own == null ? store.missing("Metrics", usual.word()) : own);
        }
        metrics.putAll(named);
        return metrics;
    }

    @Override
    public KindSettings read(Section store, Map<String, Section> metrics) {
        List<PostgresQuery> queries = new ArrayList<>();
        metrics.forEach((name, metric) -> queries.add(query(name, metric)));
        for (String source : List.of("ProxySQLSettings", "VitessSettings")) {
            if (store.has(source) && !store.section(source).names().isEmpty()) {
                store.warning(source, "lists only MySQL servers, so a PostgreSQL cluster refuses all writes with it");
            }
        }
        Section first = metrics.values().iterator().next();
        boolean isLag = queries.getFirst() == Named.LAG && first.isGiven("ThrottleThreshold");
        double lag = isLag ? first.number("ThrottleThreshold") : Named.LAG.threshold;
        return new PostgresSettings(
                store.text("User"),
                store.secret("Password"),
                store.text("Database"),
                Tls.read(store.inheriting("TLS")),
                store.integer("SlotMegabytes") * 1e6,
                lag,
                queries);
    }

    /** What the store itself says is meant for the first metric. */
    private static PostgresQuery query(String name, Section metric) {
        boolean isFirst = name.equals(Named.LAG.word()) || name.equals(MetricSpec.DEFAULT_NAME);
        boolean isAge = metric.flag("MetricIsAge");
        if (isFirst || metric.has("MetricQuery")) {
            return metric.parsed(
                    "MetricQuery", Named.LAG, text -> text.isEmpty() ? Named.LAG : PostgresQuery.parse(text, isAge));
        }
        for (Named named : Named.values()) {
            if (name.equals(named.word())) {
                return named;
            }
        }
        metric.problem("MetricQuery", "required for " + name + ", which is not a built-in metric");
        return Named.LAG;
    }
}
