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

/** What people want to know of a store beside the readings of its hosts. Guarded by the store's lock. */
record ReportDetails(StoreConfig config, Servers servers, ProbeIntervals pace, Moments moments) {
    private static final double NANOS = 1e9;

    /** A server that is asked again sooner needs no word of that. */
    private static final long SOON_NANOS = Duration.ofMinutes(1).toNanos();

    /**
     * What is known of each host, with more in the text of each failure. Of a dormant store, with the least lags that
     * the hosts can have had: a primary that is asked rarely makes a lag by position look longer.
     */
    List<List<HostReading>> readable(List<List<HostReading>> hosts, boolean isDormant) {
        Moment now = moments.now();
        return IntStream.range(0, hosts.size())
                .mapToObj(metric -> {
                    double error = isDormant && ServerSettings.isByPosition(config, metric)
                            ? pace.interval().toNanos() / NANOS
                            : 0;
                    return hosts.get(metric).stream()
                            .map(host -> isNoReplica(host, metric) ? with(host, null) : readable(host, error, now))
                            .toList();
                })
                .toList();
    }

    /** Whether it was a replica when it last had a value, and is the primary now. */
    private boolean isNoReplica(HostReading host, int metric) {
        return host.status() == HostStatus.PRIMARY
                && config.spec().metrics().get(metric).ask() == Ask.REPLICAS;
    }

    /** @param error by how many seconds the lag may be too long */
    private HostReading readable(HostReading host, double error, Moment now) {
        return switch (host.reading()) {
            case Failure failure -> {
                String more = more(host.host(), now);
                yield more == null
                        ? host
                        : with(
                                host,
                                new Failure(failure.kind(), failure.why().within("", "; " + more), failure.atNanos()));
            }
            case Value lag
            when error > 0 && !lag.mayJump() ->
                with(host, new Value(Math.max(0, lag.value() - error), lag.atNanos(), false, lag.note()));
            case Value value -> host;
            case null -> host;
        };
    }

    private static HostReading with(HostReading host, @Nullable Reading latest) {
        return new HostReading(
                host.host(), host.status(), host.sinceNanos(), latest, host.graceUntilNanos(), host.trend());
    }

    private @Nullable String more(InstanceKey host, Moment now) {
        Server server = servers.asked().get(host);
        // If freno has a way to the replicas only, nothing can be known of what the primary alone knows.
        boolean isClosed = server != null
                && server.state() == null
                && server.failure() != null
                && server.failure().kind().isRefusal()
                && !servers.listed().contains(host);
        String next = nextLogin(host, now);
        return isClosed
                ? "if it never will, set Watch for the metrics of the primary" + (next == null ? "" : "; " + next)
                : next;
    }

    private @Nullable String nextLogin(InstanceKey host, Moment now) {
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
