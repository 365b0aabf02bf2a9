package dev.freno.server.stores.report;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventPublisher;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks since when each host of a store has been failing, and publishes an event when a host fails or recovers. A
 * changed reason is published too, because a transient error may hide the one that needs repair. Changes of a refused
 * login are always published; other changes with exponential backoff.
 *
 * <p>Also logs when the store falls back to the lag that its replicas report themselves, and when it returns to
 * comparing positions. Survives reloads. Guarded by the store's lock.
 */
public final class HostFailureTracker {
    /**
     * After an event about a failing host, freno waits this long before publishing another event because the error has
     * changed. The wait doubles with each event.
     */
    static final Duration INITIAL_QUIET_PERIOD = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(HostFailureTracker.class);
    private static final long LONGEST_QUIET_NANOS = Duration.ofHours(1).toNanos();

    private final EventPublisher events;
    private final Map<HostMetric, OngoingFailure> failing = new HashMap<>();
    /** The replicas whose self-reported lag is in use, instead of a lag computed from positions. */
    private final Set<HostMetric> selfReported = new HashSet<>();

    /**
     * One metric on one host.
     *
     * @param metric the name of the metric
     */
    record HostMetric(InstanceKey host, String metric) {}

    /**
     * The state of a failing host.
     *
     * @param published the failure in the last published event
     * @param quietNanos for how long after that event a different reason is not published
     */
    private record OngoingFailure(long sinceNanos, Failure published, long quietNanos) {
        boolean shouldSuppressFailureEvent(Failure failure) {
            boolean hasNewReason =
                    failure.kind() != published.kind() || !failure.detail().equals(published.detail());
            return !hasNewReason
                    || (!failure.kind().isLoginRefused() && failure.atNanos() - published.atNanos() < quietNanos);
        }
    }

    HostFailureTracker(EventPublisher events) {
        this.events = events;
    }

    /** Returns the hosts on which a metric is failing, each with the start of the failure in monotonic nanoseconds. */
    Map<InstanceKey, Long> failingSinceNanos(String metric) {
        Map<InstanceKey, Long> since = new HashMap<>();
        failing.forEach((entry, state) -> {
            if (entry.metric().equals(metric)) {
                since.put(entry.host(), state.sinceNanos());
            }
        });
        return since;
    }

    /** Forgets the failures of hosts and metrics that are no longer in the store. */
    void retainHosts(Collection<InstanceKey> hosts, Set<String> metrics) {
        failing.keySet().removeIf(entry -> !hosts.contains(entry.host()) || !metrics.contains(entry.metric()));
        selfReported.removeIf(entry -> !hosts.contains(entry.host()) || !metrics.contains(entry.metric()));
    }

    void recordReading(StoreKey store, HostMetric host, MetricReading reading) {
        OngoingFailure entry = failing.get(host);
        switch (reading) {
            case Failure failure
            when entry == null || !entry.shouldSuppressFailureEvent(failure) -> {
                failing.put(
                        host,
                        entry == null
                                ? new OngoingFailure(failure.atNanos(), failure, INITIAL_QUIET_PERIOD.toNanos())
                                : new OngoingFailure(
                                        entry.sinceNanos(),
                                        failure,
                                        Math.min(2 * entry.quietNanos(), LONGEST_QUIET_NANOS)));
                events.publish(
                        new Event.HostProbeFailed(store, host.host(), host.metric(), failure.kind(), failure.why()));
            }
            case Value value
            when entry != null -> {
                failing.remove(host);
                Duration failedFor = Duration.ofNanos(value.atNanos() - entry.sinceNanos());
                events.publish(new Event.HostRecovered(store, host.host(), host.metric(), failedFor));
            }
            case Failure stillFailing -> {}
            case Value stillFine -> {}
        }
        if (reading instanceof Value value) {
            warnOfSelfReportedLag(store, host, value);
        }
    }

    private void warnOfSelfReportedLag(StoreKey store, HostMetric replica, Value value) {
        if (value.mayJump()) {
            if (selfReported.isEmpty()) {
                LOG.warn(
                        "the lag of {} is what {}. So jobs are not paced for {}, and its lag can be 0 on a slow or dead link:"
                                + " see \"When the primary cannot be asked\" in the documentation",
                        store,
                        value.note(),
                        replica.host());
            }
            selfReported.add(replica);
        } else if (selfReported.remove(replica) && selfReported.isEmpty()) {
            LOG.info("the lag of {} is measured against the primary's position again", store);
        }
    }
}
