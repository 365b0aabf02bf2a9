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
 * Reads the configuration of PostgreSQL stores from {@code Stores.PostgreSQL}. Every store has the default
 * {@link Named built-in} metrics, so configuring an extra metric does not remove their protection.
 */
public final class PostgresKind implements StoreKind {
    private static final int DEFAULT_PORT = 5432;

    /**
     * Returns the host name under which checks report a standby from {@code pg_stat_replication}.
     *
     * @param address the standby's client address; null for a Unix socket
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

    /** Returns the store's host if its static host list has exactly one entry; otherwise null. */
    private @Nullable InstanceKey onlyHost(Section store) {
        return SourceSettings.read(store, port(store)) instanceof SourceSettings.Static fixed
                        && fixed.hosts().size() == 1
                ? fixed.hosts().getFirst()
                : null;
    }

    /**
     * Returns whether a store with one host needs the {@code standbys} metric added: it uses the built-in lag metric,
     * and no metric measures its unlisted standbys. Returns false if both {@code slots} and {@code archiver} are set to
     * {@code Watch}, which is how the manual configures a primary that freno cannot log in to.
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

    /**
     * Returns a metric's query, and recognises the {@code standbys} metric that is added to a store with a single host.
     */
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

    /** Returns a metric's query. A {@code MetricQuery} at the store's level applies only to the first metric. */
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
