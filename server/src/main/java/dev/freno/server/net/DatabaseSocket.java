package dev.freno.server.net;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A socket that can also connect to a {@link UnixDomainSocketAddress}. The JDBC drivers need a {@link Socket}, and the
 * JDK offers Unix sockets only as channels. Of the socket options, only the read timeout applies to a Unix socket.
 */
public class DatabaseSocket extends Socket {
    /** The Unix socket connection; null for TCP, and until the socket is connected. */
    private volatile @Nullable UnixConnection unix;

    @Override
    public void connect(SocketAddress server, int millis) throws IOException {
        if (server instanceof UnixDomainSocketAddress path) {
            unix = new UnixConnection(path);
        } else {
            super.connect(server, millis);
        }
    }

    @Override
    public boolean isConnected() {
        return unix != null || super.isConnected();
    }

    @Override
    public InetAddress getInetAddress() {
        return unix == null ? super.getInetAddress() : InetAddress.getLoopbackAddress();
    }

    @Override
    public InputStream getInputStream() throws IOException {
        UnixConnection connection = unix;
        if (connection == null) {
            return super.getInputStream();
        }
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return connection.read(ByteBuffer.wrap(bytes, offset, length), getSoTimeout());
            }

            @Override
            public void close() throws IOException {
                DatabaseSocket.this.close();
            }
        };
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
        UnixConnection connection = unix;
        if (connection == null) {
            return super.getOutputStream();
        }
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                connection.write(ByteBuffer.wrap(bytes, offset, length));
            }

            @Override
            public void close() throws IOException {
                DatabaseSocket.this.close();
            }
        };
    }

    /**
     * Shuts down the output of a TCP socket. Does nothing on a Unix socket, which is harmless because the JDBC drivers
     * call this method only right before {@link #close}.
     */
    @Override
    public void shutdownOutput() throws IOException {
        if (unix == null) {
            super.shutdownOutput();
        }
    }

    /**
     * Shuts down the input of a TCP socket. Does nothing on a Unix socket, which is harmless because the JDBC drivers
     * call this method only right before {@link #close}.
     */
    @Override
    public void shutdownInput() throws IOException {
        if (unix == null) {
            super.shutdownInput();
        }
    }

    /** Closes a socket that is being discarded, for which a failure to close does not matter. */
    final void closeQuietly() {
        try {
            close();
        } catch (IOException alreadyBroken) {
            // The caller reports the error because of which it discards the socket.
        }
    }

    @Override
    public void close() throws IOException {
        try (UnixConnection _ = unix) {
            super.close();
        }
    }
}
