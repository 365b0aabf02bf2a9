package dev.freno.lab;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/** Occupies a loopback address and port, so that no connection to it opens. Not thread-safe. */
public final class DeadAddress implements AutoCloseable {
    private static final int CONNECT_MILLIS = 200;
    private static final int MAX_BACKLOG = 100;

    private final List<Closeable> sockets = new ArrayList<>();

    private DeadAddress() {}

    /** Refuses each connection at once. */
    public static DeadAddress refusing(String address, int port) throws IOException {
        DeadAddress dead = new DeadAddress();
        Socket socket = new Socket();
        dead.sockets.add(socket);
        socket.bind(new InetSocketAddress(address, port));
        return dead;
    }

    /** Never answers a SYN, like a firewall that drops packets. The kernel does that once a server's backlog is full. */
    public static DeadAddress droppingPackets(String address, int port) throws IOException {
        DeadAddress dead = new DeadAddress();
        dead.sockets.add(new ServerSocket(port, 1, InetAddress.ofLiteral(address)));
        while (dead.sockets.size() <= MAX_BACKLOG) {
            Socket filler = new Socket();
            dead.sockets.add(filler);
            try {
                filler.connect(new InetSocketAddress(address, port), CONNECT_MILLIS);
            } catch (SocketTimeoutException backlogIsFull) {
                return dead;
            }
        }
        dead.close();
        throw new IOException("a backlog of 1 admits " + MAX_BACKLOG + " connections");
    }

    @Override
    public void close() throws IOException {
        for (Closeable socket : sockets) {
            socket.close();
        }
    }
}
