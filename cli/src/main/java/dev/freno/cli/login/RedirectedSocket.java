package dev.freno.cli.login;

import dev.freno.server.net.DatabaseSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * A socket for a JDBC driver that connects to a Unix socket, or to libpq's {@code hostaddr}, instead of the host in the
 * driver's URL. The drivers instantiate socket factories by class name, so the target is passed in the driver's
 * options.
 */
class RedirectedSocket extends DatabaseSocket {
    private static final String SOCKET = "freno.socket";
    private static final String HOST_ADDRESS = "freno.hostaddr";

    private final Properties options;

    RedirectedSocket(Properties options) {
        this.options = options;
    }

    /** Copies the Unix socket and the {@code hostaddr} of a server's address into the JDBC driver's options. */
    static void addTargetToDriverOptions(Properties options, DatabaseUrl url) {
        Path socket = url.socket();
        options.setProperty(SOCKET, socket == null ? "" : socket.toString());
        options.setProperty(HOST_ADDRESS, url.setting("hostaddr"));
    }

    /** Returns the Unix socket or the {@code hostaddr} of a server's address; null to connect to its host and port. */
    static @Nullable SocketAddress targetAddress(DatabaseUrl url) {
        Properties options = new Properties();
        addTargetToDriverOptions(options, url);
        return targetAddress(options, url.server().port());
    }

    private static @Nullable SocketAddress targetAddress(Properties options, int port) {
        String socket = options.getProperty(SOCKET, "");
        String hostAddress = options.getProperty(HOST_ADDRESS, "");
        if (!socket.isEmpty()) {
            return UnixDomainSocketAddress.of(socket);
        }
        return hostAddress.isEmpty() ? null : new InetSocketAddress(hostAddress, port);
    }

    @Override
    public void connect(SocketAddress server, int millis) throws IOException {
        SocketAddress target = targetAddress(options, ((InetSocketAddress) server).getPort());
        super.connect(target == null ? server : target, millis);
    }
}
