package dev.freno.server.stores;

import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.probe.ProbeIntervals;
import dev.freno.server.stores.probe.ServerSettings;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Prepares the readings of a store's hosts for reports, and adds advice to failures. Guarded by the store's lock. */
record HostReportBuilder(StoreConfig config, ProbedServers servers, ProbeIntervals intervals, TimeSource moments) {
    private static final double NANOS_PER_SECOND = 1e9;

    /** A report mentions the time of the next login attempt only if that attempt is at least this far away. */
    private static final long MIN_REPORTED_LOGIN_DELAY_NANOS =
            Duration.ofMinutes(1).toNanos();

    /**
     * Returns the readings of all hosts, with advice added to each failure. For a dormant store, each lag is reduced by
     * the probe interval, because rare probes of the primary make the measured lag look longer.
     */
    List<List<HostReading>> annotateReadings(List<List<HostReading>> hosts, boolean isDormant) {
        Moment now = moments.now();
        return IntStream.range(0, hosts.size())
                .mapToObj(metric -> {
                    double overestimateSeconds = isDormant && ServerSettings.measuresLagByPosition(config, metric)
                            ? intervals.baseInterval().toNanos() / NANOS_PER_SECOND
                            : 0;
                    return hosts.get(metric).stream()
                            .map(host -> isReplicaMetricOnPrimary(host, metric)
                                    ? withReading(host, null)
                                    : annotateReadings(host, overestimateSeconds, now))
                            .toList();
                })
                .toList();
    }

    /**
     * Returns whether a replica-only metric, such as lag, belongs to a host that is now the primary. Reports hide the
     * value that the host had before its promotion.
     */
    private boolean isReplicaMetricOnPrimary(HostReading host, int metric) {
        return host.status() == HostStatus.PRIMARY
                && config.spec().metrics().get(metric).probeTarget() == ProbeTarget.REPLICAS;
    }

    /** @param overestimateSeconds the number of seconds by which the measured lag may be too high */
    private HostReading annotateReadings(HostReading host, double overestimateSeconds, Moment now) {
        return switch (host.reading()) {
            case Failure failure
            when failure.cause() == null && isFormerPrimaryThatIsDown(host.host()) ->
                withReading(
                        host,
                        new Failure(
                                failure.kind(),
                                new ReadingExplanation(failure.detail(), KnownProblem.FORMER_PRIMARY_DOWN),
                                failure.atNanos()));
            case Failure failure -> {
                String advice = adviceForFailure(host.host(), now);
                yield advice == null
                        ? host
                        : withReading(
                                host,
                                new Failure(
                                        failure.kind(),
                                        failure.why().withPrefixAndSuffix("", "; " + advice),
                                        failure.atNanos()));
            }
            case Value lag
            when overestimateSeconds > 0 && !lag.mayJump() && !lag.isLowerBound() ->
                withReading(
                        host,
                        new Value(Math.max(0, lag.value() - overestimateSeconds), lag.atNanos(), false, lag.note()));
            case Value value -> host;
            case null -> host;
        };
    }

    private boolean isFormerPrimaryThatIsDown(InstanceKey host) {
        ProbedServer server = servers.probedServers().get(host);
        return server != null && servers.topology().isFormerPrimaryThatIsDown(server, servers.clusterServers());
    }

    private static HostReading withReading(HostReading host, @Nullable MetricReading latest) {
        return new HostReading(
                host.host(), host.status(), host.sinceNanos(), latest, host.graceUntilNanos(), host.trend());
    }

    private @Nullable String adviceForFailure(InstanceKey host, Moment now) {
        ProbedServer server = servers.probedServers().get(host);
        // If the primary is not among the store's hosts, it may never accept freno's login, and its metrics can never
        // be read. Advise the operator to set the Watch option, so that these metrics do not refuse checks.
        boolean deniesLogin = server != null
                && server.replicationStatus() == null
                && server.connectionFailure() != null
                && server.connectionFailure().kind().isLoginRefused()
                && !servers.discoveredHosts().contains(host);
        String next = describeNextLoginAttempt(host, now);
        return deniesLogin
                ? "if freno cannot get access, set Watch for the metrics of the primary"
                        + (next == null ? "" : "; " + next)
                : next;
    }

    private @Nullable String describeNextLoginAttempt(InstanceKey host, Moment now) {
        ProbedServer server = servers.probedServers().get(host);
        long waitNanos =
                server == null || server.connectionFailure() == null ? 0 : server.loop.nextLoginNanos() - now.nanos();
        return waitNanos < MIN_REPORTED_LOGIN_DELAY_NANOS
                ? null
                : "freno logs in again at "
                        + Instant.ofEpochMilli(now.epochMillis())
                                .plusNanos(waitNanos)
                                .plus(1, ChronoUnit.MINUTES)
                                .truncatedTo(ChronoUnit.MINUTES)
                                .atOffset(ZoneOffset.UTC)
                                .toLocalTime()
                        + " UTC, or after "
                        + (config.source() instanceof HostDiscoverySettings.Replication replication
                                        && replication.isFromFlags()
                                ? "a restart"
                                : "freno config reload");
    }
}
