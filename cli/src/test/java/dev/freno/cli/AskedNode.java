package dev.freno.cli;

import dev.freno.lab.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/** A freno node that tests call over HTTP, whether it runs in this JVM or in a separate process. Thread-safe. */
abstract class AskedNode implements AutoCloseable {
    static final Duration SOON = Duration.ofMinutes(3);

    private final int port;

    AskedNode(int port) {
        this.port = port;
    }

    final int port() {
        return port;
    }

    /** Opens a new HTTP connection to the node. The caller must close the connection. */
    final KeptConnection connect() throws IOException {
        return new KeptConnection(port);
    }

    /** Sends a GET request and returns the HTTP status, or 0 if the node does not respond. */
    final int status(String path) {
        try (KeptConnection connection = connect()) {
            return connection.get(path);
        } catch (IOException e) {
            return 0;
        }
    }

    /** Sends a GET request and returns the response body, whatever the status; empty if the node does not respond. */
    final String body(String path) {
        try (KeptConnection connection = connect()) {
            connection.get(path);
            return connection.body();
        } catch (IOException e) {
            return "";
        }
    }

    /** Sends a GET request and returns the response body. Fails the test unless the status is 200. */
    final String text(String path) {
        try (KeptConnection connection = connect()) {
            int status = connection.get(path);
            if (status != 200) {
                throw new AssertionError(path + " is answered with " + status + ": " + connection.body());
            }
            return connection.body();
        } catch (IOException e) {
            throw new UncheckedIOException(path, e);
        }
    }

    final boolean leads() {
        return status("/leader-check") == 200;
    }

    /** Polls a path until the response body contains the wanted text. */
    final void await(String path, String wanted) {
        Eventually.eventually(path, SOON, () -> body(path), body -> body.contains(wanted));
    }

    @Override
    public abstract void close();
}
