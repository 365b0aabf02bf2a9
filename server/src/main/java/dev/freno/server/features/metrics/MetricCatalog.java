package dev.freno.server.features.metrics;

import dev.freno.server.counters.CheckCounters;
import dev.freno.server.counters.HostCheckMeters;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Defines every metric of a node, one per line: {@code name | labels | key in /debug/vars | meaning}. {@code /metrics},
 * {@code /debug/vars} and {@code docs/metrics.md} all follow this catalog.
 *
 * <p>Names that end in {@code _total} are counters, and the others are gauges. In a {@code /debug/vars} key, labels
 * appear in angle brackets, and {@code mysql.<store>} stands for the store's type and name. {@link MetricSamples#debugVars}
 * explains how labels that a key omits are aggregated.
 */
final class MetricCatalog {
    private static final String OF_THE_CORE = """
            freno_checks_total | app, store, outcome | | Checks answered, for %d apps and %d pairs of app and store; \
            outcome is allowed, refused, or failed for the status 500. The app `freno` is freno's own check.
            freno_checks_waiting | | checks.waiting | Checks with a `wait` that are not answered yet; \
            `freno_checks_total` counts them when they are.
            freno_verdicts_total | reason | | Checks answered, by the reason in their body.
            freno_store_value | store, metric | aggregated.mysql.<store> | The aggregated value that checks see; \
            NaN without a fresh one.
            freno_store_threshold | store, metric | | The value above which checks are refused, unless the metric is only watched.
            freno_store_load | store, metric | | How near the metric is to its threshold: 0 is idle. Above 1, writes \
            are refused or about to be, unless the metric is only watched. NaN without a fresh value.
            freno_store_refuses | store, reason | | 1 while the store refuses writes, otherwise 0; one reason at a time. \
            Absent while the store is dormant.
            freno_host_value | store, metric, host | | The newest value of each host, %d at most, including hosts that are \
            left out; NaN without a fresh one.
            freno_store_seconds_since_healthy | store | check.mysql.<store>.seconds_since_healthy | Whole seconds since \
            freno's own check of the store was last allowed, or since the node began to watch it.
            freno_check_latency_seconds | le | | From a check's arrival to its answer, in one of 64 checks without `wait`; includes \
            asking the leader and waking a dormant store.
            freno_probes_total | | probes.total | Probes that ended, well or not.
            freno_probe_latency_seconds | quantile | | From query to answer, in successful probes of the last five minutes.
            freno_probe_failures_total | kind | probes.error | Probes that brought no usable number.
            freno_inventory_hosts | store | inventory.mysql.<store>.hosts | Hosts that the source last named, \
            including those that the last answer lacks and freno keeps.
            freno_inventory_age_seconds | store | inventory.mysql.<store>.age-seconds | Since the store's source last \
            answered; NaN before.
            freno_inventory_failing | store | inventory.mysql.<store>.failing | 1 while the latest question to the source \
            has failed, otherwise 0.
            freno_host_checks_total | result | httpcheck.<result> | HTTP checks of hosts; result is the status, other \
            beyond %d statuses, error without an answer, skip in a store without such checks.
            freno_throttles | | throttles | Throttle rules in force.
            freno_throttle_ratio | app, store_name | | The share of checks that a throttle refuses, of %d throttles; \
            store_name is empty for all stores.
            freno_throttle_set_timestamp_seconds | app, store_name | | When the newest command set the rule, in Unix time.
            freno_throttle_end_timestamp_seconds | app, store_name | | When the rule ends, in Unix time; \
            +Inf for never.
            freno_exemptions | | exemptions | Exemptions in force: apps that may write although a store is behind.
            freno_exemption_end_timestamp_seconds | app, store_name | | When the exemption ends, in Unix time.
            freno_skipped_hosts | | skipped-hosts | Hosts skipped by operators.
            freno_stores_dormant | | stores.dormant | Stores whose hosts are probed every `DormantProbeMillis`, because \
            no client asks about them. Only the number of the leader means anything.
            freno_group_leading | | consensus.is_leader | 1 while this node may answer for its group, otherwise 0.
            freno_group_healthy | | consensus.is_healthy | 1 while this node knows a leader, or reaches \
            its MySQL backend, otherwise 0.
            freno_group_forced | | consensus.is_forced | 1 while this node answers as leader because an operator forced \
            it to, otherwise 0.
            freno_group_clock_difference_seconds | | | By how much the clock of another node differs from this one's, \
            the most of all; 0 with a MySQL backend, where nodes do not compare their clocks.
            freno_group_leadership_changes_total | | consensus.leadership-changes | How often this node began or ceased \
            to lead.
            freno_group_without_leader_seconds_total | | | Time in which this node knew no leader.
            freno_group_commit_latency_seconds | le | | From a command's arrival at its group until it is in force.
            freno_http_answers_total | status | http.answers.<status> | HTTP answers, checks among them.
            freno_http_connections | | http.connections | Open connections of clients.
            freno_http_connections_cut_total | | http.connections.cut | Connections cut because the client was silent or \
            too slow, or took too much.
            freno_http_handler_failures_total | | http.handler-failures | Requests answered 500 because of a bug in freno.
            freno_forwarded_requests_total | kind, outcome | forwarded.<kind>.<outcome> | Checks and commands passed to \
            the leader; outcome is answered, done_here (this node had come to lead), no_leader, busy (too many at once) or \
            unknown (sent, and no answer came).
            freno_forwarded_pending | | forwarded.pending | Checks and commands on their way to the leader.
            freno_config_reloads_total | result | config.reloads.<result> | Reloads of the configuration; result is \
            applied, or refused because of errors.
            freno_build_info | version, commit | | Always 1; the labels name the build.
            """.formatted(
                    CheckCounters.MAX_APPS,
                    CheckCounters.MAX_PAIRS,
                    StoreSamples.MAX_HOSTS,
                    HostCheckMeters.MAX_STATUSES,
                    Metrics.MAX_RULES);

    private final List<Metric> metrics;
    private final Map<String, Metric> byName;

    /**
     * Builds the catalog of exported metrics from the definitions of the server's core and of its features.
     *
     * @param ofFeatures the catalog lines that the features contribute
     */
    MetricCatalog(List<String> ofFeatures) {
        metrics = Stream.concat(Stream.of(OF_THE_CORE), ofFeatures.stream())
                .flatMap(String::lines)
                .map(line -> line.split(" *\\| *", -1))
                .map(cell -> new Metric(
                        cell[0], cell[1].isEmpty() ? List.of() : List.of(cell[1].split(", ")), cell[2], cell[3]))
                .toList();
        byName = metrics.stream().collect(Collectors.toMap(Metric::name, Function.identity()));
    }

    List<Metric> metrics() {
        return metrics;
    }

    /**
     * The definition of one exported metric.
     *
     * @param name the Prometheus name; a latency also has a second series that ends in {@code _max}
     * @param var the key in {@code /debug/vars}, or empty if the metric does not appear there
     * @param meaning the help text, in Markdown
     */
    record Metric(String name, List<String> labels, String var, String meaning) {
        String help() {
            return meaning.replace("`", "");
        }
    }

    Metric of(String name) {
        Metric metric = byName.get(name);
        if (metric == null) {
            throw new IllegalArgumentException(name + " is not in the catalog");
        }
        return metric;
    }
}
