package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.net.JsonWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the configuration of the one store of a database, either for a node in this process or as text for a file.
 * Both come from the same keys, so a file behaves like the command that wrote it. Not thread-safe.
 */
public final class StoreDefinition {
    /**
     * The highest {@code Threads_running} at which jobs may write to a MySQL server that has no replicas to protect.
     */
    static final int MAX_THREADS_RUNNING = 40;

    private static final String INDENT = "  ";

    private final Database database;
    private final String name;
    private final WatchOptions options;
    private final Map<String, Object> cluster = new LinkedHashMap<>();
    private final Map<String, Object> metrics = new LinkedHashMap<>();
    private final List<InstanceKey> hosts;

    /** Begins a store with this name and these hosts, and with the default metrics of its kind. */
    public StoreDefinition(Database database, String name, List<InstanceKey> hosts, WatchOptions options) {
        this.database = database;
        this.name = name;
        this.hosts = List.copyOf(hosts);
        this.options = options;
        if (database.url().kind() == DatabaseUrl.Kind.POSTGRESQL) {
            cluster.put("Database", database.url().database());
        }
        cluster.put("ThrottleThreshold", options.maxLagSeconds());
    }

    /** Fixes the database's address as the primary of a MySQL store, instead of letting the node find the primary. */
    public StoreDefinition withFixedPrimary() {
        cluster.put("Primary", database.url().server().toString());
        return this;
    }

    /** Adds a built-in metric with its defaults. */
    public StoreDefinition withMetric(String metric) {
        metrics.put(metric, Map.of());
        return this;
    }

    /** Adds a metric, or changes it, by setting one of its keys. */
    public StoreDefinition withMetric(String metric, String key, Object value) {
        Map<Object, Object> keys = new LinkedHashMap<>((Map<?, ?>) metrics.getOrDefault(metric, Map.of()));
        keys.put(key, value);
        metrics.put(metric, keys);
        return this;
    }

    /**
     * Adds the metric {@code load} ({@code Threads_running}), for a MySQL server without watched replicas. With
     * {@code --ignore load}, the metric is recorded but never refuses writes.
     */
    public StoreDefinition withLoadMetric() {
        return withMetric("load", "MetricQuery", "threads-running")
                .withMetric("load", "ThrottleThreshold", MAX_THREADS_RUNNING)
                .withMetric("load", "Watch", options.ignored().contains("load"));
    }

    /** Makes the load the only metric, in the form that the manual shows for a MySQL server without replicas. */
    StoreDefinition withLoadInsteadOfLag() {
        cluster.put("MetricQuery", "threads-running");
        cluster.put("ThrottleThreshold", MAX_THREADS_RUNNING);
        return this;
    }

    /**
     * Returns the store for a node in this process, which logs in as the command does.
     *
     * @throws IllegalArgumentException if the name cannot be that of a store
     */
    public StoreConfig toStore() {
        String stores = toJson(Map.of("User", database.url().user()), "");
        return database.withLogins(
                ConfigLoader.stores(stores, Map.of(), Features.PLUGINS).getFirst());
    }

    /**
     * Returns the value of the key {@code Stores}.
     *
     * @param login the keys of the account, such as {@code User}
     * @param indent what each line but the first begins with
     */
    String toJson(Map<String, Object> login, String indent) {
        Map<String, Object> keys = new LinkedHashMap<>(cluster);
        if (!metrics.isEmpty()) {
            keys.put("Metrics", metrics);
        }
        if (!options.ignored().isEmpty()) {
            keys.put(
                    "IgnoreHosts",
                    options.ignored().stream().flatMap(this::toIgnorePatterns).toList());
        }
        keys.put(
                "StaticHostsSettings",
                Map.of("Hosts", hosts.stream().map(InstanceKey::toString).toList()));
        Map<String, Object> section = new LinkedHashMap<>(login);
        section.put("Clusters", Map.of(name, keys));
        return render(Map.of(database.url().kind().section, section), indent);
    }

    /** On PostgreSQL, {@code --ignore cdc} means the slot or the standby of that name, too. */
    private Stream<String> toIgnorePatterns(String ignored) {
        return database.url().kind() == DatabaseUrl.Kind.POSTGRESQL
                ? Stream.of("=" + ignored, "=slot." + ignored, "=standby." + ignored)
                : Stream.of("=" + ignored);
    }

    private static String render(Object value, String indent) {
        return switch (value) {
            case Map<?, ?> object when object.isEmpty() -> "{}";
            case Map<?, ?> object ->
                object.entrySet().stream()
                        .map(member -> indent + INDENT + render(member.getKey(), "") + ": "
                                + render(member.getValue(), indent + INDENT))
                        .collect(Collectors.joining(",\n", "{\n", "\n" + indent + "}"));
            case List<?> list ->
                list.stream().map(item -> render(item, indent)).collect(Collectors.joining(", ", "[", "]"));
            default -> JsonWriter.of(value).toString().strip();
        };
    }
}
