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
 * The HTTP checks of the hosts of one store, by which whoever runs a host takes it out: only an answer of 404 does. A new host is
 * asked at once, and then all every five seconds. Hosts that the configuration ignores are not checked, and without a check every
 * host passes. Guarded by the store.
 */
public final class HostChecks {
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    /** How long a check may take. */
    static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** How many hosts of a store are asked at the same time. */
    public static final int MAX_ASKING = 256;

    private static final int NOT_FOUND = 404;

    private final StoreConfig config;
    private final Parts parts;
    private final Listener listener;
    private final Map<InstanceKey, Check> checks = new HashMap<>();
    /** Those that are not under way, the one that has been due for longest first: where places are few, each gets its turn. */
    private final Queue<Check> next = new PriorityQueue<>(Comparator.comparingLong(check -> check.dueNanos));

    /** Results from before a reload, for the hosts that are still there. */
    private Map<InstanceKey, HostCheckResult> former = Map.of();

    private final String target;
    private int asking;
    private long nextCountNanos;

    /** Makes a request for the status of a host's answer; see {@link dev.freno.server.net.HttpFetcher#status}. */
    @FunctionalInterface
    public interface Asker {
        Future<Integer> status(String host, int port, String target, Duration deadline);
    }

    /** What the checks of all stores share. */
    public record Parts(Asker asker, HostCheckObserver observer, Events events, RandomGenerator random) {}

    /** Takes the answers, on any thread, and leads them back to {@link #ended}. */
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

    public HostChecks(StoreConfig config, Parts parts, Listener listener) {
        this.config = config;
        this.parts = parts;
        this.listener = listener;
        this.target =
                config.httpCheck() == null ? "" : target(config.httpCheck().path());
    }

    /** As it is sent: in ASCII, without a fragment. */
    public static String target(String path) {
        URI url = URI.create(URI.create("http://host/" + path).toASCIIString());
        return url.getRawQuery() == null ? url.getRawPath() : url.getRawPath() + "?" + url.getRawQuery();
    }

    /** Begins with the results of other checks of the same store: they hold until each host has been asked again. */
    public void succeed(HostChecks before) {
        former = before.checks.keySet().stream().collect(Collectors.toMap(Function.identity(), before::result));
    }

    /** The store has exactly these hosts from now on: others are forgotten, new ones are asked at the next tick. */
    public void hostsChanged(Collection<InstanceKey> hosts) {
        if (checks.keySet().retainAll(Set.copyOf(hosts))) {
            next.removeIf(check -> checks.get(check.host) != check);
        }
        hosts.stream().filter(host -> !config.ignores(host)).forEach(host -> checks.computeIfAbsent(host, this::begin));
        former = Map.of();
    }

    private Check begin(InstanceKey host) {
        Check check = new Check(host, former.getOrDefault(host, HostCheckResult.AWAITED));
        next.add(check);
        return check;
    }

    /** What the latest check of a host said. */
    public HostCheckResult result(InstanceKey host) {
        Check check = checks.get(host);
        return config.httpCheck() == null
                ? HostCheckResult.PASSED
                : check == null ? HostCheckResult.AWAITED : check.result;
    }

    /** Asks the hosts whose time has come. */
    public void tick(long nowNanos) {
        StoreConfig.HttpCheck settings = config.httpCheck();
        if (settings == null) {
            // Readers of the original's counters expect those, too, that are not made.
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
            // Hosts that joined together are not always asked together.
            check.dueNanos = nowNanos
                    + (check.dueNanos == Long.MIN_VALUE
                            ? parts.random().nextLong(INTERVAL.toNanos())
                            : INTERVAL.toNanos());
            parts.asker()
                    .status(check.host.host(), settings.port(), target, TIMEOUT)
                    .onComplete(answer -> listener.ended(check.host, answer.result(), answer.cause()));
        }
    }

    /** A host has answered, or has not; whether that makes a difference. */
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
            tell(host, before, check.result, status == null ? message(failure) : "answers " + status);
        }
        return check.result != before;
    }

    private static String message(@Nullable Throwable failure) {
        return failure == null ? "no answer" : String.valueOf(failure.getMessage());
    }

    /** That a new host passes goes without saying. */
    private void tell(InstanceKey host, HostCheckResult before, HostCheckResult now, String detail) {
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

    /** What the latest check of a host said. */
    public enum HostCheckResult {
        /** No check has ended yet. */
        AWAITED,
        PASSED,
        /** 404: the host is to be left out. */
        NOT_FOUND,
        /** No answer in time. */
        FAILED
    }
}
