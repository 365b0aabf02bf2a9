package dev.freno.server.stores.report;

import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.events.Event;
import dev.freno.server.events.Events;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows since when the hosts of a store fail, and publishes when one begins to and when it is back. That it fails for
 * another reason is published, too: the first one may have been an accident that hides what people have to repair. Only
 * a refused login is published each time that it changes; what else a host fails of may change all the time, so that it
 * is published less and less often.
 *
 * <p>Writes to the log when the store begins to go by what its replicas themselves say of their lag, and when it goes
 * by the primary's position again. Survives changes of the configuration. Guarded by the store's lock.
 */
public final class HostWatch {
    /** For how long another reason is not published at first; doubled each time. */
    static final Duration QUIET = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(HostWatch.class);
    private static final long LONGEST_QUIET_NANOS = Duration.ofHours(1).toNanos();

    private final Events events;
    private final Map<HostMetric, Failing> failing = new HashMap<>();
    /** The replicas that are believed how far behind they are. */
    private final Set<HostMetric> believed = new HashSet<>();

    /** @param metric its name */
    record HostMetric(InstanceKey host, String metric) {}

    /**
     * How a host fails.
     *
     * @param published the last reason that was published
     * @param quietNanos for how long after it another one is not
     */
    private record Failing(long sinceNanos, Failure published, long quietNanos) {
        boolean hides(Failure failure) {
            boolean isNews =
                    failure.kind() != published.kind() || !failure.detail().equals(published.detail());
            return !isNews || (!failure.kind().isRefusal() && failure.atNanos() - published.atNanos() < quietNanos);
        }
    }

    HostWatch(Events events) {
        this.events = events;
    }

    /** The hosts that give no value for a metric, and since when, monotonic nanoseconds. */
    Map<InstanceKey, Long> failingSinceNanos(String metric) {
        Map<InstanceKey, Long> since = new HashMap<>();
        failing.forEach((known, its) -> {
            if (known.metric().equals(metric)) {
                since.put(known.host(), its.sinceNanos());
            }
        });
        return since;
    }

    /** The store has exactly these hosts and metrics from now on. */
    void hostsChanged(Collection<InstanceKey> hosts, Set<String> metrics) {
        failing.keySet().removeIf(known -> !hosts.contains(known.host()) || !metrics.contains(known.metric()));
        believed.removeIf(known -> !hosts.contains(known.host()) || !metrics.contains(known.metric()));
    }

    void accept(StoreKey store, HostMetric host, Reading reading) {
        Failing known = failing.get(host);
        switch (reading) {
            case Failure failure
            when known == null || !known.hides(failure) -> {
                failing.put(
                        host,
                        known == null
                                ? new Failing(failure.atNanos(), failure, QUIET.toNanos())
                                : new Failing(
                                        known.sinceNanos(),
                                        failure,
                                        Math.min(2 * known.quietNanos(), LONGEST_QUIET_NANOS)));
                events.publish(new Event.HostFails(store, host.host(), host.metric(), failure.kind(), failure.why()));
            }
            case Value value
            when known != null -> {
                failing.remove(host);
                Duration failedFor = Duration.ofNanos(value.atNanos() - known.sinceNanos());
                events.publish(new Event.HostIsBack(store, host.host(), host.metric(), failedFor));
            }
            case Failure stillFailing -> {}
            case Value stillFine -> {}
        }
        if (reading instanceof Value value) {
            believe(store, host, value);
        }
    }

    private void believe(StoreKey store, HostMetric replica, Value value) {
        if (value.mayJump()) {
            if (believed.isEmpty()) {
                LOG.warn(
                        "the lag of {} is what {}; that can be 0 on a slow or dead link, see \"When the primary cannot be"
                                + " asked\" in the documentation",
                        store,
                        value.note());
            }
            believed.add(replica);
        } else if (believed.remove(replica) && believed.isEmpty()) {
            LOG.info("the lag of {} is told by the primary's position again", store);
        }
    }
}
