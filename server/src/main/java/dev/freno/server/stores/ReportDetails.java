package dev.freno.server.stores;

import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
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
record ReportDetails(StoreConfig config, Servers servers, ProbeIntervals pace, Moments moments) {
    private static final double NANOS = 1e9;

    /** A report mentions the time of the next login attempt only if that attempt is at least this far away. */
    private static final long SOON_NANOS = Duration.ofMinutes(1).toNanos();

    /**
     * Returns the readings of all hosts, with advice added to each failure. For a dormant store, each lag is reduced by
     * the probe interval, because rare probes of the primary make the measured lag look longer.
     */
    List<List<HostReading>> readable(List<List<HostReading>> hosts, boolean isDormant) {
        Moment now = moments.now();
        return IntStream.range(0, hosts.size())
                .mapToObj(metric -> {
                    double error = isDormant && ServerSettings.isByPosition(config, metric)
                            ? pace.interval().toNanos() / NANOS
                            : 0;
                    return hosts.get(metric).stream()
                            .map(host -> isReplicaMetricOnPrimary(host, metric)
                                    ? withReading(host, null)
                                    : readable(host, error, now))
                            .toList();
                })
                .toList();
    }

    /**
     * Returns whether a host is the primary and the metric applies only to replicas. A reading from the time when that
     * host was a replica is then not shown.
     */
    private boolean isReplicaMetricOnPrimary(HostReading host, int metric) {
        return host.status() == HostStatus.PRIMARY
                && config.spec().metrics().get(metric).ask() == Ask.REPLICAS;
    }

    /** @param error the number of seconds by which the measured lag may be too high */
    private HostReading readable(HostReading host, double error, Moment now) {
        return switch (host.reading()) {
            case Failure failure -> {
                String more = adviceFor(host.host(), now);
                yield more == null
                        ? host
                        : withReading(
                                host,
                                new Failure(failure.kind(), failure.why().within("", "; " + more), failure.atNanos()));
            }
            case Value lag
            when error > 0 && !lag.mayJump() ->
                withReading(host, new Value(Math.max(0, lag.value() - error), lag.atNanos(), false, lag.note()));
            case Value value -> host;
            case null -> host;
        };
    }

    private static HostReading withReading(HostReading host, @Nullable Reading latest) {
        return new HostReading(
                host.host(), host.status(), host.sinceNanos(), latest, host.graceUntilNanos(), host.trend());
    }

    private @Nullable String adviceFor(InstanceKey host, Moment now) {
        Server server = servers.asked().get(host);
        // A replication source that the store does not list may never allow freno's login. The metrics of the primary
        // can then never be read, so advise the operator to set Watch for them.
        boolean isClosed = server != null
                && server.state() == null
                && server.failure() != null
                && server.failure().kind().isRefusal()
                && !servers.listed().contains(host);
        String next = describeNextLogin(host, now);
        return isClosed
                ? "if it never will, set Watch for the metrics of the primary" + (next == null ? "" : "; " + next)
                : next;
    }

    private @Nullable String describeNextLogin(InstanceKey host, Moment now) {
        Server server = servers.asked().get(host);
        long waitNanos = server == null || server.failure() == null ? 0 : server.loop.nextLoginNanos() - now.nanos();
        return waitNanos < SOON_NANOS
                ? null
                : "freno logs in again at "
                        + Instant.ofEpochMilli(now.epochMillis())
                                .plusNanos(waitNanos)
                                .plus(1, ChronoUnit.MINUTES)
                                .truncatedTo(ChronoUnit.MINUTES)
                                .atOffset(ZoneOffset.UTC)
                                .toLocalTime()
                        + " UTC, or after freno config reload";
    }
}
