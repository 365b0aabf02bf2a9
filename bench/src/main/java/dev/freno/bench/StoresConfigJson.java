package dev.freno.bench;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.PrimaryHeartbeatWriter;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the JSON under the key {@code Stores} of a freno configuration, for benchmarks. In all methods, the parameter
 * {@code keys} holds additional settings as JSON text with a trailing comma, such as {@code "Foresight": true,}.
 */
public final class StoresConfigJson {
    /** The name of the store that most benchmarks check. */
    public static final String DEFAULT_STORE = "lab";

    /** The HTTP path of a check on the benchmarks' default store. */
    public static final String CHECK_PATH = "/check/bench/mysql/" + DEFAULT_STORE;

    /**
     * Configuration keys that make freno measure lag as the age of the heartbeat row. They also work with another freno
     * implementation that a benchmark compares with, which ignores the keys that it does not have.
     */
    public static final String HEARTBEAT_METRIC_KEYS =
            "\"MetricQuery\": \"" + PrimaryHeartbeatWriter.LAG_QUERY + "\", \"MetricIsAge\": true, ";

    private StoresConfigJson() {}

    /**
     * Returns the JSON member that configures all stores of one database type.
     *
     * @param kind the database type, such as {@code MySQL}
     * @param keys the settings that apply to all of these stores
     */
    public static String jsonForDatabaseType(String kind, DatabaseAccount user, String keys, List<String> stores) {
        return "\"%s\": {\"User\": \"%s\", \"Password\": \"%s\", %s\"Clusters\": {%s}}"
                .formatted(kind, user.name(), user.password(), keys, String.join(", ", stores));
    }

    /** Returns the JSON member that configures one store with a static list of hosts. */
    public static String storeSection(String name, String keys, List<String> hosts) {
        return "\"%s\": {%s\"StaticHostsSettings\": {\"Hosts\": [%s]}}"
                .formatted(
                        name, keys, hosts.stream().map(host -> '"' + host + '"').collect(Collectors.joining(", ")));
    }

    /**
     * Returns the JSON configuration of one database type, such as MySQL, with the benchmarks' default store as its
     * only store and the given servers as that store's hosts.
     */
    public static String jsonForSingleStore(
            String kind, DatabaseAccount user, String keys, List<? extends DatabaseServer> servers) {
        return jsonForDatabaseType(kind, user, keys, List.of(storeSection(DEFAULT_STORE, "", hostAddresses(servers))));
    }

    /** Returns a MySQL configuration whose only store is {@link #DEFAULT_STORE}, with the given threshold and servers. */
    public static String defaultMySqlSection(
            DatabaseAccount user, double thresholdSeconds, List<? extends DatabaseServer> servers) {
        return jsonForSingleStore("MySQL", user, "\"ThrottleThreshold\": " + thresholdSeconds + ", ", servers);
    }

    public static List<String> hostAddresses(List<? extends DatabaseServer> servers) {
        return servers.stream().map(DatabaseServer::address).toList();
    }
}
