package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.Section;
import dev.freno.server.config.SourceSettings;
import dev.freno.server.config.StoreKind;
import dev.freno.server.config.Tls;
import dev.freno.server.stores.postgresql.PostgresQuery.Named;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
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
        if (onlyHost(store) != null && lacksStandbyLag(metrics)) {
            metrics.put(Named.STANDBYS.word(), store.missing("Metrics", Named.STANDBYS.word()));
        }
        return metrics;
    }

    /** The host of a store whose static list has exactly one; otherwise null. */
    private @Nullable InstanceKey onlyHost(Section store) {
        return SourceSettings.read(store, port(store)) instanceof SourceSettings.Static fixed
                        && fixed.hosts().size() == 1
                ? fixed.hosts().getFirst()
                : null;
    }

    /**
     * Whether the metrics measure the built-in lag, but not that of standbys which only the primary knows. A store that
     * only watches both slots and archiver gets no further metric of the primary, because that is how the manual
     * configures a store whose primary freno cannot log in to.
     */
    private static boolean lacksStandbyLag(Map<String, Section> metrics) {
        Map<String, PostgresQuery> queries = new LinkedHashMap<>();
        metrics.forEach((name, metric) -> queries.put(name, query(name, metric)));
        boolean needsPrimary = Stream.of(Named.SLOTS, Named.ARCHIVER)
                .anyMatch(usual ->
                        !Objects.requireNonNull(metrics.get(usual.word())).flag("Watch"));
        return needsPrimary
                && queries.get(Named.LAG.word()) == Named.LAG
                && !Objects.requireNonNull(metrics.get(Named.LAG.word())).flag("Watch")
                && !queries.containsKey(Named.STANDBYS.word())
                && queries.values().stream().noneMatch(query -> query instanceof Named known && known.isStandbyLag());
    }

    /** Like {@link #query(String, Section)}, and recognizes the metric that {@link #metrics} adds for an only host. */
    private PostgresQuery query(Section store, String name, Section metric) {
        boolean isAdded = name.equals(Named.STANDBYS.word())
                && !store.members("Metrics", store, null).containsKey(name);
        InstanceKey host = isAdded ? onlyHost(store) : null;
        return host == null ? query(name, metric) : new PostgresQuery.StandbysOfOnlyHost(host);
    }

    @Override
    public KindSettings read(Section store, Map<String, Section> metrics) {
        List<PostgresQuery> queries = new ArrayList<>();
        metrics.forEach((name, metric) -> queries.add(query(store, name, metric)));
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
