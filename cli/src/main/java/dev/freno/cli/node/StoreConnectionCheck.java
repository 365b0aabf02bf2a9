package dev.freno.cli.node;

import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.core.check.SessionCount;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.server.EmbeddedNode;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.http.check.RefusalCauseAndRemedy;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import dev.freno.server.stores.report.StoreReport;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Polls the probe results of one store for {@link DatabaseConnectionCheck}, and prints what they show. */
final class StoreConnectionCheck {
    static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The wait for a further value. Timeouts are counted in polls, so that they last longer while this process lacks CPU. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The first round of host discovery can wait for several logins in a row, and for the rounds of other stores. */
    private static final Duration DISCOVERY_TIMEOUT = Duration.ofMinutes(1);

    /**
     * The readings must be complete twice, at least this far apart. The first values can date from before freno has found
     * the whole topology, such as the primary above a relay.
     */
    private static final Duration SETTLING_TIME = Duration.ofSeconds(1);

    private final StoreConfig config;
    private long settledAtNanos = Long.MAX_VALUE;
    private int pollsWithoutProgress;
    private long mostValues = -1;

    /** The report by which the store is judged; null while the store is still polled. */
    private @Nullable StoreReport result;

    private @Nullable ReplicationFindings findings;

    StoreConnectionCheck(StoreConfig config) {
        this.config = config;
    }

    StoreConfig config() {
        return config;
    }

    boolean hasCapacity() {
        return config.spec().policy().turns().capacity() > 0;
    }

    boolean hasResult() {
        return result != null;
    }

    void poll(EmbeddedNode node) {
        StoreReport report = node.storeReport(config.spec().key());
        boolean isDiscovering = isPending(report.inventory());
        boolean isComplete = haveAllHostsReported(report);
        long values = isDiscovering ? -1 : countValues(report);
        pollsWithoutProgress = isComplete || values > mostValues ? 0 : pollsWithoutProgress + 1;
        mostValues = Math.max(mostValues, values);
        long nowNanos = System.nanoTime();
        if (isComplete) {
            settledAtNanos = Math.min(settledAtNanos, nowNanos + SETTLING_TIME.toNanos());
        }

        Duration timeout = isDiscovering ? DISCOVERY_TIMEOUT : findProbeTimeout(report);
        if ((isComplete && nowNanos >= settledAtNanos) || pollsWithoutProgress >= timeout.dividedBy(POLL_INTERVAL)) {
            result = report;
            findings = node.findings(config.spec().key());
            node.suspend(config.spec().key());
        }
    }

    /** A server that hangs has no reading, and so no failure, until the store's {@code ProbeDeadlineMillis} has passed. */
    private Duration findProbeTimeout(StoreReport report) {
        boolean hasFailure = allReadings(report).anyMatch(host -> host.reading() instanceof Failure);
        return hasFailure ? TIMEOUT : TIMEOUT.plus(config.probe().deadline());
    }

    /** Returns whether the store works. */
    boolean printResult(PrintWriter out) {
        boolean isFine = printProbeResults(Objects.requireNonNull(result), out);
        printFoundReplicas(out);
        return isFine;
    }

    private static long countValues(StoreReport store) {
        return Stream.concat(allReadings(store), store.reportedReplicas().stream())
                .filter(host -> host.reading() instanceof MetricReading.Value)
                .count();
    }

    private static boolean isPending(DiscoveryStatus discovery) {
        return discovery.confirmedAtNanos() == null && !discovery.isFailing();
    }

    /** Returns why a store has no servers. */
    static String explainMissingServers(DiscoveryStatus discovery) {
        if (isPending(discovery)) {
            return "its host discovery (" + discovery.source() + ") has not finished within "
                    + DISCOVERY_TIMEOUT.toSeconds()
                    + " seconds. Check that this machine is not overloaded, and try again";
        }
        return Objects.requireNonNullElse(
                discovery.failure(), "its host discovery (" + discovery.source() + ") lists none");
    }

    /** Prints the replicas that a MySQL store has found from its seeds, which its configuration does not show. */
    private void printFoundReplicas(PrintWriter out) {
        StoreKey key = config.spec().key();
        if (findings != null && key.type().equals("mysql")) {
            findings.replicas().stream()
                    .sorted()
                    .forEach(replica -> out.println(key + ": " + replica + " counts as a replica"));
        }
    }

