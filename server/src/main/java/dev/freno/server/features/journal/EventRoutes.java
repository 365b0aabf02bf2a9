package dev.freno.server.features.journal;

import dev.freno.core.reading.HostReading;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.StoreKey;
import dev.freno.server.events.Entry;
import dev.freno.server.events.Event.Topic;
import dev.freno.server.http.nodes.OtherNodes;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.Csv;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.TargetText;
import dev.freno.server.responses.EventsResponse;
import dev.freno.server.responses.MissingRange;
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

    private final NodeParts node;
    private final RouteTable routes;
    private final Journal journal;

    EventRoutes(NodeParts node, RouteTable routes, Journal journal) {
        this.journal = journal;
        this.node = node;
        this.routes = routes;
    }

    public Answer events(Call call) throws Rejected {
        Journal.Query query = parseQuery(call);
        List<OtherNodes.PeerReply> answers = routes.askOthers(call, buildPeerUrl(call, query), member -> true);
        return routes.make(() -> mergeAndRender(call, query.withHosts(hostNamesOf(query.store())), answers));
    }

    private Journal.Query parseQuery(Call call) throws Rejected {
        Parameters.TimeRange range = Parameters.timeRange(
                call.query("from"), call.query("to"), node.moments().now().epochMillis());
        String topic = call.query("topic");
        return new Journal.Query(
                range.fromMillis(),
                range.toMillis(),
                call.query("app"),
                call.text("store"),
                Set.of(),
                topic == null ? null : parseTopic(topic),
                Parameters.count(call.query("limit"), DEFAULT_LIMIT, MAX_LIMIT, "a limit"));
    }

    private static Topic parseTopic(String text) throws Rejected {
        return Arrays.stream(Topic.values())
                .filter(topic -> topic.name().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> Rejected.badInput(
                        Rejected.quoted(text) + " is no topic: there are " + Arrays.toString(Topic.values())));
    }

    /**
     * Builds the URL with which an {@code /events} query is forwarded to the other nodes. The time range is sent as
     * absolute timestamps, because the nodes' clocks differ. These parameters come first, so they override the client's
     * own {@code from} and {@code to}.
     */
    private static String buildPeerUrl(Call call, Journal.Query query) {
        String clientQuery = call.target()
                .substring(Math.min(
                        TargetText.pathEnd(call.target()) + 1, call.target().length()));
        return "/events?format=json&from=" + query.fromMillis() + "&to=" + query.toMillis() + "&" + clientQuery;
    }

    /**
     * Returns the names of a store's hosts in every form that a skip-host command accepts (with or without port and
     * store), in lower case. They are used to find the skip-host events that concern the store.
     */
    private Set<String> hostNamesOf(@Nullable String store) {
        Set<String> names = new HashSet<>();
        for (LiveStore live : node.stores().all()) {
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

    private Answer mergeAndRender(Call call, Journal.Query query, List<OtherNodes.PeerReply> answers) throws Rejected {
        List<EventSearchResult> all = new ArrayList<>(List.of(journal.find(query)));
        Map<String, String> missing = new LinkedHashMap<>();
        for (OtherNodes.PeerReply answer : answers) {
            String node = answer.member().name();
            switch (answer) {
                case OtherNodes.PeerReply.Silent silent -> missing.put(node, silent.why());
                case OtherNodes.PeerReply.Answered reply -> {
                    try {
                        all.add(EventSearchResult.parse(reply.body().getBytes()));
                    } catch (IOException e) {
                        missing.put(node, "answers what this node does not understand");
                    }
                }
            }
        }
        EventSearchResult found = EventSearchResult.merge(all, query.limit());
        return Csv.isWanted(call.context().request(), call.query("format"))
                ? renderCsv(found)
                : renderJson(found, query, missing);
    }

    private static Answer renderJson(EventSearchResult found, Journal.Query query, Map<String, String> missing) {
        List<MissingRange> ranges = new ArrayList<>();
        missing.forEach((node, why) -> ranges.add(MissingRange.of(node, query.fromMillis(), query.toMillis(), why)));
        return Answer.json(
                new EventsResponse(found.entries().stream().map(Entry::toLine).toList(), found.more(), ranges));
    }

    private static Answer renderCsv(EventSearchResult found) {
        Csv csv = new Csv(COLUMNS);
        for (Entry entry : found.entries()) {
            csv.add(Arrays.asList(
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
        return csv.answer();
    }
}
