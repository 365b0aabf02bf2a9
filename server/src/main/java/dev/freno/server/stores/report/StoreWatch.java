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
 * Looks at a store as its checks do, and keeps what people want to know of it: since when hosts fail, since when it refuses writes, and tells who
 * listens. Nothing is decided by that. Guarded by the store's lock.
 */
public final class StoreWatch {
    private final StoreConfig config;
    private final LiveStore live;
    private final StoreListener listener;
    private HostWatch hosts;
    private RefusalWatch refusals;

    /** Whether checks are answered by this store: until then another one of the same name is watched. */
    private boolean isServed = true;

    private @Nullable StoreState seen;
    private boolean wasAwaited;
    /** When time alone makes a refusal of what was seen. */
    private long turnsAtNanos = Long.MAX_VALUE;

    public StoreWatch(StoreConfig config, LiveStore live, StoreListener listener, Events events) {
        this.config = config;
        this.live = live;
        this.listener = listener;
        this.hosts = new HostWatch(events);
        this.refusals = new RefusalWatch(events);
    }

    /** Another store answers checks until {@link #succeed}. */
    public void awaitTurn() {
        isServed = false;
    }

    /** Goes on where that of the store before has come to, which ends. With the locks of both. */
    public void succeed(StoreWatch before) {
        hosts = before.hosts;
        refusals = before.refusals;
        before.isServed = false;
        isServed = true;
        seen = null;
        if (!live.key().equals(before.live.key())) {
            refusals.publishAgain();
        }
    }

    public void leadershipChanged() {
        refusals.publishAgain();
        seen = null;
    }

    public void fellAsleep() {
        refusals.fellAsleep();
        live.refuses(refusals.refusal());
    }

    /** All that have values; others are forgotten. */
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
     * Takes note of what a check finds now; cheap if that is what it found before.
     *
     * @param leads whether this node does, which publishes when a store begins to refuse writes
     */
    public void observe(boolean leads, Moment now) {
        StoreState state = live.state();
        // After a time in which hosts were asked rarely, checks wait for new readings, and so does this.
        boolean isAwaited = live.isDormant() || (leads && live.readings().isForAll());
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
        listener.observe(present(verdict.findings()));
    }

    /**
     * What a check finds now. While another node leads, or did until a moment ago, hosts are asked rarely. That readings are too old to prove
     * anything is no refusal then.
     */
    private Verdict.Measured verdict(Moment now) {
        StoreState state = live.state();
        long provenNanos = state.unprovenAtNanos() - 1;
        boolean isTooOld = live.readings().isForAll() && now.nanos() > provenNanos;
        return Checker.verdict(state, isTooOld ? new Moment(provenNanos, now.epochMillis()) : now);
    }

    /** That a dormant store has an old value says nothing about it. */
    private List<Finding> present(List<Finding> findings) {
        return live.isDormant() && findings.stream().anyMatch(finding -> finding.reason() == Reason.STALE)
                ? List.of()
                : findings;
    }

    /** For each metric the hosts that give no value, and since when. */
    public List<Map<InstanceKey, Long>> failingSinceNanos() {
        return config.spec().metrics().stream()
                .map(metric -> hosts.failingSinceNanos(metric.name()))
                .toList();
    }
}
