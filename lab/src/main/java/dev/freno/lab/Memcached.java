package dev.freno.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;

/** A real memcached process on this machine, for tests. Its entries are lost when the process ends. */
public final class Memcached extends ServerProcess implements AutoCloseable {
    private static final String NAME = "memcached";

    private final TemporaryDirectory directory = new TemporaryDirectory();

    /** Starts memcached on a free port, and waits until it accepts connections. */
    public Memcached() {
        super(NAME, 0);
        start();
    }

    @Override
    protected ChildProcess launch(int port) {
        String path = Program.MEMCACHED.path();
        List<String> command = List.of(path, "-l", host(), "-p", "" + port, "-U", "0", "-m", "16", "-t", "2");
        return ChildProcess.start(
                directory.isOwnedByRoot() ? ChildProcess.appendArguments(command, "-u", "root") : command,
                directory.path().resolve("memcached.log"));
    }

    @Override
    protected boolean isReady() {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port())) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Reads the value of a key from memcached over a new connection, or returns empty if the key is not set.
     *
     * @throws LabException if memcached does not return a valid response
     */
    public Optional<String> readValue(String key) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port())) {
            socket.setSoTimeout((int) Eventually.DEFAULT_TIMEOUT.toMillis());
            socket.getOutputStream().write(("get " + key + "\r\n").getBytes(UTF_8));
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            String first = in.readLine();
            if ("END".equals(first)) {
                return Optional.empty();
            }
            String value = in.readLine();
            if (value == null || !("VALUE " + key + " 0 " + value.length()).equals(first)) {
                throw new IOException("not an entry: '" + first + "', '" + value + "'");
            }
            return Optional.of(value);
        } catch (IOException e) {
            throw new LabException("memcached does not answer: " + logTail(), e);
        }
    }

    @Override
    public void close() {
        kill();
        directory.close();
    }
}
