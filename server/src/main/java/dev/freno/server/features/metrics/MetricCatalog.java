package dev.freno.server.features.metrics;

import dev.freno.server.counters.CheckCounters;
import dev.freno.server.counters.HostHealthCheckMeters;
import dev.freno.server.counters.WaitMeter;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Defines every metric of a node, one per line: {@code name | labels | key in /debug/vars | meaning}. {@code /metrics}
 * and {@code /debug/vars} follow this catalog. The meaning is the metric's {@code HELP}, and its only documentation.
 *
 * <p>Names that end in {@code _total} are counters, and the others are gauges. In a {@code /debug/vars} key, labels
 * appear in angle brackets, and {@code mysql.<store>} stands for the store's type and name. {@link MetricSamples#toDebugVars}
 * explains how labels that a key omits are aggregated.
 */
final class MetricCatalog {
    private static final String BASE_DEFINITIONS = """
            freno_checks_total | app, store, outcome | | Checks answered, for at most %d apps and %d pairs of app and \
            store. The outcome is allowed, refused, or failed (status 500). Checks that freno runs itself \
            to monitor each store's health are counted under the app `freno`.
            freno_checks_waiting | | checks.waiting | Checks with a `wait` parameter that wait until the app may write. \
            `freno_checks_total` counts them once they are answered.
            freno_verdicts_total | reason | | Checks answered, by the Reason field of the answer.
            freno_turn_workers | app, store, state | | Workers that have a turn (running) or wait for a turn (waiting), \
            for at most %d pairs of app and store. Waiting is normal. Only the leader has these series.
            freno_turn_limit | app, store, limit | | Always 1; the label limit names what sets the pace of an app that \
            takes turns: REPLICA, PRIMARY, PRIORITY (apps of higher priority), RULE, STORE (it refuses writes) or NONE.
            freno_turn_window | app, store | | How many of the app's turns may be running or not yet applied.
            freno_turn_target_seconds | app, store | | The delay on the replicas that the app's window aims at.
            freno_primary_active_sessions | store | | The primary's active sessions, including those of jobs. Only \
            the leader has this series, while it has a fresh count.
            freno_primary_usual_sessions | store | | The primary's mean active sessions while no turn runs.
            freno_primary_capacity_sessions | store | | The store's `Capacity`, if it has one.
            freno_primary_overloaded | store | | 1 from the 30th second of an overload of the primary until its end, if a \
            job has asked during the overload or up to 30 seconds before; otherwise 0.
            freno_store_primary_failing | store | | 1 while the store refuses writes, and freno cannot probe its \
            primary or count the sessions for a capacity, even if checks report a lag; otherwise 0.
            freno_app_wait_seconds_total | app, store, cause | | Time that the app's average worker has waited, by \
            cause, such as LAG, THROTTLE, PAUSE, TURN_REPLICA or NO_LEADER. Several nodes can count the same time, \
            so combine nodes with max. At most %d series.
            freno_store_value | store, metric | aggregated.mysql.<store> | The value that checks compare with \
            the threshold: the highest among the store's hosts, not counting skipped or ignored hosts. \
            NaN if there is no fresh value.
            freno_store_threshold | store, metric | | The value above which checks are refused, unless the metric is only watched.
            freno_store_load | store, metric | | The metric's present or predicted value, divided by its threshold. \
            NaN if there is no fresh value.
            freno_store_backlog_seconds | store, metric | | Time that the replica which sets the pace needs for the writes \
            that it lacks. Absent while the backlog is not measured.
            freno_store_backlog_bytes | store, metric | | The size of the store's backlog.
            freno_store_refuses | store, reason | | One series for each store: 1 with the reason while the store \
            refuses writes, otherwise 0 with the reason OK. For a dormant store, the verdict of its last \
            round of probes; absent before its first round.
            freno_store_round_age_seconds | store | | Time since the last round of probes of a dormant store, whose \
            other series show the result of that round. Absent for other stores.
            freno_host_value | store, metric, host | | The latest value of each host, including hosts that are left \
            out; NaN if there is no fresh value. At most %d series.
            freno_host_usual_delay_seconds | store, host | | The part of a replica's lag that fewer writes would not \
            remove, such as its distance. Absent while the backlog is not measured.
            freno_host_position_interval_seconds | store, host | | The usual time between two advances of a \
            replica's position, such as the interval of a heartbeat.
            freno_host_apply_bytes_per_second | store, host | | The speed from which a replica's backlog is \
            computed. A replica that keeps up may be faster. Without recent large writes, freno assumes 1 MB a \
            second.
            freno_store_seconds_since_healthy | store | check.mysql.<store>.seconds_since_healthy | Whole seconds \
            since freno's own check of the store was last allowed, or, if it never was, since the node began to probe \
            the store.
            freno_check_latency_seconds | le | | Time from a check's arrival to its answer, sampled from one in 64 \
            checks without `wait`. Includes forwarding to the leader and waking a dormant store.
            freno_probes_total | | probes.total | Completed probes, whether they succeeded or failed.
            freno_probe_delay_seconds | | | Time for which the node's probes wait for a CPU: the median of the last five \
            seconds. From about 0.1, healthy stores can refuse writes.
            freno_probe_latency_seconds | quantile | | Time from query to result, for the successful probes of the \
            last five minutes.
            freno_probe_failures_total | kind | probes.error | Probes that returned no usable number.
            freno_inventory_hosts | store | inventory.mysql.<store>.hosts | Hosts that host discovery has listed for \
            the store, including hosts that freno keeps although the latest list lacks them.
            freno_inventory_age_seconds | store | inventory.mysql.<store>.age-seconds | Seconds since the store's \
            host discovery last succeeded; NaN before the first success.
            freno_inventory_failing | store | inventory.mysql.<store>.failing | 1 if the latest attempt of the \
            store's host discovery failed, otherwise 0.
            freno_host_checks_total | result | httpcheck.<result> | HTTP checks of hosts. The result is the HTTP \
            status, or other (beyond %d different statuses), error (no response) or skip (the store has no HTTP \
            check).
            freno_throttles | | throttles | Throttle rules in force.
            freno_throttle_ratio | app, store_name | | The share of checks that a throttle refuses, for at most %d \
            throttles. The label store_name is empty if the throttle applies to all stores.
            freno_throttle_set_timestamp_seconds | app, store_name | | When the throttle was last set, in Unix time.
            freno_throttle_end_timestamp_seconds | app, store_name | | When the throttle expires, in Unix time; +Inf \
            if it never expires.
            freno_pauses | | | Pauses in force.
            freno_pause_set_timestamp_seconds | store_name | | When the pause was last set, in Unix time. The label \
            store_name is empty for the pause of all stores.
            freno_pause_end_timestamp_seconds | store_name | | When the pause expires, in Unix time; +Inf if it never \
            expires.
            freno_exemptions | | exemptions | Exemptions in force: apps that may write although a store is behind.
            freno_exemption_end_timestamp_seconds | app, store_name | | When the exemption ends, in Unix time.
            freno_skipped_hosts | | skipped-hosts | Hosts skipped by operators.
            freno_stores_dormant | | stores.dormant | Stores whose hosts are probed only in rounds, \
            because no client checks these stores. Only the leader's value is meaningful.
            freno_group_leading | | consensus.is_leader | 1 while this node may answer checks as the leader of its \
            group, otherwise 0.
            freno_group_healthy | | consensus.is_healthy | 1 while this node's raft group has a known leader, or \
            while the node reaches its MySQL backend, otherwise 0.
            freno_group_forced | | consensus.is_forced | 1 while this node answers as leader because an operator forced \
            it to, otherwise 0.
            freno_group_clock_difference_seconds | | | The largest difference between this node's clock and another \
            node's clock; 0 with a MySQL backend, where nodes do not compare their clocks.
            freno_group_leadership_changes_total | | consensus.leadership-changes | How often this node became the \
            leader or stopped being the leader.
            freno_group_without_leader_seconds_total | | | Time that this node has spent without a known leader.
            freno_group_commit_latency_seconds | le | | Time from submitting a command to the group until the command \
            takes effect.
            freno_http_answers_total | status | http.answers.<status> | HTTP responses, including the answers to \
            checks.
            freno_http_connections | | http.connections | Open connections of clients.
            freno_http_connections_cut_total | | http.connections.cut | Connections that the node closed because the \
            client was idle, was too slow, or exceeded a limit.
            freno_http_handler_failures_total | | http.handler-failures | Requests answered 500 because of a bug in freno.
            freno_forwarded_requests_total | kind, outcome | forwarded.<kind>.<outcome> | Checks and commands \
            forwarded to the leader. The outcome is answered, done_here (this node had become the leader), no_leader, \
            busy (too many at once) or unknown (sent, but not answered).
            freno_forwarded_pending | | forwarded.pending | Forwarded checks and commands that the leader has not \
            answered yet.
            freno_config_reloads_total | result | config.reloads.<result> | Reloads of the configuration; result is \
            applied, or refused because of errors.
            freno_build_info | version, commit | | Always 1; the labels name the build.
            """.formatted(
                    CheckCounters.MAX_APPS,
                    CheckCounters.MAX_PAIRS,
                    TurnMetricsCollector.MAX_PAIRS,
                    WaitMeter.MAX_SERIES,
                    StoreMetricsCollector.MAX_HOSTS,
                    HostHealthCheckMeters.MAX_STATUSES,
                    MetricsExporter.MAX_RULES);

