package dev.freno.server.counters;

import dev.freno.server.stores.probe.HttpCheckCounters;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the HTTP health checks of hosts by result: an HTTP status, {@code error} or {@code skip}. Hosts can send any
 * status, so only {@link #MAX_STATUSES} statuses get their own counter, and the rest count as {@code other}.
 * Thread-safe.
 */
public final class HostHealthCheckMeters implements HttpCheckCounters {
    public static final int MAX_STATUSES = 50;

    private final Map<String, Long> results = new HashMap<>(Map.of("other", 0L, "error", 0L, "skip", 0L));
    private final int maxResults = results.size() + MAX_STATUSES;

    private synchronized void countResult(String result, long more) {
        boolean hasOwnCounter = results.containsKey(result) || results.size() < maxResults;
        results.merge(hasOwnCounter ? result : "other", more, Long::sum);
    }

    @Override
    public void countAnswered(int status) {
        countResult(Integer.toString(status), 1);
    }

    @Override
    public void countFailed() {
        countResult("error", 1);
    }

    @Override
    public void countSkipped(int hosts) {
        countResult("skip", hosts);
    }

    public synchronized void writeMetrics(MetricWriter metrics) {
        results.forEach((result, count) -> metrics.addSample("freno_host_checks_total", count, result));
    }
}
