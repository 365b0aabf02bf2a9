package dev.freno.server.counters;

import dev.freno.server.stores.probe.HostCheckObserver;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the HTTP health checks of hosts by result: an HTTP status, {@code error} or {@code skip}. Hosts can send any
 * status, so only {@link #MAX_STATUSES} statuses get their own counter, and the rest count as {@code other}.
 * Thread-safe.
 */
public final class HostCheckMeters implements HostCheckObserver {
    public static final int MAX_STATUSES = 50;

    private final Map<String, Long> results = new HashMap<>(Map.of("other", 0L, "error", 0L, "skip", 0L));
    private final int maxResults = results.size() + MAX_STATUSES;

    private synchronized void count(String result, long more) {
        boolean hasOwnCounter = results.containsKey(result) || results.size() < maxResults;
        results.merge(hasOwnCounter ? result : "other", more, Long::sum);
    }

    @Override
    public void countAnswered(int status) {
        count(Integer.toString(status), 1);
    }

    @Override
    public void countFailed() {
        count("error", 1);
    }

    @Override
    public void countSkipped(int hosts) {
        count("skip", hosts);
    }

    public synchronized void writeMetrics(MetricWriter metrics) {
        results.forEach((result, count) -> metrics.add("freno_host_checks_total", count, result));
    }
}
