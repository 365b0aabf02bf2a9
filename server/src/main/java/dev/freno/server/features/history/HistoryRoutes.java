package dev.freno.server.features.history;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.counters.CheckAnswer;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.Csv;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.TargetText;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.responses.MetricHistory;
import dev.freno.server.responses.MissingRange;
import dev.freno.server.responses.WaitingTime;
import dev.freno.server.stores.check.LiveStore;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * HTTP routes that return the history of a store or an app, merged from all nodes of the group. The response is JSON,
 * or CSV with one row for each time step.
 */
public final class HistoryRoutes {
    private static final int STORE_POINTS = 300;
    private static final int APP_POINTS = 120;
    private static final CharSequence BYTES = "application/octet-stream";
    /** Maximum number of existing stores listed in the error message for an unknown store. */
    private static final int MAX_NAMED = 3;

    /**
     * History queries over a time range up to this length do not count towards the limit on concurrent queries, because
     * the web page sends one such query for each visible app.
     */
    private static final Duration MAX_SHORT_RANGE = Duration.ofHours(3);

    /** Maximum number of concurrent history queries for ranges longer than {@link #MAX_SHORT_RANGE}. */
    private static final int MAX_LONG_QUERIES = 4;

    private final Semaphore longQueryPermits = new Semaphore(MAX_LONG_QUERIES);
    private final NodeParts node;
    private final @Nullable History history;
    private final RouteTable routes;

    /** Builds the HTTP response to a history query that runs on all nodes. */
    @FunctionalInterface
    interface QueryHandler {
        Answer answer(GroupHistoryQuery groupQuery) throws Rejected;
    }

    /**
     * Creates the handlers of the history routes.
     *
     * @param history null if the history is disabled
     */
    HistoryRoutes(NodeParts node, @Nullable History history, RouteTable routes) {
        this.history = history;
        this.node = node;
        this.routes = routes;
    }

    public Answer storeHistory(Call call) throws Rejected {
        String name = storeName(call);
        LiveStore live = findStore(call);
        ZoneId zone = Parameters.zone(call.query("zone"));
        boolean asTable = isTable(call);
        return answer(call, requestPath(call), name, null, STORE_POINTS, groupQuery -> {
            ThrottledTimeTally tally = groupQuery.newTally(null);
            if (!asTable) {
                replay(groupQuery, name, live, List.of(tally));
            }
            // The time series with per-host values can be large, so fetch them after the throttled times are computed,
            // to keep them in memory only briefly.
            return groupQuery.fetchMerged(merged -> {
                if (live == null && !merged.segment().stores().containsKey(name)) {
                    throw unknownStoreError(name);
                }
                HistoryRenderer renderer = new HistoryRenderer(merged, groupQuery.toMillis());
                StoreSeries series = merged.segment().of(name);
                series.setWatchOnlyMetrics(watchOnlyMetrics(live));
                List<MetricSpec> metrics =
                        live == null ? List.of() : live.state().spec().metrics();
                return asTable
                        ? renderer.renderStoreCsv(series)
                        : renderer.renderStore(name, series, tally, metrics, zone);
            });
        });
    }

    public Answer appHistory(Call call) throws Rejected {
        String app = call.parameter("app");
        boolean asTable = isTable(call);
        return answer(call, requestPath(call), call.text("store"), app, APP_POINTS, groupQuery -> {
            Map<String, ThrottledTimeTally> tallies = new TreeMap<>();
            if (!asTable) {
                replayAll(groupQuery, GroupHistoryQuery.BATCH_STEPS_ONE_STORE, tallies);
            }
            return groupQuery.fetchMerged(merged -> {
                HistoryRenderer renderer = new HistoryRenderer(merged, groupQuery.toMillis());
                return asTable ? renderer.renderAppCsv(app) : renderer.renderApp(app, tallies);
            });
        });
    }

    /** Returns how long an app was throttled and which hosts caused it, or a time of zero if {@code app} is null. */
    static WaitingTime toWaitingTime(@Nullable ThrottledApp app) {
        return app == null
                ? new WaitingTime(0, 0, List.of(), "")
                : new WaitingTime(
                        app.millis(),
                        app.longestMillis(),
                        app.hosts().stream().map(InstanceKey::toString).toList(),
                        app.describeCause("by "));
    }

    static String storeName(Call call) {
        return call.parameter("storeType") + "/" + call.parameter("storeName");
    }

    @Nullable LiveStore findStore(Call call) {
        return node.stores().find(call.parameter("storeType"), call.parameter("storeName"));
    }

