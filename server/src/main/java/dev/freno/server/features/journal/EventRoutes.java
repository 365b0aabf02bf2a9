package dev.freno.server.features.journal;

import dev.freno.core.reading.HostReading;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.StoreKey;
import dev.freno.server.events.Event.EventTopic;
import dev.freno.server.events.EventEntry;
import dev.freno.server.http.nodes.PeerQueryClient;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.routes.RouteTable.RouteRequest;
import dev.freno.server.http.wire.CsvResponse;
import dev.freno.server.http.wire.HttpAnswer;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.http.wire.RequestParameters;
import dev.freno.server.http.wire.RequestRejectedException;
import dev.freno.server.http.wire.RequestTarget;
import dev.freno.server.responses.EventsResponse;
import dev.freno.server.responses.MissingTimeRange;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.StoreReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The {@code /events} route, which returns the merged events of all nodes of the group. */
final class EventRoutes {
    private static final int DEFAULT_LIMIT = 200;
    private static final int MAX_LIMIT = 5_000;
    private static final List<String> COLUMNS =
            List.of("At", "Type", "Topic", "Text", "Node", "Store", "Host", "App", "By", "From", "Reason", "Id");

    private final NodeComponents node;
    private final RouteTable routes;
    private final EventJournal journal;

    EventRoutes(NodeComponents node, RouteTable routes, EventJournal journal) {
        this.journal = journal;
        this.node = node;
        this.routes = routes;
    }

    public HttpAnswer serveEvents(RouteRequest call) throws RequestRejectedException {
        EventJournal.EventQuery query = parseQuery(call);
        List<PeerQueryClient.PeerReply> answers =
                routes.queryOtherNodes(call, buildUrlForOtherNodes(call, query), member -> true);
        return routes.runOnLargeResponseThread(
                () -> mergeAndRenderEvents(call, query.withHostFilter(hostNamesOf(query.store())), answers));
    }

    private EventJournal.EventQuery parseQuery(RouteRequest call) throws RequestRejectedException {
        RequestParameters.TimeRange range = RequestParameters.parseTimeRange(
                call.queryParameter("from"),
                call.queryParameter("to"),
                node.moments().now().epochMillis());
        String topic = call.queryParameter("topic");
        return new EventJournal.EventQuery(
                range.fromMillis(),
                range.toMillis(),
                call.queryParameter("app"),
                addRequiredStores(call.queryParameterOfAnyLength("refusals")),
                call.queryParameterOfAnyLength("store"),
                Set.of(),
                topic == null ? null : parseTopic(topic),
                RequestParameters.parseCount(call.queryParameter("limit"), DEFAULT_LIMIT, MAX_LIMIT, "a limit"));
    }

    /** Returns the stores of a comma-separated list, and the stores whose lag makes those stores refuse writes. */
    private Set<String> addRequiredStores(@Nullable String list) {
        Set<String> names = new HashSet<>(list == null ? List.of() : List.of(list.split(",")));
        for (LiveStore store : node.stores().allStores()) {
            if (names.contains(store.key().toString())) {
                node.stores().requiredStores(store).keySet().forEach(required -> names.add(required.toString()));
            }
        }
        return names;
    }

    private static EventTopic parseTopic(String text) throws RequestRejectedException {
        return Arrays.stream(EventTopic.values())
                .filter(topic -> topic.name().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(text)
                        + " is no topic: there are " + Arrays.toString(EventTopic.values())));
    }

    /**
     * Builds the URL with which an {@code /events} query is forwarded to the other nodes. The time range is sent as
     * absolute timestamps, because the nodes' clocks differ. These parameters come first, so they override the client's
     * own {@code from} and {@code to}.
     */
    private static String buildUrlForOtherNodes(RouteRequest call, EventJournal.EventQuery query) {
        String clientQuery = call.target()
                .substring(Math.min(
                        RequestTarget.indexOfPathEnd(call.target()) + 1,
                        call.target().length()));
        return "/events?format=json&from=" + query.fromMillis() + "&to=" + query.toMillis() + "&" + clientQuery;
    }

    /**
     * Returns the names of a store's hosts in every form that a skip-host command accepts (with or without port and
     * store), in lower case. They are used to find the skip-host events that concern the store.
     */
    private Set<String> hostNamesOf(@Nullable String store) {
        Set<String> names = new HashSet<>();
        for (LiveStore live : node.stores().allStores()) {
            StoreKey key = live.key();
            StoreReport report = key.toString().equals(store) || key.name().equals(store)
                    ? node.reports().apply(key)
                    : null;
            if (report != null) {
                for (HostReading reading :
                        report.hosts().stream().flatMap(List::stream).toList()) {
                    for (String name :
                            List.of(reading.host().host(), reading.host().toString())) {
                        names.add(name.toLowerCase(Locale.ROOT));
                        names.add((name + SkippedHost.STORE_SIGN + key.name()).toLowerCase(Locale.ROOT));
                    }
                }
            }
        }
        return names;
    }

    private HttpAnswer mergeAndRenderEvents(
            RouteRequest call, EventJournal.EventQuery query, List<PeerQueryClient.PeerReply> answers)
            throws RequestRejectedException {
        List<EventSearchResult> all = new ArrayList<>(List.of(journal.findEvents(query)));
        Map<String, String> missing = new LinkedHashMap<>();
        for (PeerQueryClient.PeerReply answer : answers) {
            String node = answer.member().name();
            switch (answer) {
                case PeerQueryClient.PeerReply.Failed failure -> missing.put(node, failure.why());
                case PeerQueryClient.PeerReply.Answered reply -> {
                    try {
                        all.add(EventSearchResult.parse(reply.body().getBytes()));
                    } catch (IOException e) {
                        missing.put(node, "answers what this node does not understand");
                    }
                }
            }
        }
        EventSearchResult found = EventSearchResult.merge(all, query.limit());
        return CsvResponse.isRequested(call.context().request(), call.queryParameter("format"))
                ? renderCsv(found)
                : renderJson(found, query, missing);
    }

    private static HttpAnswer renderJson(
            EventSearchResult found, EventJournal.EventQuery query, Map<String, String> missing) {
        List<MissingTimeRange> ranges = new ArrayList<>();
        missing.forEach(
                (node, why) -> ranges.add(MissingTimeRange.of(node, query.fromMillis(), query.toMillis(), why)));
        return HttpAnswer.json(new EventsResponse(
                found.entries().stream().map(EventEntry::toEventJson).toList(), found.hasMore(), ranges));
    }

    private static HttpAnswer renderCsv(EventSearchResult found) {
        CsvResponse csv = new CsvResponse(COLUMNS);
        for (EventEntry entry : found.entries()) {
            csv.addRow(Arrays.asList(
                    entry.at(),
                    entry.kind(),
                    entry.topic(),
                    entry.text(),
                    entry.node(),
                    entry.store(),
                    entry.host(),
                    entry.app(),
                    entry.by(),
                    entry.from(),
                    entry.reason(),
                    entry.id()));
        }
        return csv.toHttpAnswer();
    }
}
