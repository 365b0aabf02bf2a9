package dev.freno.server.group.mysql;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The CREATE TABLE statements of the MySQL backend, for the operator to run. The original freno's tables also work, but
 * these tables hold longer names, and distinguish names that differ only in case or accents.
 */
public final class BackendSchema {
    /** A binary collation that exists on both MySQL and MariaDB, so that names are compared exactly. */
    public static final String DEFAULT_COLLATION = "utf8mb4_bin";

    private static final Pattern COLLATION = Pattern.compile("([a-z0-9]+)(_[a-z0-9_]+)?");

    private static final String TABLES = """
            -- The tables of freno's MySQL backend. Freno's account needs
            -- SELECT, INSERT, UPDATE and DELETE on them, and nothing else.

            -- Who leads each domain: a lease, renewed every second, expired after 5.
            CREATE TABLE IF NOT EXISTS service_election (
              domain VARCHAR(32) NOT NULL,
              share_domain VARCHAR(32) NOT NULL,
              service_id VARCHAR(260) NOT NULL,
              last_seen_active TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              PRIMARY KEY (domain),
              KEY share_domain_idx (share_domain, last_seen_active)
            ) {options};

            -- Which nodes live.
            CREATE TABLE IF NOT EXISTS service_health (
              service_id VARCHAR(260) NOT NULL,
              domain VARCHAR(32) NOT NULL,
              share_domain VARCHAR(32) NOT NULL,
              last_seen_active TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              PRIMARY KEY (service_id),
              KEY last_seen_active_idx (last_seen_active)
            ) {options};

            -- Throttles, by app or app/store; without expires_at for ever.
            CREATE TABLE IF NOT EXISTS throttled_apps (
              app_name VARCHAR(257) NOT NULL,
              throttled_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              expires_at TIMESTAMP NULL DEFAULT NULL,
              ratio DOUBLE NULL DEFAULT NULL,
              PRIMARY KEY (app_name)
            ) {options};

            -- Hosts that do not count, by host or host:port.
            CREATE TABLE IF NOT EXISTS skipped_hosts (
              host_name VARCHAR(260) NOT NULL,
              skipped_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              expires_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              PRIMARY KEY (host_name)
            ) {options};

            -- Apps that may write although a store is behind, by app or app/store.
            -- The original has no such table, and its nodes need none.
            CREATE TABLE IF NOT EXISTS exempt_apps (
              app_name VARCHAR(257) NOT NULL,
              exempt_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              expires_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              PRIMARY KEY (app_name)
            ) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;

            -- Pauses, by store, or '' for all stores; without expires_at for ever.
            -- The original has no such table, and its nodes ignore pauses.
            CREATE TABLE IF NOT EXISTS paused_stores (
              store_name VARCHAR(128) NOT NULL,
              paused_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              expires_at TIMESTAMP NULL DEFAULT NULL,
              except_apps VARCHAR(2600) NOT NULL DEFAULT '',
              PRIMARY KEY (store_name)
            ) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;

            -- Which nodes obey pauses. A pause is refused while service_health has others.
            CREATE TABLE IF NOT EXISTS pause_readers (
              service_id VARCHAR(260) NOT NULL,
              last_seen_active TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              PRIMARY KEY (service_id)
            ) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;

            -- Who set a rule, from where and why. The original has no such table,
            -- and its nodes need none.
            CREATE TABLE IF NOT EXISTS rule_origins (
              rule_table VARCHAR(32) NOT NULL,
              rule_name VARCHAR(260) NOT NULL,
              set_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              set_by VARCHAR(128) NULL DEFAULT NULL,
              set_from VARCHAR(64) NULL DEFAULT NULL,
              reason VARCHAR(200) NULL DEFAULT NULL,
              PRIMARY KEY (rule_table, rule_name)
            ) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
            """;

    private BackendSchema() {}

    /**
     * Returns the commented {@code CREATE TABLE IF NOT EXISTS} statements of all backend tables.
     *
     * @param collation the collation of the name columns, such as {@link #DEFAULT_COLLATION}
     * @throws IllegalArgumentException if {@code collation} is not a well-formed collation name
     */
    public static String createTableStatements(String collation) {
        String name = collation.toLowerCase(Locale.ROOT);
        var parts = COLLATION.matcher(name);
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + collation + "' is not the name of a collation");
        }
        return TABLES.replace("{options}", "ENGINE=InnoDB DEFAULT CHARSET=" + parts.group(1) + " COLLATE=" + name);
    }
}