    Rejected unknownStoreError(String name) {
        List<String> names = node.stores().all().stream()
                .map(store -> store.key().toString())
                .sorted()
                .toList();
        String some = String.join(", ", names.subList(0, Math.min(MAX_NAMED, names.size())));
        return Rejected.general(
                HttpResponseStatus.NOT_FOUND,
                "No store " + Rejected.quoted(name) + ", but " + some
                        + (names.size() > MAX_NAMED ? " and " + (names.size() - MAX_NAMED) + " more" : ""));
    }

    private static Set<String> watchOnlyMetrics(@Nullable LiveStore store) {
        return store == null
                ? Set.of()
                : store.state().spec().metrics().stream()
                        .filter(MetricSpec::watch)
                        .map(MetricSpec::name)
                        .collect(Collectors.toSet());
    }

    static String requestPath(Call call) {
        return call.target().substring(0, TargetText.pathEnd(call.target()));
    }

    private static boolean isTable(Call call) throws Rejected {
        String format = call.query("format");
        return !GroupHistoryQuery.NODE_FORMAT.equals(format)
                && Csv.isWanted(call.context().request(), format);
    }

    /**
     * Handles a history request. A client gets the merged history of all nodes, and another node gets only this node's
     * local history.
     *
     * @param defaultPoints number of time steps if the request has no {@code points} parameter
     */
    Answer answer(
            Call call,
            String path,
            @Nullable String store,
            @Nullable String app,
            int defaultPoints,
            QueryHandler handler)
            throws Rejected {
        History localHistory = history;
        if (localHistory == null) {
            throw Rejected.general(
                    HttpResponseStatus.NOT_FOUND, "This node keeps no history: HistoryHours is 0 in its configuration");
        }
        long now = node.moments().now().epochMillis();
        boolean isForNode = GroupHistoryQuery.NODE_FORMAT.equals(call.query("format"));
        Parameters.TimeRange range = Parameters.timeRange(call.query("from"), call.query("to"), now);
        long to = isForNode ? range.toMillis() : Math.min(range.toMillis(), now);
        long from = Math.min(range.fromMillis(), to - 1);
        int points = Parameters.count(call.query("points"), defaultPoints, TimeSteps.MAX_POINTS, "a number of points");
        History.Query query = new History.Query(
                store, app, TimeSteps.covering(from, to, points), !"false".equals(call.query("hosts")));
        if (isForNode) {
            return routes.makeOfPast(() -> new Answer(
                    HttpResponseStatus.OK.code(),
                    BYTES,
                    Buffer.buffer(localHistory.read(query).write())));
        }
        long keptFrom = Math.max(from, to - localHistory.retention().toMillis());
        boolean isLong = to - keptFrom > MAX_SHORT_RANGE.toMillis();
        if (isLong && !longQueryPermits.tryAcquire()) {
            throw Rejected.general(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    MAX_LONG_QUERIES + " others ask about long times now: ask again soon, or about "
                            + MAX_SHORT_RANGE.toHours() + " hours at most");
        }
        try {
            return handler.answer(new GroupHistoryQuery(
                    node, localHistory, routes, call, path, query, keptFrom, to, new HashMap<>()));
        } finally {
            if (isLong) {
                longQueryPermits.release();
            }
        }
    }

    /**
     * Scans the history of one store to sum up how long each app was throttled, and returns the time ranges for which
     * data is missing.
     */
    static List<HistoryMerger.HistoryGap> replay(
            GroupHistoryQuery groupQuery, String name, @Nullable LiveStore live, List<ThrottledTimeTally> tallies)
            throws Rejected {
        Set<String> watched = watchOnlyMetrics(live);
        return groupQuery.replay(GroupHistoryQuery.BATCH_STEPS_ONE_STORE, segment -> {
            StoreSeries series = segment.of(name);
            series.setWatchOnlyMetrics(watched);
            tallies.forEach(tally -> tally.add(segment.steps(), series));
        });
    }

    /**
     * Scans the history of all stores that match the query, to sum up for each store how long each app was throttled.
     * Returns the time ranges for which data is missing.
     */
    List<HistoryMerger.HistoryGap> replayAll(
            GroupHistoryQuery groupQuery, int batchSteps, Map<String, ThrottledTimeTally> tallies) throws Rejected {
        Map<String, Set<String>> watched = new HashMap<>();
        node.stores().all().forEach(store -> watched.put(store.key().toString(), watchOnlyMetrics(store)));
        return groupQuery.replay(batchSteps, segment -> {
            segment.stores()
                    .keySet()
                    .forEach(name -> tallies.computeIfAbsent(name, added -> groupQuery.newTally(null)));
            // Also process stores that have no data in this part of the history: an app that was refused earlier may
            // still be waiting, and that time counts as throttled.
            tallies.forEach((name, tally) -> {
                StoreSeries series = segment.of(name);
                series.setWatchOnlyMetrics(watched.getOrDefault(name, Set.of()));
                tally.add(segment.steps(), series);
            });
        });
    }

