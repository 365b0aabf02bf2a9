package dev.freno.cli.change;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.Database;
import dev.freno.server.net.MySqlSessionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a statement timeout on MySQL, whose {@code max_execution_time} only applies to {@code SELECT}. A second
 * connection polls the process list, and runs {@code KILL QUERY} on a statement that takes too long.
 *
 * <p>Thread-safe.
 */
final class SlowStatementKiller implements AutoCloseable {
    private static final long POLL_SECONDS = 5;

    private final Database database;
    private @Nullable WatchedSession session;
    private @Nullable Thread thread;

    private record WatchedSession(MySqlSessionId id, long seconds) {}

    SlowStatementKiller(Database database) {
        this.database = database;
    }

    /** Applies the statement timeout to this connection, instead of the previously watched one. */
    synchronized void watchConnection(Connection connection, Duration timeout) throws SQLException {
        MySqlSessionId id = MySqlSessionId.of(connection, System::nanoTime);
        session = id == null ? null : new WatchedSession(id, timeout.toSeconds());
        if (session != null && thread == null) {
            thread = Thread.ofVirtual().name("freno-statement-limit").start(this::pollProcessList);
        }
    }

    private synchronized @Nullable WatchedSession watchedSession() {
        return session;
    }

    private void pollProcessList() {
        try {
            while (true) {
                // Sleep before the first poll, so that a short job never opens the polling connection.
                TimeUnit.SECONDS.sleep(POLL_SECONDS);
                pollWhileConnected();
            }
        } catch (InterruptedException closed) {
            // The job has ended, and close() has interrupted the polling thread.
        }
    }

    private void pollWhileConnected() throws InterruptedException {
        try (Connection connection = database.connect()) {
            while (true) {
                WatchedSession watched = watchedSession();
                if (watched == null || !watched.id.isValidOn(connection, System::nanoTime)) {
                    // Kill nothing if the job has no session on this server. After a failover, the same connection id
                    // could belong to another application.
                    return;
                }
                if (exceedsTimeout(connection, watched)) {
                    Sql.execute(connection, "KILL QUERY " + watched.id.number());
                }
                TimeUnit.SECONDS.sleep(POLL_SECONDS);
            }
        } catch (SQLException lost) {
            // The polling connection is lost. The next poll opens a new one.
        }
    }

    private static boolean exceedsTimeout(Connection connection, WatchedSession watched) throws SQLException {
        String slow = "SELECT id FROM information_schema.processlist WHERE id = " + watched.id.number()
                + " AND command = 'Query' AND info NOT LIKE 'COMMIT%' AND time > " + watched.seconds;
        return !Sql.queryString(connection, slow).isEmpty();
    }

    @Override
    public synchronized void close() {
        if (thread != null) {
            thread.interrupt();
        }
    }
}
