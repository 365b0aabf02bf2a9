package dev.freno.server.http;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client that sends repeated requests over one connection, with less CPU than the JDK's client. Like that
 * client, it retries a request once if the reused connection is dead. Confined to one thread, except for
 * {@link #close()}, which also aborts a request in progress.
 */
public final class KeepAliveClient implements AutoCloseable {
    private final int port;
    private volatile @Nullable RawHttpClient kept;
    private volatile boolean isClosed;

    /** The status and body of an HTTP response. */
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
                .readResponse(false);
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
                // The connection is being discarded, so a failure to close it does not matter.
            }
        }
    }
}
