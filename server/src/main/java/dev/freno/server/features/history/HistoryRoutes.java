package dev.freno.server.features.history;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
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
     * History queries up to this length are exempt from the concurrency limit, because the web page sends one for each
     * visible app.
     */
    private static final Duration SHORT = Duration.ofHours(3);

    /** Maximum number of concurrent history queries for ranges longer than {@link #SHORT}. */
    private static final int MAX_LONG = 4;

    private final Semaphore room = new Semaphore(MAX_LONG);
    private final NodeParts node;
    private final @Nullable History history;
    private final RouteTable routes;

    /** Builds the HTTP response to a history query that runs on all nodes. */
    @FunctionalInterface
    interface Answerer {
        Answer answer(GroupPast past) throws Rejected;
    }

    /** @param history null if the history is disabled */
    HistoryRoutes(NodeParts node, @Nullable History history, RouteTable routes) {
        this.history = history;
        this.node = node;
        this.routes = routes;
    }

    public Answer ofStore(Call call) throws Rejected {
        String name = store(call);
        LiveStore live = find(call);
        ZoneId zone = Parameters.zone(call.query("zone"));
        boolean asTable = isTable(call);
        return answer(call, path(call), name, null, STORE_POINTS, past -> {
            HeldApps tally = past.tally(null);
            if (!asTable) {
                replay(past, name, live, List.of(tally));
            }
            // The full-resolution result can be large, so fetch it last, to keep it in memory only briefly.
            return past.ask(merged -> {
                if (live == null && !merged.story().stores().containsKey(name)) {
                    throw noStore(name);
                }
                GroupStory known = new GroupStory(merged, past.toMillis());
                StoreSeries series = merged.story().of(name);
                series.watches(watched(live));
                List<MetricSpec> metrics =
                        live == null ? List.of() : live.state().spec().metrics();
                return asTable ? known.storeTable(series) : known.store(name, series, tally, metrics, zone);
            });
        });
    }

    public Answer ofApp(Call call) throws Rejected {
        String app = call.parameter("app");
        boolean asTable = isTable(call);
        return answer(call, path(call), call.text("store"), app, APP_POINTS, past -> {
            Map<String, HeldApps> tallies = new TreeMap<>();
            if (!asTable) {
                replayAll(past, GroupPast.STEPS_OF_ONE, tallies);
            }
            return past.ask(merged -> {
                GroupStory known = new GroupStory(merged, past.toMillis());
                return asTable ? known.appTable(app) : known.app(app, tallies);
            });
        });
    }

    /** Writes an app's throttled time, and the hosts that caused the throttling, as JSON fields. */
    static JsonWriter putHeld(JsonWriter json, @Nullable HeldApp held) {
        return json.put("HeldMillis", held == null ? 0 : held.millis())
                .put("LongestMillis", held == null ? 0 : held.longestMillis())
                .put("Hosts", held == null ? List.of() : held.hosts())
                .put("Cause", held == null ? "" : held.cause("by "));
    }

    static String store(Call call) {
        return call.parameter("storeType") + "/" + call.parameter("storeName");
    }

    @Nullable LiveStore find(Call call) {
        return node.stores().find(call.parameter("storeType"), call.parameter("storeName"));
    }

    Rejected noStore(String name) {
        List<String> known = node.stores().all().stream()
                .map(store -> store.key().toString())
                .sorted()
                .toList();
        String some = String.join(", ", known.subList(0, Math.min(MAX_NAMED, known.size())));
        return Rejected.general(
                HttpResponseStatus.NOT_FOUND,
                "No store " + Rejected.quoted(name) + ", but " + some
                        + (known.size() > MAX_NAMED ? " and " + (known.size() - MAX_NAMED) + " more" : ""));
    }

    private static Set<String> watched(@Nullable LiveStore store) {
        return store == null
                ? Set.of()
                : store.state().spec().metrics().stream()
                        .filter(MetricSpec::watch)
                        .map(MetricSpec::name)
                        .collect(Collectors.toSet());
    }

    static String path(Call call) {
        return call.target().substring(0, TargetText.pathEnd(call.target()));
    }

    private static boolean isTable(Call call) throws Rejected {
        String format = call.query("format");
        return !GroupPast.FOR_NODES.equals(format)
                && Csv.isWanted(call.context().request(), format);
    }

    /**
     * Handles a history request. A client gets the merged history of all nodes, and another node gets only this node's
     * local history.
     *
     * @param usualPoints number of time steps if the request has no {@code points} parameter
     */
    Answer answer(
            Call call, String path, @Nullable String store, @Nullable String app, int usualPoints, Answerer answerer)
            throws Rejected {
        History known = history;
        if (known == null) {
            throw Rejected.general(
                    HttpResponseStatus.NOT_FOUND, "This node keeps no history: HistoryHours is 0 in its configuration");
        }
        long now = node.moments().now().epochMillis();
        boolean isForNode = GroupPast.FOR_NODES.equals(call.query("format"));
        Parameters.TimeRange range = Parameters.timeRange(call.query("from"), call.query("to"), now);
        long to = isForNode ? range.toMillis() : Math.min(range.toMillis(), now);
        long from = Math.min(range.fromMillis(), to - 1);
        int points = Parameters.count(call.query("points"), usualPoints, Steps.MAX_POINTS, "a number of points");
        History.Query query =
                new History.Query(store, app, Steps.covering(from, to, points), !"false".equals(call.query("hosts")));
        if (isForNode) {
            return routes.makeOfPast(() -> new Answer(
                    HttpResponseStatus.OK.code(),
                    BYTES,
                    Buffer.buffer(known.tell(query).write())));
        }
        long keptFrom = Math.max(from, to - known.kept().toMillis());
        boolean isLong = to - keptFrom > SHORT.toMillis();
        if (isLong && !room.tryAcquire()) {
            throw Rejected.general(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    MAX_LONG + " others ask about long times now: ask again soon, or about " + SHORT.toHours()
                            + " hours at most");
        }
        try {
            return answerer.answer(
                    new GroupPast(node, known, routes, call, path, query, keptFrom, to, new HashMap<>()));
        } finally {
            if (isLong) {
                room.release();
            }
        }
    }

    /**
     * Replays the history of one store into the given tallies of throttled time, and returns the gaps in the history.
     */
    static List<Merge.Missing> replay(GroupPast past, String name, @Nullable LiveStore live, List<HeldApps> tallies)
            throws Rejected {
        Set<String> watched = watched(live);
        return past.replay(GroupPast.STEPS_OF_ONE, story -> {
            StoreSeries series = story.of(name);
            series.watches(watched);
            tallies.forEach(tally -> tally.add(story.steps(), series));
        });
    }

    /** Replays the history of all stores that match the query, into one tally of throttled time for each store. */
    List<Merge.Missing> replayAll(GroupPast past, int pieceSteps, Map<String, HeldApps> tallies) throws Rejected {
        Map<String, Set<String>> watched = new HashMap<>();
        node.stores().all().forEach(store -> watched.put(store.key().toString(), watched(store)));
        return past.replay(pieceSteps, story -> {
            story.stores().keySet().forEach(name -> tallies.computeIfAbsent(name, added -> past.tally(null)));
            // Also update stores that have no data in this batch, because apps may still be waiting for them.
            tallies.forEach((name, tally) -> {
                StoreSeries series = story.of(name);
                series.watches(watched.getOrDefault(name, Set.of()));
                tally.add(story.steps(), series);
            });
        });
    }

    /** One value for each time step, rendered as a JSON array or as a CSV column. */
    private record Series(String key, String column, IntFunction<@Nullable Object> at) {}

    /** Renders the merged history of all nodes as JSON or CSV. {@code toMillis} may lie within the last time step. */
    private record GroupStory(Merge.Merged merged, long toMillis) {
        private Steps steps() {
            return merged.story().steps();
        }

        /**
         * Renders the history of one store, with its hosts and apps, as JSON.
         *
         * @param tally the throttled time of the store's apps
         * @param specs the store's currently configured metrics, which provide the units
         * @param zone time zone for the summary text
         */
        Answer store(String name, StoreSeries store, HeldApps tally, List<MetricSpec> specs, ZoneId zone) {
            String shortName = name.substring(name.indexOf('/') + 1);
            Function<String, @Nullable String> units = metric -> specs.stream()
                    .filter(spec -> spec.name().equals(metric))
                    .findFirst()
                    .map(MetricSpec::unit)
                    .orElse(null);
            JsonWriter json = begin("Store", name)
                    .put("Summary", Summary.of(shortName, steps(), store, tally, toMillis, zone, units))
                    .openArray("Held");
            tally.held()
                    .forEach(app -> putHeld(
                                    json.openObject()
                                            .put("App", app.app())
                                            .put("Refused", app.refused())
                                            .put("Allowed", app.allowed())
                                            .put("Reasons", new TreeMap<>(app.reasons())),
                                    app)
                            .closeObject());
            json.closeArray();
            put(json, times()).openArray("Metrics");
            store.metrics().forEach((metric, findings) -> {
                json.openObject().put("Name", metric).put("Unit", units.apply(metric));
                metric(metric, findings).forEach(series -> put(json, series));
                json.closeObject();
            });
            json.closeArray().openArray("Hosts");
            store.hosts().forEach((host, values) -> {
                json.openObject().put("Name", host.host()).put("Metric", host.metric());
                put(json, host(host, values)).closeObject();
            });
            json.closeArray().openArray("Apps");
            store.apps().forEach((app, checks) -> {
                json.openObject().put("Name", app);
                checks(checks).forEach(series -> put(json, series));
                json.closeObject();
            });
            return end(json.closeArray());
        }

        Answer storeTable(StoreSeries store) {
            List<Series> columns = new ArrayList<>();
            store.metrics().forEach((metric, findings) -> columns.addAll(metric(metric, findings)));
            store.hosts().forEach((host, values) -> columns.add(host(host, values)));
            store.apps().forEach((app, checks) -> {
                columns.add(counts("", app + " allowed", checks, CheckAnswer.ALLOWED));
                columns.add(counts(
                        "", app + " refused", checks, CheckAnswer.REFUSED_BY_RULE, CheckAnswer.REFUSED_BY_STORE));
            });
            Csv csv = new Csv(Stream.concat(Stream.of("Time"), columns.stream().map(Series::column))
                    .toList());
            addLines(csv, List.of(), columns);
            return csv.answer();
        }

        /** Renders the history of one app's checks on each store as JSON. */
        Answer app(String app, Map<String, HeldApps> tallies) {
            JsonWriter json = put(begin("App", app), times()).openArray("Stores");
            merged.story().stores().forEach((name, store) -> {
                Map<Reason, int[]> checks = store.apps().getOrDefault(app, Map.of());
                HeldApps tally = tallies.get(name);
                putHeld(json.openObject().put("Store", name), tally == null ? null : tally.of(app));
                checks(checks).forEach(series -> put(json, series));
                json.openObject("Reasons");
                checks.forEach((reason, counts) -> json.put(
                        reason.name(), Arrays.stream(counts).asLongStream().sum()));
                json.closeObject().closeObject();
            });
            return end(json.closeArray());
        }

        Answer appTable(String app) {
            Csv csv = new Csv(List.of("Time", "Store", "Allowed", "RefusedByRule", "RefusedByStore"));
            merged.story()
                    .stores()
                    .forEach((name, store) ->
                            addLines(csv, List.of(name), checks(store.apps().getOrDefault(app, Map.of()))));
            return csv.answer();
        }

        /**
         * Adds one CSV row for each time step: the timestamp, the cells that are equal in all rows, and the series'
         * values.
         */
        private void addLines(Csv csv, List<String> same, List<Series> columns) {
            for (int i = 0; i < steps().count(); i++) {
                List<@Nullable Object> line = new ArrayList<>();
                line.add(Instant.ofEpochMilli(steps().at(i)));
                line.addAll(same);
                for (Series column : columns) {
                    line.add(column.at().apply(i));
                }
                csv.add(line);
            }
        }

        private Series times() {
            return new Series("Times", "", steps()::at);
        }

        /**
         * Returns the output series of one metric: the worst finding of each time step, or null for steps without data.
         */
        private static List<Series> metric(String name, @Nullable Finding[] findings) {
            return List.of(
                    series("Values", name, findings, finding -> value(finding, finding.value())),
                    series("Thresholds", name + " threshold", findings, finding -> shown(finding.threshold())),
                    series("Loads", name + " load", findings, finding -> value(finding, finding.shownLoad())),
                    series("Hosts", name + " host", findings, Finding::host),
                    series("Reasons", name + " reason", findings, Finding::reason));
        }

        private static Series series(
                String key, String column, @Nullable Finding[] findings, Function<Finding, @Nullable Object> tells) {
            return new Series(key, column, i -> {
                Finding finding = findings[i];
                return finding == null ? null : tells.apply(finding);
            });
        }

        private static @Nullable Double value(Finding finding, double value) {
            return finding.reason().hasValue() ? shown(value) : null;
        }

        private static Series host(StoreSeries.HostMetric host, float[] values) {
            return new Series("Values", host.host() + " " + host.metric(), i -> shown(values[i]));
        }

        private static @Nullable Double shown(double value) {
            return Double.isNaN(value) ? null : (Double) StoreSeries.shown(value);
        }

        /** Splits an app's check counts into three series: allowed, refused by a rule, and refused by the store. */
        private List<Series> checks(Map<Reason, int[]> checks) {
            return List.of(
                    counts("Allowed", "", checks, CheckAnswer.ALLOWED),
                    counts("RefusedByRule", "", checks, CheckAnswer.REFUSED_BY_RULE),
                    counts("RefusedByStore", "", checks, CheckAnswer.REFUSED_BY_STORE));
        }

        private Series counts(String key, String column, Map<Reason, int[]> checks, CheckAnswer... answers) {
            long[] sum = new long[steps().count()];
            checks.forEach((reason, counts) -> {
                if (List.of(answers).contains(CheckAnswer.of(reason))) {
                    Arrays.setAll(sum, i -> sum[i] + counts[i]);
                }
            });
            return new Series(key, column, i -> sum[i]);
        }

        private JsonWriter begin(String key, String name) {
            return JsonWriter.object()
                    .put(key, name)
                    .put("From", Instant.ofEpochMilli(steps().fromMillis()))
                    .put("To", Instant.ofEpochMilli(toMillis))
                    .put("StepMillis", steps().stepMillis());
        }

        private JsonWriter put(JsonWriter json, Series series) {
            json.openArray(series.key());
            for (int i = 0; i < steps().count(); i++) {
                json.add(series.at().apply(i));
            }
            return json.closeArray();
        }

        private Answer end(JsonWriter json) {
            return HistoryRoutes.end(json, merged.missing());
        }
    }

    /** Completes a JSON response with the list of gaps in the history, each with the node that might have the data. */
    static Answer end(JsonWriter json, List<Merge.Missing> unknown) {
        json.openArray("Missing");
        for (Merge.Missing missing : unknown) {
            Spans.Span span = missing.span();
            RouteTable.putMissing(json, missing.node(), span.from(), span.to(), missing.why());
        }
        return Answer.json(json);
    }
}
