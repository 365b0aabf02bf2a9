package dev.freno.server.stores.probe;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Event;
import dev.freno.server.events.Events;
import io.vertx.core.Future;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the HTTP checks of one store's hosts. An operator takes a host out of the store by making its check return 404;
 * no other result excludes it. A new host is checked at once, and then every five seconds. Ignored hosts are not
 * checked, and if no check is configured, every host passes. Guarded by the store's lock.
 */
public final class HostChecks {
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    /** The timeout of one HTTP check. */
    static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** The maximum number of concurrent HTTP checks in one store. */
    public static final int MAX_ASKING = 256;

    private static final int NOT_FOUND = 404;

    private final StoreConfig config;
    private final Services parts;
    private final Listener listener;
    private final Map<InstanceKey, Check> checks = new HashMap<>();
    /** The HTTP checks that are not running, ordered by due time, so that each host gets its turn under load. */
    private final Queue<Check> next = new PriorityQueue<>(Comparator.comparingLong(check -> check.dueNanos));

    /** The HTTP check results from before a reload, used for the hosts that remain in the store. */
    private Map<InstanceKey, HostCheckResult> former = Map.of();

    private final String target;
    private int asking;
    private long nextCountNanos;

    /**
     * Sends an HTTP request to a host and returns the status code; see {@link dev.freno.server.net.HttpFetcher#status}.
     */
    @FunctionalInterface
    public interface Asker {
        Future<Integer> status(String host, int port, String target, Duration deadline);
    }

    /** The services that the HTTP checks of all stores share. */
    public record Services(Asker asker, HostCheckObserver observer, Events events, RandomGenerator random) {}

    /**
     * Receives the result of a host's HTTP check on any thread, and must pass the result to {@link #ended} while
     * holding the store's lock.
     */
    @FunctionalInterface
    public interface Listener {
        void ended(InstanceKey host, @Nullable Integer status, @Nullable Throwable failure);
    }

    private static final class Check {
        private final InstanceKey host;
        private HostCheckResult result;
        private boolean isAsked;
        private long dueNanos = Long.MIN_VALUE;

        private Check(InstanceKey host, HostCheckResult result) {
            this.host = host;
            this.result = result;
        }
    }

    public HostChecks(StoreConfig config, Services parts, Listener listener) {
        this.config = config;
        this.parts = parts;
        this.listener = listener;
        this.target =
                config.httpCheck() == null ? "" : target(config.httpCheck().path());
    }

    /** Converts a configured path into an HTTP request target: percent-encoded ASCII, without a fragment. */
    public static String target(String path) {
        URI url = URI.create(URI.create("http://host/" + path).toASCIIString());
        return url.getRawQuery() == null ? url.getRawPath() : url.getRawPath() + "?" + url.getRawQuery();
    }

    /** Inherits the HTTP check results from before a reload. They apply until each host has been checked again. */
    public void inheritFrom(HostChecks before) {
        former = before.checks.keySet().stream().collect(Collectors.toMap(Function.identity(), before::result));
    }

    /**
     * Sets the hosts that get HTTP checks. Removed hosts are forgotten, and new ones are checked when the store's timer
     * next runs.
     */
    public void hostsChanged(Collection<InstanceKey> hosts) {
        if (checks.keySet().retainAll(Set.copyOf(hosts))) {
            next.removeIf(check -> checks.get(check.host) != check);
        }
        hosts.stream()
                .filter(host -> !config.ignores(host))
                .forEach(host -> checks.computeIfAbsent(host, this::addCheck));
        former = Map.of();
    }

    private Check addCheck(InstanceKey host) {
        Check check = new Check(host, former.getOrDefault(host, HostCheckResult.AWAITED));
        next.add(check);
        return check;
    }

    /** Returns the result of a host's latest HTTP check. */
    public HostCheckResult result(InstanceKey host) {
        Check check = checks.get(host);
        return config.httpCheck() == null
                ? HostCheckResult.PASSED
                : check == null ? HostCheckResult.AWAITED : check.result;
    }

    /** Starts the HTTP checks that are due. */
    public void tick(long nowNanos) {
        StoreConfig.HttpCheck settings = config.httpCheck();
        if (settings == null) {
            // The original freno counts skipped HTTP checks, too, and dashboards may rely on that counter.
            if (nowNanos >= nextCountNanos && !checks.isEmpty()) {
                nextCountNanos = nowNanos + INTERVAL.toNanos();
                parts.observer().skipped(checks.size());
            }
            return;
        }
        for (Check due = next.peek();
                due != null && nowNanos >= due.dueNanos && asking < MAX_ASKING;
                due = next.peek()) {
            Check check = next.remove();
            check.isAsked = true;
            asking++;
            // Choose a host's first interval at random, so that hosts that were added together are not always checked
            // together.
            check.dueNanos = nowNanos
                    + (check.dueNanos == Long.MIN_VALUE
                            ? parts.random().nextLong(INTERVAL.toNanos())
                            : INTERVAL.toNanos());
            parts.asker()
                    .status(check.host.host(), settings.port(), target, TIMEOUT)
                    .onComplete(answer -> listener.ended(check.host, answer.result(), answer.cause()));
        }
    }

    /** Records the status code or failure of an HTTP check, and returns whether the host's result has changed. */
    public boolean ended(InstanceKey host, @Nullable Integer status, @Nullable Throwable failure) {
        asking--;
        if (status == null) {
            parts.observer().failed();
        } else {
            parts.observer().answered(status);
        }
        Check check = checks.get(host);
        if (check == null) {
            return false;
        }
        if (check.isAsked) {
            check.isAsked = false;
            next.add(check);
        }
        HostCheckResult before = check.result;
        check.result = status == null
                ? HostCheckResult.FAILED
                : status == NOT_FOUND ? HostCheckResult.NOT_FOUND : HostCheckResult.PASSED;
        if (check.result != before) {
            publishChange(host, before, check.result, status == null ? message(failure) : "answers " + status);
        }
        return check.result != before;
    }

    private static String message(@Nullable Throwable failure) {
        return failure == null ? "no answer" : String.valueOf(failure.getMessage());
    }

    /** Publishes an event for a changed HTTP check result, except when a new host passes its first check. */
    private void publishChange(InstanceKey host, HostCheckResult before, HostCheckResult now, String detail) {
        StoreKey store = config.spec().key();
        switch (now) {
            case NOT_FOUND -> parts.events().publish(new Event.HostCheckChanged(store, host, false, detail));
            case PASSED -> {
                if (before != HostCheckResult.AWAITED) {
                    parts.events().publish(new Event.HostCheckChanged(store, host, true, detail));
                }
            }
            case FAILED -> parts.events().publish(new Event.HostCheckFails(store, host, detail));
            case AWAITED -> {}
        }
    }

    /** The result of a host's latest HTTP check. */
    public enum HostCheckResult {
        /** The host's first HTTP check has not finished yet. */
        AWAITED,
        PASSED,
        /** The host returned 404, so it is left out of the store's metrics. */
        NOT_FOUND,
        /** The HTTP request failed or timed out. The host still counts. */
        FAILED
    }
}
