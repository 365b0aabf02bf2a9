package dev.freno.server.net;

import java.net.InetAddress;
import java.net.Socket;
import javax.net.SocketFactory;

/** Gives a JDBC driver a socket that is already connected. The driver instantiates this class by its name. */
public class ConnectedSocketFactory extends SocketFactory {
    /** The connected socket to hand to the JDBC driver, bound for the thread that is opening the connection. */
    public static final ScopedValue<Socket> NEXT = ScopedValue.newInstance();

    @Override
    public Socket createSocket() {
        return NEXT.get();
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress address, int port, InetAddress localAddress, int localPort) {
        throw new UnsupportedOperationException();
    }
}