    private final List<MetricDefinition> metrics;
    private final Map<String, MetricDefinition> byName;

    /**
     * Builds the catalog of exported metrics from the definitions of the server's base packages and of its features.
     *
     * @param featureDefinitions the catalog lines that the features contribute
     */
    MetricCatalog(List<String> featureDefinitions) {
        metrics = Stream.concat(Stream.of(BASE_DEFINITIONS), featureDefinitions.stream())
                .flatMap(String::lines)
                .map(line -> line.split(" *\\| *", -1))
                .map(cell -> new MetricDefinition(
                        cell[0], cell[1].isEmpty() ? List.of() : List.of(cell[1].split(", ")), cell[2], cell[3]))
                .toList();
        byName = metrics.stream().collect(Collectors.toMap(MetricDefinition::name, Function.identity()));
    }

    List<MetricDefinition> metrics() {
        return metrics;
    }

    /**
     * The definition of one exported metric.
     *
     * @param name the Prometheus name; a latency also has a second series that ends in {@code _max}
     * @param debugVarsKey the key in {@code /debug/vars}, or empty if the metric does not appear there
     * @param meaning the help text, in Markdown
     */
    record MetricDefinition(String name, List<String> labels, String debugVarsKey, String meaning) {
        String helpText() {
            return meaning.replace("`", "");
        }
    }

    MetricDefinition definitionOf(String name) {
        MetricDefinition metric = byName.get(name);
        if (metric == null) {
            throw new IllegalArgumentException(name + " is not in the catalog");
        }
        return metric;
    }
}
