package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.client.change.sql.Sql;
import dev.freno.core.store.InstanceKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The connection on which {@link ReplicaTracker} lists the replicas of one server. Not thread-safe. */
final class TrackedServer implements AutoCloseable {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

    private final Database database;
    private final InstanceKey address;
    private final RetryTimer retry = new RetryTimer();
    private @Nullable Connection connection;
    private String serverId;
    private boolean isNewSession;

    TrackedServer(Database database, InstanceKey address, String serverId) {
        this.database = database;
        this.address = address;
        this.serverId = serverId;
    }

    InstanceKey address() {
        return address;
    }

    /**
     * Returns the {@code server_id} at the last login, which changes if the server's DNS name moves to another machine.
     */
    String serverId() {
        return serverId;
    }

    /** Whether the server may be polled now: its connection is open, or the backoff after its last failure is over. */
    boolean isPollDue() {
        return connection != null || retry.isDue();
    }

    /** Returns the connection to this server, and opens a new one if the last one was closed. */
    Connection connection() throws SQLException {
        Connection open = connection;
        if (open == null) {
            open = database.connect(address);
            connection = open;
            isNewSession = true;
            open.setNetworkTimeout(Runnable::run, (int) QUERY_TIMEOUT.toMillis());
            serverId = Sql.queryString(open, "SELECT @@server_id");
        }
        return open;
    }

    /**
     * Whether the connection was opened after the last successful poll, so that the account may have new privileges.
     */
    boolean hasReconnectedSinceLastPoll() {
        return isNewSession;
    }

    void recordSuccess() {
        isNewSession = false;
        retry.reset();
    }

    /**
     * Closes the connection, and delays the next login. Also used after a permission error, because a global {@code
     * GRANT} affects only new sessions.
     */
    void reconnectLater() {
        close();
        retry.postpone();
    }

    @Override
    public void close() {
        Connection open = connection;
        connection = null;
        if (open != null) {
            try {
                open.close();
            } catch (SQLException alreadyBroken) {
                // The connection is already broken, and the server will clean up the session.
            }
        }
    }
}
