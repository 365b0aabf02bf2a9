package dev.freno.server.features.history;

import dev.freno.core.store.MetricSpec;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.stores.check.LiveStore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * HTTP routes that report how long apps were throttled, and how long they would have been throttled with another
 * threshold. Both use the merged history of all nodes.
 */
public final class ThrottledTimeRoutes {
    /** Maximum number of apps named in the summary text of {@code /what-if}, which simulates another threshold. */
    private static final int MAX_NAMED = 3;

    private final HistoryRoutes history;
    private final RouteTable routes;

    /** The throttling statistics of one app on one store. */
    private record ThrottledAppOnStore(String store, ThrottledApp held) {}

    public ThrottledTimeRoutes(HistoryRoutes history, RouteTable routes) {
        this.history = history;
        this.routes = routes;
    }

    private static JsonWriter putRange(JsonWriter json, GroupHistoryQuery groupQuery) {
        return json.put("From", Instant.ofEpochMilli(groupQuery.fromMillis()))
                .put("To", Instant.ofEpochMilli(groupQuery.toMillis()));
    }

    /** Handles {@code /history/apps}: lists every throttled app on every store. */
    public Answer listThrottledApps(Call call) throws Rejected {
        return history.answer(call, HistoryRoutes.requestPath(call), null, null, 1, groupQuery -> {
            Map<String, ThrottledTimeTally> tallies = new TreeMap<>();
            List<HistoryMerger.HistoryGap> missing =
                    history.replayAll(groupQuery, GroupHistoryQuery.BATCH_STEPS_ALL_STORES, tallies);
            return routes.makeOfPast(() -> {
                List<ThrottledAppOnStore> all = new ArrayList<>();
                tallies.forEach((store, tally) ->
                        tally.throttledApps().forEach(held -> all.add(new ThrottledAppOnStore(store, held))));
                all.sort(Comparator.comparingLong(app -> -app.held.millis()));
                JsonWriter json = putRange(JsonWriter.object(), groupQuery).openArray("Held");
                for (ThrottledAppOnStore app : all) {
                    json.openObject().put("App", app.held.app()).put("Store", app.store);
                    HistoryRoutes.putThrottledTime(json, app.held).closeObject();
                }
                return HistoryRoutes.finishWithGaps(json.closeArray(), missing);
            });
        });
    }

    /** Handles {@code /what-if}: replays a store's history against another threshold. */
    public Answer whatIf(Call call) throws Rejected {
        String name = HistoryRoutes.storeName(call);
        LiveStore live = history.findStore(call);
        if (live == null) {
            throw history.unknownStoreError(name);
        }
        String threshold = call.query("threshold");
        if (threshold == null || threshold.isEmpty()) {
            throw Rejected.badInput("the threshold to try is missing: add threshold=0.5");
        }
        List<MetricSpec> metrics = live.state().spec().metrics();
        String wanted = call.query("metric");
        MetricSpec metric = metrics.stream()
                .filter(spec ->
                        wanted == null || wanted.isEmpty() || spec.name().equals(wanted))
                .findFirst()
                .orElseThrow(() -> Rejected.badInput(Rejected.quoted(String.valueOf(wanted)) + " is no metric of "
                        + name + ", which has "
                        + String.join(
                                ", ", metrics.stream().map(MetricSpec::name).toList())));
        ThresholdSimulation trial = new ThresholdSimulation(
                metric, Parameters.threshold(threshold), live.state().spec());
        String path = "/history/stores/" + HistoryRoutes.requestPath(call).substring("/what-if/".length());
        return history.answer(call, path, name, null, 1, groupQuery -> {
            ThrottledTimeTally was = groupQuery.newTally(null);
            ThrottledTimeTally wouldBe = groupQuery.newTally(trial);
            List<HistoryMerger.HistoryGap> missing =
                    HistoryRoutes.replay(groupQuery, name, live, List.of(was, wouldBe));
            WhatIfResult result = WhatIfResult.of(was.throttledApps(), wouldBe.throttledApps(), trial);
            Long knownFrom = was.knownFrom();
            JsonWriter json = putRange(JsonWriter.object().put("Store", name), groupQuery)
                    .put("KnownFrom", knownFrom == null ? null : Instant.ofEpochMilli(knownFrom))
                    .put("Metric", metric.name())
                    .put("Unit", metric.unit())
                    .put("Threshold", trial.threshold())
                    .put("InForce", result.inForce() == null ? null : StoreSeries.roundForDisplay(result.inForce()))
                    .put("Text", result.text(call.parameter("storeName"), MAX_NAMED))
                    .put("Bound", result.bound().name())
                    .put("BoundText", result.bound().text())
                    .openArray("Apps");
            for (WhatIfResult.AppComparison app : result.apps()) {
                json.openObject().put("App", app.name()).put("Text", app.text());
                HistoryRoutes.putThrottledTime(json.openObject("Was"), app.was())
                        .closeObject();
                HistoryRoutes.putThrottledTime(json.openObject("WouldBe"), app.wouldBe())
                        .closeObject()
                        .closeObject();
            }
            return HistoryRoutes.finishWithGaps(json.closeArray(), missing);
        });
    }
}
