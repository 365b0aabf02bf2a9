package dev.freno.server.counters;

import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/** Counts the responses, connections and handler failures of the HTTP server. Thread-safe. */
public final class HttpMeters {
    /** The size of the counter array, which is indexed by the three-digit HTTP status. */
    private static final int STATUSES = 1000;

    private final LongAdder[] answers =
            IntStream.range(0, STATUSES).mapToObj(status -> new LongAdder()).toArray(LongAdder[]::new);
    private final LongAdder connections = new LongAdder();
    private final LongAdder cut = new LongAdder();
    private final LongAdder failures = new LongAdder();

    /** Counts an HTTP response with this status. */
    public void countResponse(int status) {
        answers[status].increment();
    }

    /** Counts an HTTP connection as open, when it has sent its first request. */
    public void connectionOpened() {
        connections.increment();
    }

    /** Counts the end of an HTTP connection that had sent at least one request. */
    public void connectionClosed() {
        connections.decrement();
    }

    /** Counts a connection that freno has closed because the client was too slow, was idle, or sent too much. */
    public void countForcedClose() {
        cut.increment();
    }

    /** Counts an HTTP handler that has failed because of a bug in freno. */
    public void countHandlerFailure() {
        failures.increment();
    }

    public long handlerFailures() {
        return failures.sum();
    }

    public void writeMetrics(MetricWriter metrics) {
        for (int status = 0; status < STATUSES; status++) {
            long count = answers[status].sum();
            if (count > 0) {
                metrics.addSample("freno_http_answers_total", count, Integer.toString(status));
            }
        }
        metrics.addSample("freno_http_connections", connections.sum());
        metrics.addSample("freno_http_connections_cut_total", cut.sum());
        metrics.addSample("freno_http_handler_failures_total", failures.sum());
    }
}
