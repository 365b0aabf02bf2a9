package dev.freno.server.http;

import dev.freno.server.http.wire.ClientConnections;
import java.time.Duration;

/**
 * The timeouts and size limits that protect the HTTP server from slow or excessive clients. Immutable.
 *
 * @param firstRequest the time after connecting within which the headers of the first request must arrive
 * @param nextRequest the time after a request's headers within which the next request's headers must arrive. Unread
 *     responses and unfinished bodies do not extend it
 * @param maxLine the maximum length of the request line, in bytes
 * @param maxHeaders the maximum size of the headers, in bytes
 * @param maxBody the maximum size of a request body that is read and discarded, in bytes
 * @param maxConnections the maximum number of connections on all event loops together; beyond it, the idlest are
 *     closed. A quarter as many HTTP/2 requests may be open
 * @param drain how long a graceful stop waits for running requests
 */
public record HttpLimits(
        Duration firstRequest,
        Duration nextRequest,
        int maxLine,
        int maxHeaders,
        int maxBody,
        int maxConnections,
        Duration drain) {
    /** A generous estimate of the heap memory that one idle connection uses, in bytes. */
    private static final int BYTES_PER_CONNECTION = 16 << 10;

    /** The memory for buffering incomplete HTTP requests, in bytes per allowed connection. */
    private static final int BUFFERED_BYTES_PER_CONNECTION = 4 << 10;

    private static final int CONNECTIONS_PER_STREAM = 4;

    /** The HTTP limits used in production; tests use smaller ones. */
    public static final HttpLimits DEFAULT = new HttpLimits(
            Duration.ofSeconds(10),
            Duration.ofSeconds(75),
            8192,
            16_384,
            65_536,
            maxConnectionsForHeap(Runtime.getRuntime().maxMemory()),
            Duration.ofSeconds(2));

    /** The maximum number of concurrent requests on one HTTP/2 connection. */
    static final int STREAMS_PER_CONNECTION = 100;

    private static final int SWEEPS_PER_FIRST_REQUEST = 10;

    static int maxConnectionsForHeap(long heapBytes) {
        return Math.clamp(heapBytes / BYTES_PER_CONNECTION, 1_000, 50_000);
    }

    /** Returns how often connections are checked for idle timeouts. */
    Duration idleConnectionCheckInterval() {
        return firstRequest.dividedBy(SWEEPS_PER_FIRST_REQUEST);
    }

    /** Returns one event loop's share of the connection limits, if the given number of loops share the port. */
    ClientConnections.ConnectionLimits limitsPerEventLoop(int loops) {
        int share = Math.max(1, maxConnections / loops);
        int sweepsForNext = Math.toIntExact(nextRequest.dividedBy(idleConnectionCheckInterval()));
        return new ClientConnections.ConnectionLimits(
                SWEEPS_PER_FIRST_REQUEST,
                sweepsForNext,
                share,
                share * BUFFERED_BYTES_PER_CONNECTION,
                Math.max(1, share / CONNECTIONS_PER_STREAM));
    }
}