    /** Whether each server that is not ignored has returned a metric value. A server without one may only be slow. */
    private boolean haveAllHostsReported(StoreReport store) {
        return store.inventory().hosts() > 0
                && findCapacityProblem(store) == null
                && store.hosts().stream().noneMatch(List::isEmpty)
                && allReadings(store)
                        .filter(host -> !isIgnoredAndUnread(host))
                        // A MySQL primary has no lag, so there is no value to wait for.
                        .filter(host -> host.status() != HostStatus.PRIMARY || host.reading() != null)
                        .allMatch(host -> host.reading() instanceof MetricReading.Value);
    }

    private boolean printProbeResults(StoreReport store, PrintWriter out) {
        String name = store.state().spec().key().toString();
        long hosts = store.inventory().hosts() - countIgnoredServers(store);
        List<String> errors = new ArrayList<>();
        if (store.inventory().hosts() == 0) {
            errors.add(name + " has no servers: " + explainMissingServers(store.inventory()));
        } else if (hosts <= 0) {
            errors.add(name + " has only servers that are in IgnoreHosts");
        }
        describeFailures(store).forEach((host, why) -> errors.add(name + ": " + host + ": " + why));
        String unread = findMetricWithoutPrimary(store);
        if (unread != null && errors.isEmpty()) {
            errors.add(name + ": no server has returned the metric '" + unread + "', because freno cannot tell which"
                    + " server is the primary. Check that freno can reach the servers and log in to them, and that"
                    + " the store lists only one primary.");
        }
        String uncounted = findCapacityProblem(store);
        if (uncounted != null && errors.isEmpty()) {
            errors.add(
                    name + " has a capacity, but its primary's sessions cannot be counted, because " + uncounted + ".");
        }

        errors.forEach(error -> out.println("error: " + error));
        if (errors.isEmpty()) {
            out.println(name + ": " + hosts + (hosts == 1 ? " server answers" : " servers answer"));
        }
        for (HostReading replica : store.reportedReplicas()) {
            out.println(name + ": " + replica.host() + " counts as a replica"
                    + (replica.reading() instanceof MetricReading.Value lag
                            ? ", and is " + DisplayFormat.valueWithUnit(lag.value(), "s") + " behind"
                            : ""));
        }
        store.replicaWarnings().forEach(warning -> out.println("warning: " + name + ": " + warning));
        return errors.isEmpty();
    }

    /** Returns why the store's capacity lacks a count of sessions, with the remedy; null if it has one, or needs none. */
    private @Nullable String findCapacityProblem(StoreReport store) {
        if (!hasCapacity()) {
            return null;
        }
        return switch (store.state().sessions()) {
            case SessionCount.Counted _ -> null;
            case SessionCount.Failed(String problem) -> problem;
            case SessionCount.Pending _ -> "a server has not answered within " + TIMEOUT.toSeconds() + " seconds";
        };
    }

    private static Stream<HostReading> allReadings(StoreReport store) {
        return store.hosts().stream().flatMap(List::stream);
    }

    private boolean isIgnoredAndUnread(HostReading host) {
        return config.ignoresHost(host.host()) && host.reading() == null;
    }

    private long countIgnoredServers(StoreReport store) {
        return allReadings(store).collect(Collectors.groupingBy(HostReading::host)).values().stream()
                .filter(readings -> readings.stream().allMatch(host -> isIgnoredAndUnread(host)))
                .count();
    }

    /** Returns the cause and the remedy of each server's first failed probe, sorted by server. */
    private static Map<String, String> describeFailures(StoreReport store) {
        Map<String, String> failures = new TreeMap<>();
        for (HostReading host : allReadings(store).toList()) {
            if (host.reading() instanceof Failure failure) {
                RefusalCauseAndRemedy advice = failure.cause() == null
                        ? RefusalCauseAndRemedy.of(failure.kind())
                        : RefusalCauseAndRemedy.of(failure.cause());
                failures.putIfAbsent(
                        host.host().toString(),
                        failure.kind().description() + " (" + failure.detail() + "). "
                                + advice.adaptToSkipOf(host.host(), store).remedyAsPlainText());
            }
        }
        return failures;
    }

    /** Returns the name of a metric that is read from the primary, but was not probed on any server; otherwise null. */
    private static @Nullable String findMetricWithoutPrimary(StoreReport store) {
        List<MetricSpec> metrics = store.state().spec().metrics();
        for (int metric = 0; metric < metrics.size(); metric++) {
            List<HostReading> hosts = store.hosts().get(metric);
            if (metrics.get(metric).probeTarget() == MetricSpec.ProbeTarget.PRIMARY
                    && !hosts.isEmpty()
                    && hosts.stream().allMatch(host -> host.reading() == null)) {
                return metrics.get(metric).name();
            }
        }
        return null;
    }
}
