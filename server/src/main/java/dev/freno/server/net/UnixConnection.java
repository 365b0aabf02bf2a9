package dev.freno.server.net;

import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/**
 * A connection over a Unix socket that behaves like a TCP {@link java.net.Socket}: reads have a timeout, and
 * interrupting a platform thread does not close the connection. A blocking {@link SocketChannel} offers neither, so
 * Ctrl-C would cut off a job in the middle of its commit.
 *
 * <p>One thread may read while another one writes. Any thread may close the connection.
 */
final class UnixConnection implements Closeable {
    private final SocketChannel channel;
    private final Selector readable;
    private final Selector writable;

    /** Connects to a Unix socket. Fails at once, instead of blocking, if the server's listen queue is full. */
    UnixConnection(UnixDomainSocketAddress address) throws IOException {
        channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        Selector first = null;
        try {
            channel.configureBlocking(false);
            if (!channel.connect(address) && !channel.finishConnect()) {
                throw new ConnectException("the server accepts no connection");
            }
            first = Selector.open();
            readable = first;
            writable = Selector.open();
        } catch (IOException failure) {
            channel.close();
            if (first != null) {
                first.close();
            }
            ConnectException named = new ConnectException("socket " + address.getPath() + ": " + failure.getMessage());
            named.initCause(failure);
            throw named;
        }
        channel.register(readable, SelectionKey.OP_READ);
        channel.register(writable, SelectionKey.OP_WRITE);
    }

    /**
     * Reads at least one byte from the Unix socket. Returns the number of bytes, or -1 if the server has closed the
     * connection.
     *
     * @param timeoutMillis 0 to wait without a limit
     */
    int read(ByteBuffer target, int timeoutMillis) throws IOException {
        int count;
        while ((count = channel.read(target)) == 0 && target.hasRemaining()) {
            if (!awaitReady(readable, timeoutMillis) && timeoutMillis > 0) {
                throw new SocketTimeoutException("Read timed out");
            }
        }
        return count;
    }

    /** Writes the whole buffer to the Unix socket, blocking without a timeout. */
    void write(ByteBuffer source) throws IOException {
        while (source.hasRemaining()) {
            if (channel.write(source) == 0) {
                awaitReady(writable, 0);
            }
        }
    }

    void shutdownOutput() throws IOException {
        channel.shutdownOutput();
    }

    /**
     * Waits until the Unix socket is ready for reading or writing. Returns false after a timeout, and true if the
     * socket is ready or closed, or the thread was interrupted.
     */
    private boolean awaitReady(Selector selector, long timeoutMillis) throws IOException {
        Thread thread = Thread.currentThread();
        if (thread.isVirtual() && thread.isInterrupted()) {
            close(); // Close the connection, as a TCP socket does if its virtual thread is interrupted.
            throw new SocketException("Closed by interrupt");
        }
        // Clear the interrupt flag for now, because select() would return at once while it is set.
        boolean wasInterrupted = Thread.interrupted();
        try {
            // Call selectNow to clear the wakeup left by an earlier interrupt. Otherwise the next select() would return
            // at once, which would look like a timeout.
            return selector.selectNow(_ -> {}) > 0
                    || selector.select(_ -> {}, timeoutMillis) > 0
                    || thread.isInterrupted()
                    || !channel.isOpen();
        } catch (ClosedSelectorException closed) {
            throw new SocketException("Socket closed", closed);
        } finally {
            if (wasInterrupted) {
                thread.interrupt();
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (readable;
                writable) {
            channel.close();
        }
    }
}
