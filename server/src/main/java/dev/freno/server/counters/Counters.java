package dev.freno.server.counters;

import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.group.Group;
import dev.freno.server.net.Worker;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.Stores;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/** Holds all counters and health records that a node keeps about itself. Thread-safe. */
public final class Counters implements AutoCloseable {
    /**
     * How often to sample whether the group has a leader. A failover may be over before the metrics are next scraped.
     */
    static final Duration LEADER_TICK = Duration.ofMillis(100);

    /** The result of reading the configuration again. */
    public enum Reload {
        APPLIED,
        /** The reloaded configuration is invalid, so the node keeps its previous configuration. */
        REFUSED
    }

    private final Group group;
    private final Moments moments;
    private final Worker worker;
    private final CheckCounters checks;
    private final HealthMonitor health;
    private final ProbeMeters probes = new ProbeMeters();
    private final HostCheckMeters hostChecks = new HostCheckMeters();
    private final HttpMeters http = new HttpMeters();
    private final ForwardMeters forwards = new ForwardMeters();
    private final RecentApps recentApps;
    private final Latency checkLatency = new Latency();
    private final Latency commitLatency = new Latency();
    private final Counts<Reload> reloads = new Counts<>(Reload.class);
    private final LongAdder leadershipChanges = new LongAdder();
    private final LongAdder withoutLeaderNanos = new LongAdder();
    private long lookedForLeaderNanos;

    public Counters(Stores stores, Checker checker, Group group, Moments moments) {
        this.group = group;
        this.moments = moments;
        this.worker = new Worker("freno-counters", moments);
        this.lookedForLeaderNanos = moments.now().nanos();
        this.checks = new CheckCounters(stores);
        this.health = new HealthMonitor(stores, checker, checks, moments);
        this.recentApps = new RecentApps(moments);
    }

    /** Starts the periodic tasks: health checks, leader sampling and eviction of idle apps. Call this method once. */
    public void start() {
        worker.repeatAfter(HealthMonitor.INTERVAL, () -> health.tick(moments.now()));
        worker.repeatAfter(LEADER_TICK, () -> sampleLeader(moments.now()));
        worker.repeatAfter(
                CheckCounters.REVIEW, () -> checks.review(moments.now().nanos()));
    }

    /**
     * Adds the time since the previous call to the leaderless time, if no leader is known now. Call from one thread
     * only.
     */
    void sampleLeader(Moment now) {
        if (group.status().leader() == null) {
            withoutLeaderNanos.add(now.nanos() - lookedForLeaderNanos);
        }
        lookedForLeaderNanos = now.nanos();
    }

    /** Updates the counters and the health records after the set of stores has changed. */
    public void storesChanged() {
        checks.storesChanged();
        health.storesChanged();
    }

    /** Counts one change of this node's role, from follower to leader or back. */
    public void leadershipChanged() {
        leadershipChanges.increment();
    }

    public long leadershipChanges() {
        return leadershipChanges.sum();
    }

    /** Returns the total time during which this node has had no known leader. */
    public Duration withoutLeader() {
        return Duration.ofNanos(withoutLeaderNanos.sum());
    }

    public CheckCounters checks() {
        return checks;
    }

    public ProbeMeters probes() {
        return probes;
    }

    public HostCheckMeters hostChecks() {
        return hostChecks;
    }

    public HttpMeters http() {
        return http;
    }

    public ForwardMeters forwards() {
        return forwards;
    }

    /** Returns the latency of a sample of checks, measured from reading the request until sending the response. */
    public Latency checkLatency() {
        return checkLatency;
    }

    /** Returns the latency of commands, measured from their proposal to the group until their commit. */
    public Latency commitLatency() {
        return commitLatency;
    }

    public Counts<Reload> reloads() {
        return reloads;
    }

    public RecentApps recentApps() {
        return recentApps;
    }

    public HealthMonitor health() {
        return health;
    }

    /** Writes all counters of the node to the metrics, except for latencies. */
    public void addTo(MetricWriter metrics) {
        checks.addTo(metrics);
        probes.addTo(metrics);
        hostChecks.addTo(metrics);
        http.addTo(metrics);
        forwards.addTo(metrics);
        reloads.addTo(metrics, "freno_config_reloads_total");
        metrics.add("freno_group_leadership_changes_total", leadershipChanges.sum());
        metrics.add("freno_group_without_leader_seconds_total", withoutLeaderNanos.sum() / 1e9);
    }

    @Override
    public void close() {
        worker.close(Duration.ZERO);
    }
}