    /** One time series of a history response, rendered as a JSON array or as a CSV column. */
    private record OutputSeries(String key, String column, IntFunction<@Nullable Object> at) {}

    /** Renders the merged history of all freno nodes as a JSON or CSV response. */
    private record HistoryRenderer(HistoryMerger.MergedHistory merged, long toMillis) {
        private TimeSteps steps() {
            return merged.segment().steps();
        }

        /**
         * Renders the history of one store, with its hosts and apps, as JSON.
         *
         * @param tally the throttled time of the store's apps
         * @param specs the store's currently configured metrics, which provide the units
         * @param zone time zone for the summary text
         */
        Answer renderStore(
                String name, StoreSeries store, ThrottledTimeTally tally, List<MetricSpec> specs, ZoneId zone) {
            String shortName = name.substring(name.indexOf('/') + 1);
            Function<String, @Nullable String> units = metric -> specs.stream()
                    .filter(spec -> spec.name().equals(metric))
                    .findFirst()
                    .map(MetricSpec::unit)
                    .orElse(null);
            JsonWriter json = beginResponse("Store", name)
                    .put("Summary", HistorySummary.of(shortName, steps(), store, tally, toMillis, zone, units))
                    .openArray("Held");
            for (ThrottledApp app : tally.throttledApps()) {
                json.openObject()
                        .put("App", app.app())
                        .put("Refused", app.refused())
                        .put("Allowed", app.allowed())
                        .put("Reasons", new TreeMap<>(app.reasons()));
                toWaitingTime(app).write(json);
                json.closeObject();
            }
            json.closeArray();
            put(json, timestampSeries());
            List<MetricHistory> metrics = new ArrayList<>();
            store.metrics()
                    .forEach((metric, findings) -> metrics.add(toMetricHistory(metric, units.apply(metric), findings)));
            MetricHistory.writeAll(json, metrics);
            json.openArray("Hosts");
            store.hosts().forEach((host, values) -> {
                json.openObject().put("Name", host.host()).put("Metric", host.metric());
                put(json, hostSeries(host, values)).closeObject();
            });
            json.closeArray().openArray("Apps");
            store.apps().forEach((app, checks) -> {
                json.openObject().put("Name", app);
                checkSeries(checks).forEach(series -> put(json, series));
                json.closeObject();
            });
            return finishWithGaps(json.closeArray());
        }

        Answer renderStoreCsv(StoreSeries store) {
            List<OutputSeries> columns = new ArrayList<>();
            store.metrics()
                    .forEach((metric, findings) ->
                            columns.addAll(toCsvColumns(toMetricHistory(metric, null, findings))));
            store.hosts().forEach((host, values) -> columns.add(hostSeries(host, values)));
            store.apps().forEach((app, checks) -> {
                columns.add(sumChecks("", app + " allowed", checks, CheckAnswer.ALLOWED));
                columns.add(sumChecks(
                        "", app + " refused", checks, CheckAnswer.REFUSED_BY_RULE, CheckAnswer.REFUSED_BY_STORE));
            });
            Csv csv = new Csv(Stream.concat(Stream.of("Time"), columns.stream().map(OutputSeries::column))
                    .toList());
            addLines(csv, List.of(), columns);
            return csv.answer();
        }

        /** Renders the history of one app's checks on each store as JSON. */
        Answer renderApp(String app, Map<String, ThrottledTimeTally> tallies) {
            JsonWriter json = put(beginResponse("App", app), timestampSeries()).openArray("Stores");
            merged.segment().stores().forEach((name, store) -> {
                Map<Reason, int[]> checks = store.apps().getOrDefault(app, Map.of());
                ThrottledTimeTally tally = tallies.get(name);
                toWaitingTime(tally == null ? null : tally.of(app))
                        .write(json.openObject().put("Store", name));
                checkSeries(checks).forEach(series -> put(json, series));
                json.openObject("Reasons");
                checks.forEach((reason, counts) -> json.put(
                        reason.name(), Arrays.stream(counts).asLongStream().sum()));
                json.closeObject().closeObject();
            });
            return finishWithGaps(json.closeArray());
        }

        Answer renderAppCsv(String app) {
            Csv csv = new Csv(List.of("Time", "Store", "Allowed", "RefusedByRule", "RefusedByStore"));
            merged.segment()
                    .stores()
                    .forEach((name, store) -> addLines(
                            csv, List.of(name), checkSeries(store.apps().getOrDefault(app, Map.of()))));
            return csv.answer();
        }

