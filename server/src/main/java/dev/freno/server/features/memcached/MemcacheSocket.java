package dev.freno.server.features.memcached;

import dev.freno.core.store.InstanceKey;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A connection to one memcached server, using the text protocol. Not thread-safe. */
class MemcacheSocket implements AutoCloseable {
    /** Timeout for connecting to memcached, and for the reply to a batch of commands. */
    static final Duration TIMEOUT = Duration.ofMillis(500);

    /**
     * Size of the send buffer of a memcached connection: larger than a full batch of commands with the longest keys,
     * and within Linux's default limit. Each batch is acknowledged before the next is sent, so a write never blocks,
     * even if memcached stops reading.
     */
    private static final int SEND_BUFFER_BYTES = 200_000;

    private static final int MAX_REPLY_CHARS = 200;

    private final Socket socket;

    /** Opens connections to memcached servers. Thread-safe. */
    @FunctionalInterface
    interface MemcacheConnector {
        MemcacheSocket connect(InstanceKey server, int attempt) throws IOException;
    }

    /**
     * A memcached set or delete command for one key.
     *
     * @param value the new value, which expires within {@link MemcacheMetricValue#LIFETIME}; null deletes the entry
     */
    record MemcacheCommand(String key, @Nullable String value) {}

    MemcacheSocket(Socket socket) {
        this.socket = socket;
    }

    /**
     * Connects to a memcached server. Blocks for the DNS lookup, and then for at most {@link #TIMEOUT}.
     *
     * @param attempt the attempt's number, used to try the addresses of a host name in turn
     * @throws IOException if the connection fails, with the cause in the message
     */
    static MemcacheSocket connect(InstanceKey server, int attempt) throws IOException {
        Socket socket = new Socket();
        try {
            InetAddress[] addresses = InetAddress.getAllByName(server.host());
            InetAddress address = addresses[Math.floorMod(attempt, addresses.length)];
            socket.setSendBufferSize(SEND_BUFFER_BYTES);
            socket.setTcpNoDelay(true);
            // SO_LINGER 0 discards unsent data on close. Otherwise the kernel could deliver stale values to memcached
            // later.
            socket.setSoLinger(true, 0);
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.connect(new InetSocketAddress(address, server.port()), (int) TIMEOUT.toMillis());
            return new MemcacheSocket(socket);
        } catch (UnknownHostException e) {
            throw new IOException("no address is known for this name", e);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Sends commands to memcached, and waits for a bounded time until all have been executed in order.
     *
     * @param batch at least one command
     * @throws IOException if the execution was not confirmed; the connection must then be discarded
     */
    void executeBatch(List<MemcacheCommand> batch) throws IOException {
        // memcached executes the commands of a connection in order, so the reply to the last command confirms the whole
        // batch.
        StringBuilder commands = new StringBuilder();
        for (MemcacheCommand write : batch.subList(0, batch.size() - 1)) {
            commands.append(formatCommand(write, " noreply"));
        }
        MemcacheCommand last = batch.getLast();
        commands.append(formatCommand(last, ""));
        socket.getOutputStream().write(commands.toString().getBytes(StandardCharsets.UTF_8));
        String reply = readReply();
        boolean isDone =
                last.value() == null ? reply.equals("DELETED") || reply.equals("NOT_FOUND") : reply.equals("STORED");
        if (!isDone) {
            throw new IOException("it answers '" + reply.replaceAll("[^ -~]", "?") + "'");
        }
    }

    private static String formatCommand(MemcacheCommand write, String noReply) {
        String value = write.value();
        return value == null
                ? "delete " + write.key() + noReply + "\r\n"
                : "set " + write.key() + " 0 " + MemcacheMetricValue.LIFETIME.toSeconds() + " " + value.length()
                        + noReply + "\r\n" + value + "\r\n";
    }

    private String readReply() throws IOException {
        StringBuilder line = new StringBuilder();
        InputStream replies = socket.getInputStream();
        try {
            for (int next = replies.read(); next != '\n'; next = replies.read()) {
                if (next < 0 || line.length() == MAX_REPLY_CHARS) {
                    throw new IOException(next < 0 ? "it has closed the connection" : "it is no memcached");
                }
                line.append((char) next);
            }
        } catch (SocketTimeoutException e) {
            throw new IOException("no answer within " + TIMEOUT.toMillis() + " ms", e);
        }
        return line.toString().strip();
    }

    /** Closes the connection, and discards any unsent data. */
    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is being discarded, so a failure to close it does not matter.
        }
    }
}
