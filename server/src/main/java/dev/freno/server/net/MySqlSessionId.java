package dev.freno.server.net;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The number by which {@code KILL} finds a session of freno on MySQL or MariaDB. The same number means another client's session
 * on another server, after a restart, and to a proxy such as ProxySQL, which numbers its sessions itself. Immutable.
 *
 * @param identifiedNanos when the session was known to exist, by the caller's monotonic clock
 */
public record MySqlSessionId(long number, String server, long identifiedNanos) {
    /** ProxySQL would answer the exact text {@code SELECT CONNECTION_ID()} itself, with its own number. */
    private static final String IDENTITY = "SELECT CONNECTION_ID(), CONCAT_WS(':', @@hostname, @@port, @@server_id)";

    /** {@code Uptime} is a difference of whole seconds. */
    private static final long UPTIME_TOLERANCE_SECONDS = 1;

    /** Identifies a session. Returns null behind a proxy whose greeting has another number than the server's session. */
    public static @Nullable MySqlSessionId of(Connection connection, LongSupplier clock) throws SQLException {
        long numberInGreeting =
                connection.unwrap(org.mariadb.jdbc.Connection.class).getThreadId();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(IDENTITY)) {
            // The greeting has only the lower 32 bits.
            return row.next() && (int) row.getLong(1) == (int) numberInGreeting
                    ? new MySqlSessionId(row.getLong(1), row.getString(2), clock.getAsLong())
                    : null;
        }
    }

    /** Returns whether a {@code KILL} with this number, sent on the other connection, can only reach this session. */
    public boolean isValidOn(Connection other, LongSupplier clock) throws SQLException {
        MySqlSessionId sender = of(other, clock);
        if (sender == null || !sender.server.equals(server)) {
            return false;
        }
        long ageSeconds =
                Duration.ofNanos(sender.identifiedNanos - identifiedNanos).toSeconds();
        try (Statement statement = other.createStatement();
                ResultSet uptime = statement.executeQuery("SHOW GLOBAL STATUS LIKE 'Uptime'")) {
            return uptime.next() && uptime.getLong(2) + UPTIME_TOLERANCE_SECONDS >= ageSeconds;
        }
    }
}
