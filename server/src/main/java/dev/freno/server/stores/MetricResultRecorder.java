package dev.freno.server.stores;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.lag.HeartbeatLagExplainer;
import dev.freno.server.stores.lag.ReplicationLag;
import dev.freno.server.stores.probe.DatabaseSession.StandbyOrSlotReading;
import dev.freno.server.stores.probe.ProbeObserver;
import dev.freno.server.stores.probe.ProbeRequest;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.schedule.ProbePlan;
import dev.freno.server.stores.schedule.StoreSchedule;
import dev.freno.server.stores.servers.ProbedServer;
import dev.freno.server.stores.servers.ProbedServers;
import dev.freno.server.topology.ServerStatus;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Turns the result of a probe into the reading of a metric, and schedules that metric's next probe. Has no state of its own,
 * and requires the store's lock.
 */
record MetricResultRecorder(
        StoreConfig config,
        ProbedServers servers,
        StoreSchedule schedule,
        ReplicationLag lags,
        ReadingPublisher publisher,
        ProbeObserver probeCounts) {
    /** The share of a lag threshold that may pass between two probes. The rest is left for a slow response. */
    private static final double MAX_INTERVAL_SHARE = 0.6;

    void recordMetric(
            ProbedServer server, ProbeRequest request, @Nullable MetricReading reading, long askedNanos, Moment now) {
        acceptReading(
                server, request.metric(), lags.validateReading(server, request, reading, askedNanos), askedNanos, now);
    }

    /** Computes and records the lag metrics that are due, from a server's new replication status. */
    void recordLags(ProbedServer server, ServerStatus state, long askedNanos, Moment now) {
        lags.recordBinlogEnd(server, state, askedNanos, now.nanos());
        for (int metric : servers.scheduler().lagMetricsDueForUpdate(server, askedNanos)) {
            MetricReading lag = lags.computeLag(server, metric, state, askedNanos, now.nanos());
            acceptReading(server, metric, lag, askedNanos, now);
        }
    }

    private void acceptReading(
            ProbedServer server, int metric, @Nullable MetricReading reading, long askedNanos, Moment now) {
        // The lag of a primary without replicas is always 0.
        boolean hasTrend = !ServerSettings.measuresLagByPosition(config, metric)
                || !servers.roles().isPrimary(server.key)
                || !servers.roles().primariesOf().isEmpty();
        ProbePlan plan = schedule.plan(now.nanos());
        boolean needsTrend = hasTrend && plan.followsTrend();
        long intervalNanos = metricIntervalNanos(plan, metric, needsTrend);
        server.schedule.scheduleAfterProbe(metric, reading, askedNanos, now.nanos(), intervalNanos, needsTrend);
        if (reading instanceof Value) {
            probeCounts.countSuccess(now.nanos() - askedNanos);
        } else if (reading instanceof Failure failure) {
            probeCounts.countFailure(failure.kind());
        }
        boolean counts = reading instanceof Failure
                ? servers.targets().doesServerOutageFailMetric(server.key, metric)
                : servers.targets().isProbedForMetric(server.key, metric);
        if (reading != null && counts) {
            if (ServerSettings.measuresLagByPosition(config, metric)) {
                server.recordPrimariesUsedForLag(servers.topology().current().lagBaselineOf(server.key));
            }
            MetricSpec spec = config.databaseMetrics().get(metric);
            publisher.recordReading(
                    server.key, metric, new HeartbeatLagExplainer(servers).explainLag(server, spec, reading), now);
        }
    }

    /** A paced job needs fresh lag values, and a position is cheap to read, so the metric's minimum pause yields to a trend. */
    private long metricIntervalNanos(ProbePlan plan, int metric, boolean needsTrend) {
        return needsTrend && ServerSettings.measuresLagByPosition(config, metric)
                ? plan.metricNanos()
                : Math.max(
                        plan.metricNanos(),
                        ServerSettings.of(config).minProbeInterval(metric).toNanos());
    }

    /** Records the readings that a primary has reported for its consumers, such as replication slots. */
    void recordStandbysAndSlots(
            ProbedServer primary,
            int metric,
            Map<InstanceKey, StandbyOrSlotReading> latest,
            long askedNanos,
            Moment now) {
        long restNanos = latest.isEmpty()
                ? intervalWithoutConsumersNanos(config.databaseMetrics().get(metric))
                : 0;
        ProbePlan plan = schedule.plan(now.nanos());
        long intervalNanos = Math.max(metricIntervalNanos(plan, metric, plan.followsTrend()), restNanos);
        Value answered = new Value(0, askedNanos);
        // The primary's own value of 0 would pause the probes for longer than a waking check waits for the standbys.
        boolean isWaking = schedule.needsAllReadingsAgain();
        primary.schedule.scheduleAfterProbe(
                metric, isWaking ? null : answered, askedNanos, now.nanos(), intervalNanos, plan.followsTrend());
        probeCounts.countSuccess(now.nanos() - askedNanos);
        if (servers.targets().isProbedForMetric(primary.key, metric)) {
            publisher.recordConsumersOfPrimary(primary.key, metric, latest, now);
            publisher.recordReading(primary.key, metric, answered, now);
        }
    }

    /**
     * Returns the longer probe interval for a primary without standbys or slots. One that appears between two probes cannot
     * be far behind yet. Checks add the age of a reading to a lag, so even a lag of 0 must be read again before its age
     * reaches the threshold.
     */
    private static long intervalWithoutConsumersNanos(MetricSpec metric) {
        double limitNanos =
                metric.isTimeLagMetric() ? metric.threshold() * MAX_INTERVAL_SHARE * 1e9 : Double.POSITIVE_INFINITY;
        return (long) Math.min(metric.freshnessNanos() / 3.0, limitNanos);
    }

    /** Marks each metric of a disconnected server as failed, unless the metric has a cached value that is still valid. */
    void recordOutage(ProbedServer server, Failure failure, Moment now) {
        for (int metric = 0; metric < config.databaseMetrics().size(); metric++) {
            if (servers.targets().doesServerOutageFailMetric(server.key, metric)
                    && !server.schedule.isReadingCached(metric, now.nanos())) {
                publisher.recordReading(server.key, metric, failure, now);
            }
        }
        markPrimaryOnlyMetricsFailed(server, failure, now);
    }

    /**
     * Records a failure for each primary-only metric when freno cannot determine whether the store's single host is a
     * primary, so that checks can report the reason. No event is published, because the host may turn out to be a
     * replica.
     */
    void markPrimaryOnlyMetricsFailed(ProbedServer server, Failure why, Moment now) {
        for (int metric = 0; metric < config.databaseMetrics().size(); metric++) {
            if (servers.targets().lacksKnownPrimaryForMetric(server.key, metric)
                    && !server.schedule.isReadingCached(metric, now.nanos())) {
                publisher.recordFailureWithoutEvent(server.key, metric, why, now);
            }
        }
    }
}
