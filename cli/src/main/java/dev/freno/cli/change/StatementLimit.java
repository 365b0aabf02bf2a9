package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.client.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Ends statements that take too long on MySQL. It has a limit only for {@code SELECT}, and executes any other statement to its end even if the client is gone.
 *
 * <p>Thread-safe.
 */
final class StatementLimit implements AutoCloseable {
    private static final long LOOK_SECONDS = 5;
    private static final String SERVER = "SELECT @@server_uuid";

    private final Database database;
    private @Nullable Session session;
    private @Nullable Thread thread;

    private record Session(long id, String server, long seconds) {}

    StatementLimit(Database database) {
        this.database = database;
    }

    /** From now on, limits the statements of this connection instead of the one before. */
    synchronized void watch(Connection connection, Duration most) throws SQLException {
        session = new Session(
                Long.parseLong(Sql.text(connection, "SELECT CONNECTION_ID()")),
                Sql.text(connection, SERVER),
                most.toSeconds());
        if (thread == null) {
            thread = Thread.ofVirtual().name("freno-statement-limit").start(this::look);
        }
    }

    private synchronized @Nullable Session session() {
        return session;
    }

    private void look() {
        try {
            while (true) {
                lookWhileConnected();
                TimeUnit.SECONDS.sleep(LOOK_SECONDS);
            }
        } catch (InterruptedException closed) {
            // The job is over.
        }
    }

    private void lookWhileConnected() throws InterruptedException {
        try (Connection connection = database.connect()) {
            while (true) {
                TimeUnit.SECONDS.sleep(LOOK_SECONDS);
                Session watched = session();
                if (watched == null) {
                    continue;
                }
                if (!Sql.text(connection, SERVER).equals(watched.server)) {
                    return; // the name leads to another server by now
                }
                if (isSlow(connection, watched)) {
                    Sql.execute(connection, "KILL QUERY " + watched.id);
                }
            }
        } catch (SQLException lost) {
            // The job notices, too, and connects again.
        }
    }

    private static boolean isSlow(Connection connection, Session watched) throws SQLException {
        String slow = "SELECT id FROM information_schema.processlist WHERE id = " + watched.id
                + " AND command = 'Query' AND info NOT LIKE 'COMMIT%' AND time > " + watched.seconds;
        return !Sql.text(connection, slow).isEmpty();
    }

    @Override
    public synchronized void close() {
        if (thread != null) {
            thread.interrupt();
        }
    }
}
