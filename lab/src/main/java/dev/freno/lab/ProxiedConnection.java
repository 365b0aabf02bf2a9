package dev.freno.lab;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * One connection through a {@link FaultProxy}, with two sockets and a byte stream in each direction. The connection
 * lasts until both streams have ended, one stream fails, or it is closed. Thread-safe.
 *
 * <p>In each direction, one thread timestamps incoming bytes into a bounded queue, and another thread forwards them
 * when the {@link OneWayProxyLink} allows. A delay therefore adds latency without slowing down the bytes that follow.
 */
final class ProxiedConnection {
    private static final int CHUNK = 16 * 1024;
    private static final int MAX_BUFFERED_BYTES = 1024 * 1024;
    private static final int CONNECT_LIMIT_MILLIS = 2_000;

    private final Socket client;
    private final Socket server = new Socket();
    private final Consumer<ProxiedConnection> whenClosed;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicInteger openStreams = new AtomicInteger(2);
    private volatile boolean hasDroppedBytes;

    /** Bytes that the proxy has received but not yet forwarded, with their arrival time. An empty array marks EOF. */
    // An array as a record component breaks equals(), but these records are never compared.
    @SuppressWarnings("ArrayRecordComponent")
    private record ReceivedBytes(byte[] bytes, long arrivedNanos) {}

    private interface IoTask {
        void run() throws IOException, InterruptedException;
    }

    ProxiedConnection(Socket client, Consumer<ProxiedConnection> whenClosed) {
        this.client = client;
        this.whenClosed = whenClosed;
    }

    /**
     * Starts proxying this connection in the background: connects to the target server, after any injected hang or
     * delay, and then forwards bytes in both directions.
     */
    void start(InetSocketAddress target, OneWayProxyLink clientToServer, OneWayProxyLink serverToClient) {
        runInBackground(() -> {
            clientToServer.waitUntilUnblockedAndDelayed(System.nanoTime());
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            server.connect(target, CONNECT_LIMIT_MILLIS);
            forwardBytes(client, server, clientToServer);
            forwardBytes(server, client, serverToClient);
        });
    }

    private void forwardBytes(Socket from, Socket to, OneWayProxyLink flow) {
        BlockingQueue<ReceivedBytes> queue = new LinkedBlockingQueue<>();
        Semaphore freeBytes = new Semaphore(MAX_BUFFERED_BYTES);
        runInBackground(() -> {
            InputStream in = from.getInputStream();
            byte[] buffer = new byte[CHUNK];
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                if (flow.isDroppingTraffic()) {
                    hasDroppedBytes = true;
                } else {
                    freeBytes.acquire(n);
                    queue.put(new ReceivedBytes(Arrays.copyOf(buffer, n), System.nanoTime()));
                }
            }
            queue.put(new ReceivedBytes(new byte[0], System.nanoTime()));
        });
        runInBackground(() -> {
            OutputStream out = to.getOutputStream();
            long busyUntilNanos = System.nanoTime();
            for (ReceivedBytes chunk = queue.take(); chunk.bytes.length > 0; chunk = queue.take()) {
                flow.waitUntilUnblockedAndDelayed(chunk.arrivedNanos);
                busyUntilNanos = flow.awaitBandwidthLimit(chunk.bytes.length, busyUntilNanos);
                out.write(chunk.bytes);
                freeBytes.release(chunk.bytes.length);
            }
            flow.waitUntilUnblockedAndDelayed(System.nanoTime());
            to.shutdownOutput();
            if (openStreams.decrementAndGet() == 0) {
                close();
            }
        });
    }

    /** Returns whether the proxy has dropped any bytes of this connection. */
    boolean hasDroppedBytes() {
        return hasDroppedBytes;
    }

    /** Closes the connection with a TCP RST to both the client and the server. */
    void reset() {
        try {
            client.setSoLinger(true, 0);
            server.setSoLinger(true, 0);
        } catch (IOException e) {
            // Setting SO_LINGER fails if the socket is already closed, and a closed socket needs no reset.
        }
        close();
    }

    void close() {
        try (client;
                server) {
            threads.shutdownNow();
        } catch (IOException e) {
            // Ignore a failure to close the proxy's sockets, because they are not used again.
        }
        whenClosed.accept(this);
    }

    private void runInBackground(IoTask task) {
        try {
            threads.execute(() -> {
                try {
                    task.run();
                } catch (IOException | InterruptedException e) {
                    // The client or the server has disconnected, or the proxy has closed the connection. Close both
                    // sockets.
                    close();
                }
            });
        } catch (RejectedExecutionException e) {
            // The proxied connection is already closed and its threads are shut down, so there is nothing left to
            // forward.
        }
    }
}
