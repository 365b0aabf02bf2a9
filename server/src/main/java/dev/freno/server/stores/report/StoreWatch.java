package dev.freno.server.stores.report;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.check.StoreState;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Events;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.HostWatch.HostMetric;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a store's host failures and refusals for reports and events, and notifies the store's listener. It never
 * affects checks. Guarded by the store's lock.
 */
public final class StoreWatch {
    private final StoreConfig config;
    private final LiveStore live;
    private final StoreListener listener;
    private HostWatch hosts;
    private RefusalWatch refusals;

    /** Whether this store answers checks. During a reload, only the serving store publishes events. */
    private boolean isServed = true;

    private @Nullable StoreState seen;
    private boolean wasAwaited;
    /**
     * When the store's last observed state will start to refuse checks merely because its readings have become too old.
     */
    private long turnsAtNanos = Long.MAX_VALUE;

    public StoreWatch(StoreConfig config, LiveStore live, StoreListener listener, Events events) {
        this.config = config;
        this.live = live;
        this.listener = listener;
        this.hosts = new HostWatch(events);
        this.refusals = new RefusalWatch(events);
    }

    /** Suppresses the events of a store that a reload has created, until it replaces the old store. */
    public void suppressEvents() {
        isServed = false;
    }

    /** Takes over the failure and refusal tracking of the store from before a reload. Requires both stores' locks. */
    public void inheritFrom(StoreWatch before) {
        hosts = before.hosts;
        refusals = before.refusals;
        before.isServed = false;
        isServed = true;
        seen = null;
        if (!live.key().equals(before.live.key())) {
            refusals.republishRefusal();
        }
    }

    public void leadershipChanged() {
        refusals.republishRefusal();
        seen = null;
    }

    public void fellAsleep() {
        refusals.fellAsleep();
        live.refuses(refusals.refusal());
    }

    /** Passes the store's new set of hosts to the listener, and forgets the failures of removed hosts. */
    public void hostsChanged(Set<InstanceKey> latest) {
        if (isServed) {
            hosts.hostsChanged(
                    latest,
                    config.spec().metrics().stream().map(MetricSpec::name).collect(Collectors.toSet()));
        }
        listener.hostsChanged(latest);
    }

    public void accept(InstanceKey host, int metric, Reading reading) {
        if (isServed) {
            String name = config.spec().metrics().get(metric).name();
            hosts.accept(live.key(), new HostMetric(host, name), reading);
        }
        listener.accept(host, metric, reading);
    }

    /**
     * Evaluates the store as a check would, and records the result. Cheap if the state has not changed.
     *
     * @param leads whether this node is the leader, which alone publishes the start of a refusal
     */
    public void observe(boolean leads, Moment now) {
        StoreState state = live.state();
        // While the store is dormant, or a new leader still has old readings, checks wait for new readings instead of
        // being refused. So record no refusal during that time.
        boolean isAwaited = live.isDormant() || (leads && live.readings().mayBeTooOldForAnyCheck());
        boolean isKnown = state.equals(seen) && isAwaited == wasAwaited && now.nanos() < turnsAtNanos;
        if (!isServed || (isKnown && now.nanos() < refusals.dueNanos())) {
            return;
        }
        seen = state;
        wasAwaited = isAwaited;
        long unprovenNanos = state.unprovenAtNanos();
        turnsAtNanos = now.nanos() < unprovenNanos ? unprovenNanos : Long.MAX_VALUE;
        Verdict.Measured verdict = verdict(now);
        if (!isAwaited) {
            refusals.observe(config.spec(), verdict.decisive(), leads, now.nanos());
            live.refuses(refusals.refusal());
        }
        listener.observe(withoutStaleFindings(verdict.findings()));
    }

    /**
     * Evaluates the store as a check would. Readings that are old only because a follower probes slowly cause no
     * refusal.
     */
    private Verdict.Measured verdict(Moment now) {
        StoreState state = live.state();
        long provenNanos = state.unprovenAtNanos() - 1;
        boolean isTooOld = live.readings().mayBeTooOldForAnyCheck() && now.nanos() > provenNanos;
        return Checker.verdict(state, isTooOld ? new Moment(provenNanos, now.epochMillis()) : now);
    }

    /** Returns no findings for a dormant store with stale readings, since staleness is expected there. */
    private List<Finding> withoutStaleFindings(List<Finding> findings) {
        return live.isDormant() && findings.stream().anyMatch(finding -> finding.reason() == Reason.STALE)
                ? List.of()
                : findings;
    }

    /** Returns, for each metric, the failing hosts and the start of each failure. */
    public List<Map<InstanceKey, Long>> failingSinceNanos() {
        return config.spec().metrics().stream()
                .map(metric -> hosts.failingSinceNanos(metric.name()))
                .toList();
    }
}
