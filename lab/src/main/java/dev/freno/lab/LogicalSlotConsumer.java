package dev.freno.lab;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.PGConnection;
import org.postgresql.replication.PGReplicationStream;

/**
 * Consumes and acknowledges the changes of a logical replication slot, like a change data capture tool. Thread-safe.
 *
 * <p>{@link #close()} disconnects the reader but keeps its slot. Use {@link #createSlot} to create a slot without a reader.
 */
public final class LogicalSlotConsumer implements AutoCloseable {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final Connection connection;
    private final PGReplicationStream stream;
    private final Thread thread;
    private final AtomicLong changes = new AtomicLong();
    private volatile long changesPerSecond = Long.MAX_VALUE;
    private volatile boolean closed;

    private LogicalSlotConsumer(PostgresServer server, DatabaseAccount user, String slot, Properties options)
            throws SQLException {
        connection = server.connect(user, "&replication=database&assumeMinServerVersion=9.4&preferQueryMode=simple");
        stream = connection
                .unwrap(PGConnection.class)
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName(slot)
                .withSlotOptions(options)
                .withStatusInterval(200, TimeUnit.MILLISECONDS)
                .start();
        thread = Thread.ofPlatform().daemon().name("reader-of-" + slot).start(this::consumeSlot);
    }

    /** Creates a logical replication slot with the {@code test_decoding} plugin, which outputs changes as text. */
    public static void createSlot(PostgresServer server, String name) {
        server.execute("SELECT pg_create_logical_replication_slot('" + name + "', 'test_decoding')");
    }

    /** Creates a {@code pgoutput} slot, and starts reading the changes of the tables in an existing publication. */
    public static LogicalSlotConsumer startForPublication(
            PostgresServer server, DatabaseAccount user, String slot, String publication) {
        server.execute("SELECT pg_create_logical_replication_slot('" + slot + "', 'pgoutput')");
        Properties options = new Properties();
        options.setProperty("proto_version", "1");
        options.setProperty("publication_names", publication);
        return start(server, user, slot, options);
    }

    /** Starts reading an existing logical replication slot at full speed. */
    public static LogicalSlotConsumer start(PostgresServer server, DatabaseAccount user, String slot) {
        return start(server, user, slot, new Properties());
    }

    private static LogicalSlotConsumer start(
            PostgresServer server, DatabaseAccount user, String slot, Properties options) {
        try {
            return new LogicalSlotConsumer(server, user, slot, options);
        } catch (SQLException e) {
            throw new LabException("cannot read slot " + slot + ": " + e.getMessage(), e);
        }
    }

    /** Returns the number of messages read from the slot: one for each changed row, and two for each transaction. */
    public long messageCount() {
        return changes.get();
    }

    /** Limits the reader to this many messages per second. With 0, the reader stalls but stays connected. */
    public void limitMessageRate(long perSecond) {
        changesPerSecond = perSecond;
        LockSupport.unpark(thread);
    }

    private void consumeSlot() {
        try {
            while (!closed) {
                long limit = changesPerSecond;
                if (limit == 0) {
                    stream.forceUpdateStatus();
                    LockSupport.parkNanos(SECOND);
                } else if (stream.readPending() == null) {
                    LockSupport.parkNanos(SECOND / 100);
                } else {
                    changes.incrementAndGet();
                    stream.setFlushedLSN(stream.getLastReceiveLSN());
                    LockSupport.parkNanos(SECOND / limit);
                }
            }
        } catch (SQLException e) {
            // The connection to the logical replication slot was closed, which ends the thread that reads the slot.
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        try {
            thread.join();
            connection.close();
        } catch (SQLException e) {
            // Closing can fail if the replication connection is already broken, which leaves nothing to clean up.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
