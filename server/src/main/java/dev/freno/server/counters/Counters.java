package dev.freno.server.counters;

import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.group.Group;
import dev.freno.server.net.Worker;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.Stores;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/** All that a node counts and remembers about itself. Thread-safe. */
public final class Counters implements AutoCloseable {
    /** How often to look whether a leader is known: a change of leadership may be over before anybody reads the metrics. */
    static final Duration LEADER_TICK = Duration.ofMillis(100);

    /** The result of reading the configuration again. */
    public enum Reload {
        APPLIED,
        /** What was read is wrong: the node goes on as before. */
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

    /** Begins the health checks, and all else that has to be done again and again; once. */
    public void start() {
        worker.repeatAfter(HealthMonitor.INTERVAL, () -> health.tick(moments.now()));
        worker.repeatAfter(LEADER_TICK, () -> lookForLeader(moments.now()));
        worker.repeatAfter(
                CheckCounters.REVIEW, () -> checks.review(moments.now().nanos()));
    }

    /** Counts the time since the last call if there is no leader now; on one thread. */
    void lookForLeader(Moment now) {
        if (group.status().leader() == null) {
            withoutLeaderNanos.add(now.nanos() - lookedForLeaderNanos);
        }
        lookedForLeaderNanos = now.nanos();
    }

    /** The stores are other ones than before. */
    public void storesChanged() {
        checks.storesChanged();
        health.storesChanged();
    }

    /** Counts that this node began or ceased to lead. */
    public void leadershipChanged() {
        leadershipChanges.increment();
    }

    public long leadershipChanges() {
        return leadershipChanges.sum();
    }

    /** How long this node has known no leader, in all. */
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

    /** Of one in so many checks, from the first look at it until its answer is on its way. */
    public Latency checkLatency() {
        return checkLatency;
    }

    /** Of commands, from proposing them to the group until they are committed. */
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

    /** Adds what is counted, but for latencies. */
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
