package dev.freno.server.http;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Asks a node over and over on one connection, for less CPU than the JDK's client takes. As that one does, it asks again where a
 * connection that it has kept turns out to be dead. For one thread, but for {@link #close()}, which ends a question, too.
 */
public final class KeepAliveClient implements AutoCloseable {
    private final int port;
    private volatile @Nullable RawHttpClient kept;
    private volatile boolean isClosed;

    /** An answer with its body. */
    public record Answer(int status, String body) {}

    public KeepAliveClient(int port) {
        this.port = port;
    }

    public Answer get(String path) throws IOException {
        RawHttpClient connection = kept;
        if (connection != null) {
            try {
                return sendGet(connection, path);
            } catch (IOException dead) {
                connection.close();
            }
        }
        connection = new RawHttpClient(port);
        kept = connection;
        try {
            if (isClosed) {
                throw new IOException("the client is closed");
            }
            return sendGet(connection, path);
        } catch (IOException e) {
            kept = null;
            connection.close();
            throw e;
        }
    }

    private static Answer sendGet(RawHttpClient connection, String path) throws IOException {
        RawHttpClient.Response response = connection
                .send("GET " + path + " HTTP/1.1\r\nHost: freno\r\n\r\n")
                .receive(false);
        return new Answer(response.status(), response.body());
    }

    @Override
    public void close() {
        isClosed = true;
        RawHttpClient connection = kept;
        if (connection != null) {
            try {
                connection.close();
            } catch (IOException e) {
                // It is of no use any more in any case.
            }
        }
    }
}
