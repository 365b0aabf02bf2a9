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
public final class HeldRoutes {
    /** Maximum number of apps named in the text of a what-if response. */
    private static final int MAX_NAMED = 3;

    private final HistoryRoutes history;
    private final RouteTable routes;

    /** The throttling statistics of one app on one store. */
    private record OnStore(String store, HeldApp held) {}

    public HeldRoutes(HistoryRoutes history, RouteTable routes) {
        this.history = history;
        this.routes = routes;
    }

    private static JsonWriter begin(JsonWriter json, GroupPast past) {
        return json.put("From", Instant.ofEpochMilli(past.fromMillis()))
                .put("To", Instant.ofEpochMilli(past.toMillis()));
    }

    /** Handles {@code /history/apps}: lists every throttled app on every store. */
    public Answer ofApps(Call call) throws Rejected {
        return history.answer(call, HistoryRoutes.path(call), null, null, 1, past -> {
            Map<String, HeldApps> tallies = new TreeMap<>();
            List<Merge.Missing> missing = history.replayAll(past, GroupPast.STEPS_OF_ALL, tallies);
            return routes.makeOfPast(() -> {
                List<OnStore> all = new ArrayList<>();
                tallies.forEach((store, tally) -> tally.held().forEach(held -> all.add(new OnStore(store, held))));
                all.sort(Comparator.comparingLong(app -> -app.held.millis()));
                JsonWriter json = begin(JsonWriter.object(), past).openArray("Held");
                for (OnStore app : all) {
                    json.openObject().put("App", app.held.app()).put("Store", app.store);
                    HistoryRoutes.putHeld(json, app.held).closeObject();
                }
                return HistoryRoutes.end(json.closeArray(), missing);
            });
        });
    }

    /** Handles {@code /what-if}: replays a store's history against another threshold. */
    public Answer whatIf(Call call) throws Rejected {
        String name = HistoryRoutes.store(call);
        LiveStore live = history.find(call);
        if (live == null) {
            throw history.noStore(name);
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
        Trial trial =
                new Trial(metric, Parameters.threshold(threshold), live.state().spec());
        String path = "/history/stores/" + HistoryRoutes.path(call).substring("/what-if/".length());
        return history.answer(call, path, name, null, 1, past -> {
            HeldApps was = past.tally(null);
            HeldApps wouldBe = past.tally(trial);
            List<Merge.Missing> missing = HistoryRoutes.replay(past, name, live, List.of(was, wouldBe));
            WhatIf found = WhatIf.of(was.held(), wouldBe.held(), trial);
            Long knownFrom = was.knownFrom();
            JsonWriter json = begin(JsonWriter.object().put("Store", name), past)
                    .put("KnownFrom", knownFrom == null ? null : Instant.ofEpochMilli(knownFrom))
                    .put("Metric", metric.name())
                    .put("Unit", metric.unit())
                    .put("Threshold", trial.threshold())
                    .put("InForce", found.inForce() == null ? null : StoreSeries.shown(found.inForce()))
                    .put("Text", found.text(call.parameter("storeName"), MAX_NAMED))
                    .put("Bound", found.bound().name())
                    .put("BoundText", found.bound().text())
                    .openArray("Apps");
            for (WhatIf.App app : found.apps()) {
                json.openObject().put("App", app.name()).put("Text", app.text());
                HistoryRoutes.putHeld(json.openObject("Was"), app.was()).closeObject();
                HistoryRoutes.putHeld(json.openObject("WouldBe"), app.wouldBe())
                        .closeObject()
                        .closeObject();
            }
            return HistoryRoutes.end(json.closeArray(), missing);
        });
    }
}
