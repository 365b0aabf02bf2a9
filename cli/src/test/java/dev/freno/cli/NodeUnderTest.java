package dev.freno.cli;

import dev.freno.lab.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/** A freno node that tests call over HTTP, whether it runs in this JVM or in a separate process. Thread-safe. */
abstract class NodeUnderTest implements AutoCloseable {
    static final Duration SOON = Duration.ofMinutes(3);

    private final int port;

    NodeUnderTest(int port) {
        this.port = port;
    }

    final int port() {
        return port;
    }

    /** Opens a new HTTP connection to the node. The caller must close the connection. */
    final KeepAliveConnection connect() throws IOException {
        return new KeepAliveConnection(port);
    }

    /** Sends a GET request and returns the HTTP status, or 0 if the node does not respond. */
    final int fetchStatus(String path) {
        try (KeepAliveConnection connection = connect()) {
            return connection.get(path);
        } catch (IOException e) {
            return 0;
        }
    }

    /** Sends a GET request and returns the response body, whatever the status; empty if the node does not respond. */
    final String fetchBody(String path) {
        try (KeepAliveConnection connection = connect()) {
            connection.get(path);
            return connection.lastResponseBody();
        } catch (IOException e) {
            return "";
        }
    }

    /** Sends a GET request and returns the response body. Fails the test unless the status is 200. */
    final String fetchOkBody(String path) {
        try (KeepAliveConnection connection = connect()) {
            int status = connection.get(path);
            if (status != 200) {
                throw new AssertionError(path + " is answered with " + status + ": " + connection.lastResponseBody());
            }
            return connection.lastResponseBody();
        } catch (IOException e) {
            throw new UncheckedIOException(path, e);
        }
    }

    final boolean isLeader() {
        return fetchStatus("/leader-check") == 200;
    }

    /** Polls a path until the response body contains the wanted text. */
    final void awaitBodyContaining(String path, String wanted) {
        Eventually.eventually(path, SOON, () -> fetchBody(path), body -> body.contains(wanted));
    }

    @Override
    public abstract void close();
}
