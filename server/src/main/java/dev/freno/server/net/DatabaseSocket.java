package dev.freno.server.net;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * A socket that can also connect to a {@link UnixDomainSocketAddress}. The JDBC drivers need a {@link Socket}, and the
 * JDK offers Unix sockets only as channels. Of the socket options, only the read timeout applies to a Unix socket.
 *
 * <p>If the socket has a {@link ConnectionPlace}, {@link #close} only ends its use, and the place closes it later.
 */
public class DatabaseSocket extends Socket {
    private static final int KEEP_ALIVE_SECONDS = 2;
    private static final int KEEP_ALIVE_PROBES = 5;
    private static final int DISCARDED_BYTES = 4096;
    /** The Unix socket connection; null for TCP, and until the socket is connected. */
    private volatile @Nullable UnixConnection unix;

    private volatile @Nullable ConnectionPlace place;
    private volatile boolean hasReceivedData;
    private volatile boolean isResponseOverdue;
    private volatile boolean hasServerClosed;
    private volatile boolean mayBeHeldSilently;
    private final AtomicReference<@Nullable Runnable> failedLoginCallback = new AtomicReference<>();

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
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                ConnectionPlace held = place;
                if (held != null && held.isGivenUp()) {
                    throw new SocketException("Socket closed");
                }
                try {
                    int count = readFromServer(bytes, offset, length);
                    isResponseOverdue = false;
                    hasReceivedData |= count > 0;
                    hasServerClosed = count < 0;
                    return count;
                } catch (SocketTimeoutException late) {
                    isResponseOverdue = true;
                    throw late;
                }
            }

            @Override
            public int available() throws IOException {
                return unix == null ? DatabaseSocket.super.getInputStream().available() : 0;
            }

            @Override
            public void close() throws IOException {
                DatabaseSocket.this.close();
            }
        };
    }

    private int readFromServer(byte[] bytes, int offset, int length) throws IOException {
        UnixConnection connection = unix;
        return connection == null
                ? super.getInputStream().read(bytes, offset, length)
                : connection.read(ByteBuffer.wrap(bytes, offset, length), getSoTimeout());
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
     * Shuts down the output of a TCP socket, unless the socket's place must decide when to do that. Doing nothing is
     * harmless, because the JDBC drivers call this method only right before {@link #close}.
     */
    @Override
    public void shutdownOutput() throws IOException {
        if (unix == null && !(place != null && isResponseOverdue)) {
            super.shutdownOutput();
        }
    }

    /** Shuts down the input of a TCP socket, unless the socket's place needs it to notice the server's end. */
    @Override
    public void shutdownInput() throws IOException {
        if (unix == null && place == null) {
            super.shutdownInput();
        }
    }

    /** Makes the socket count towards a {@link ConnectionBudget}. Call this method before {@link #connect}. */
    final void assignPlace(ConnectionPlace taken) {
        place = taken;
    }

    /** Sets a callback that runs once if the socket is closed; null for none, as soon as the session works. */
    final void setFailedLoginCallback(@Nullable Runnable callback) {
        failedLoginCallback.set(callback);
    }

    /** Records that a running server can hold this login without sending a byte, as {@link PostgresPing} describes. */
    final void expectSilentLogin() {
        mayBeHeldSilently = true;
    }

    final boolean mayBeHeldSilently() {
        return mayBeHeldSilently;
    }

    /** Records that the server has accepted the login. From now on, a response that is overdue is that of a query. */
    void markLoggedIn() {
        ConnectionPlace held = place;
        if (held != null && !held.recordLogin()) {
            place = null;
        }
    }

    final @Nullable ConnectionPlace place() {
        return place;
    }

    final boolean hasReceivedData() {
        return hasReceivedData;
    }

    /** Returns whether the last read has timed out. */
    final boolean isResponseOverdue() {
        return isResponseOverdue;
    }

    /** Returns whether a login on this socket has failed because the connection was reset, and not because of a timeout. */
    final boolean wasResetDuring(SQLException failedLogin) {
        return !isResponseOverdue && SqlConnection.findCause(failedLogin, SocketException.class) != null;
    }

    final boolean hasServerClosed() {
        return hasServerClosed;
    }

    /** Makes a waiting read fail within seconds if the server's machine is gone, or its address has moved to another one. */
    final void detectDeadPeer() throws IOException {
        if (unix == null && supportedOptions().contains(ExtendedSocketOptions.TCP_KEEPIDLE)) {
            setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
            setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEP_ALIVE_SECONDS);
            setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, KEEP_ALIVE_PROBES);
            setKeepAlive(true);
        }
    }

    /** Waits for data from the server, and discards it. Returns false if the server has closed the connection. */
    final boolean discardData(Duration limit) throws IOException {
        super.setSoTimeout(Math.toIntExact(limit.toMillis()));
        return readFromServer(new byte[DISCARDED_BYTES], 0, DISCARDED_BYTES) >= 0;
    }

    /** Sends the end of the stream, at which a server ends the session. */
    final void halfClose() throws IOException {
        UnixConnection connection = unix;
        if (connection != null) {
            connection.shutdownOutput();
        } else if (!isOutputShutdown()) {
            super.shutdownOutput();
        }
    }

    @Override
    public void close() {
        Runnable callback = failedLoginCallback.getAndSet(null);
        if (callback != null) {
            callback.run();
        }
        ConnectionPlace held = place;
        if (held == null) {
            closeAtOnce();
        } else {
            held.giveUp();
        }
    }

    final void closeAtOnce() {
        try (UnixConnection _ = unix) {
            super.close();
        } catch (IOException alreadyBroken) {
            // The socket is unusable either way.
        }
    }
}
