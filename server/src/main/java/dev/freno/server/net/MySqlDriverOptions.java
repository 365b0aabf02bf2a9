package dev.freno.server.net;

import java.sql.SQLException;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;

/**
 * Keeps the parsed form of the latest driver options, which the logins to all servers of a store usually share. The driver
 * parses options by reflection, which takes a quarter of the CPU time of a login. Thread-safe.
 */
final class MySqlDriverOptions {
    /** The driver needs a URL, but gets the address of each server separately. */
    private static final String URL = "jdbc:mariadb://localhost/";

    private volatile @Nullable Parsed latest;

    private record Parsed(Properties options, Configuration configuration) {}

    /** Parses the options, unless they equal the previous ones. The caller must not change them afterwards. */
    Configuration parse(Properties options) throws SQLException {
        Parsed parsed = latest;
        if (parsed == null || !parsed.options.equals(options)) {
            parsed = new Parsed(options, Configuration.parse(URL, (Properties) options.clone()));
            latest = parsed;
        }
        return parsed.configuration;
    }
}