        /**
         * Adds one CSV row for each time step of the history: the timestamp, constant cells such as the store's name,
         * and the value of each time series.
         */
        private void addLines(Csv csv, List<String> fixedCells, List<OutputSeries> columns) {
            for (int i = 0; i < steps().count(); i++) {
                List<@Nullable Object> line = new ArrayList<>();
                line.add(Instant.ofEpochMilli(steps().startOf(i)));
                line.addAll(fixedCells);
                for (OutputSeries column : columns) {
                    line.add(column.at().apply(i));
                }
                csv.add(line);
            }
        }

        private OutputSeries timestampSeries() {
            return new OutputSeries("Times", "", steps()::startOf);
        }

        /**
         * Returns the time series of one metric for a history response: the value, threshold, load, host and status at
         * the worst moment of each time step. Steps without data are null.
         */
        private MetricHistory toMetricHistory(String name, @Nullable String unit, @Nullable Finding[] findings) {
            List<@Nullable Double> values = new ArrayList<>();
            List<@Nullable Double> thresholds = new ArrayList<>();
            List<@Nullable Double> loads = new ArrayList<>();
            List<@Nullable String> hosts = new ArrayList<>();
            List<@Nullable String> reasons = new ArrayList<>();
            for (int i = 0; i < steps().count(); i++) {
                Finding finding = findings[i];
                values.add(finding == null ? null : valueIfMeasured(finding, finding.value()));
                thresholds.add(finding == null ? null : roundForDisplay(finding.threshold()));
                loads.add(finding == null ? null : valueIfMeasured(finding, finding.shownLoad()));
                hosts.add(finding == null ? null : Objects.toString(finding.host(), null));
                reasons.add(finding == null ? null : finding.reason().toString());
            }
            return new MetricHistory(name, unit, values, thresholds, loads, hosts, reasons);
        }

        private static List<OutputSeries> toCsvColumns(MetricHistory metric) {
            return List.of(
                    new OutputSeries("", metric.name(), metric.values()::get),
                    new OutputSeries("", metric.name() + " threshold", metric.thresholds()::get),
                    new OutputSeries("", metric.name() + " load", metric.loads()::get),
                    new OutputSeries("", metric.name() + " host", metric.hosts()::get),
                    new OutputSeries("", metric.name() + " reason", metric.reasons()::get));
        }

        private static @Nullable Double valueIfMeasured(Finding finding, double value) {
            return finding.reason().hasValue() ? roundForDisplay(value) : null;
        }

        private static OutputSeries hostSeries(StoreSeries.HostMetric host, float[] values) {
            return new OutputSeries("Values", host.host() + " " + host.metric(), i -> roundForDisplay(values[i]));
        }

        private static @Nullable Double roundForDisplay(double value) {
            return Double.isNaN(value) ? null : (Double) StoreSeries.roundForDisplay(value);
        }

        /**
         * Splits an app's check counts into three time series: allowed, refused by a rule, and refused because of the
         * store's state, such as replication lag.
         */
        private List<OutputSeries> checkSeries(Map<Reason, int[]> checks) {
            return List.of(
                    sumChecks("Allowed", "", checks, CheckAnswer.ALLOWED),
                    sumChecks("RefusedByRule", "", checks, CheckAnswer.REFUSED_BY_RULE),
                    sumChecks("RefusedByStore", "", checks, CheckAnswer.REFUSED_BY_STORE));
        }

        private OutputSeries sumChecks(String key, String column, Map<Reason, int[]> checks, CheckAnswer... answers) {
            long[] sum = new long[steps().count()];
            checks.forEach((reason, counts) -> {
                if (List.of(answers).contains(CheckAnswer.of(reason))) {
                    Arrays.setAll(sum, i -> sum[i] + counts[i]);
                }
            });
            return new OutputSeries(key, column, i -> sum[i]);
        }

        private JsonWriter beginResponse(String key, String name) {
            return JsonWriter.object()
                    .put(key, name)
                    .put("From", Instant.ofEpochMilli(steps().fromMillis()))
                    .put("To", Instant.ofEpochMilli(toMillis))
                    .put("StepMillis", steps().stepMillis());
        }

        private JsonWriter put(JsonWriter json, OutputSeries series) {
            json.openArray(series.key());
            for (int i = 0; i < steps().count(); i++) {
                json.add(series.at().apply(i));
            }
            return json.closeArray();
        }

        private Answer finishWithGaps(JsonWriter json) {
            MissingRange.writeAll(json, toMissingRanges(merged.missing()));
            return Answer.json(json);
        }
    }

    static List<MissingRange> toMissingRanges(List<HistoryMerger.HistoryGap> gaps) {
        return gaps.stream()
                .map(gap -> MissingRange.of(
                        gap.node(), gap.span().from(), gap.span().to(), gap.why()))
                .toList();
    }
}
