package dev.freno.server.features.history;

import dev.freno.core.store.MetricSpec;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.responses.WaitingAppsResponse;
import dev.freno.server.responses.WaitingAppsResponse.WaitingApp;
import dev.freno.server.responses.WhatIfResponse;
import dev.freno.server.responses.WhatIfResponse.SimulatedApp;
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

    public ThrottledTimeRoutes(HistoryRoutes history, RouteTable routes) {
        this.history = history;
        this.routes = routes;
    }

    private static String formatTime(long epochMillis) {
        return Instant.ofEpochMilli(epochMillis).toString();
    }

    /** Handles {@code /history/apps}: lists every throttled app on every store. */
    public Answer listThrottledApps(Call call) throws Rejected {
        return history.answer(call, HistoryRoutes.requestPath(call), null, null, 1, groupQuery -> {
            Map<String, ThrottledTimeTally> tallies = new TreeMap<>();
            List<HistoryMerger.HistoryGap> missing =
                    history.replayAll(groupQuery, GroupHistoryQuery.BATCH_STEPS_ALL_STORES, tallies);
            return routes.makeOfPast(() -> {
                List<WaitingApp> apps = new ArrayList<>();
                tallies.forEach((store, tally) -> tally.throttledApps()
                        .forEach(app -> apps.add(new WaitingApp(app.app(), store, HistoryRoutes.toWaitingTime(app)))));
                apps.sort(Comparator.comparingLong(app -> -app.time().totalMillis()));
                return Answer.json(new WaitingAppsResponse(
                        formatTime(groupQuery.fromMillis()),
                        formatTime(groupQuery.toMillis()),
                        apps,
                        HistoryRoutes.toMissingRanges(missing)));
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
            List<SimulatedApp> apps = result.apps().stream()
                    .map(app -> new SimulatedApp(
                            app.name(),
                            app.text(),
                            HistoryRoutes.toWaitingTime(app.was()),
                            HistoryRoutes.toWaitingTime(app.wouldBe())))
                    .toList();
            return Answer.json(new WhatIfResponse(
                    name,
                    formatTime(groupQuery.fromMillis()),
                    formatTime(groupQuery.toMillis()),
                    knownFrom == null ? null : formatTime(knownFrom),
                    metric.name(),
                    metric.unit(),
                    trial.threshold(),
                    result.inForce() == null ? null : StoreSeries.roundForDisplay(result.inForce()),
                    result.text(call.parameter("storeName"), MAX_NAMED),
                    result.bound().name(),
                    result.bound().text(),
                    apps,
                    HistoryRoutes.toMissingRanges(missing)));
        });
    }
}
