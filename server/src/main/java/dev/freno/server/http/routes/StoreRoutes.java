package dev.freno.server.http.routes;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Finding;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.http.check.VerdictText;
import dev.freno.server.http.nodes.Forwarder;
import dev.freno.server.http.nodes.Forwarder.Result;
import dev.freno.server.http.nodes.NodeProtocol;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.TargetText;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.check.Checker.Explained;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.StoreReport;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code /stores} and {@code /explain}. {@code /stores} is never forwarded to the leader. It shows what this
 * node has measured: each store's check result, its metrics with the value of each host, and the state of host
 * discovery. Fields without a value are omitted.
 */
final class StoreRoutes {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final NodeParts node;
    private final Forwarder forwarder;

    StoreRoutes(NodeParts node, Forwarder forwarder) {
        this.node = node;
        this.forwarder = forwarder;
    }

    Answer all() {
        JsonWriter json = JsonWriter.object();
        for (LiveStore store : node.stores().all()) {
            StoreReport report = node.reports().apply(store.key());
            if (report != null) {
                putStore(json.openObject(store.key().toString()), report);
            }
        }
        return Answer.json(json);
    }

    Answer one(Call call) {
        String type = call.parameter("storeType");
        String name = call.parameter("storeName");
        StoreReport report = findReport(type, name);
        return report == null
                ? Answer.general(HttpResponseStatus.NOT_FOUND.code(), "No store " + Rejected.quoted(type + "/" + name))
                : Answer.json(putStore(JsonWriter.object(), report));
    }

    /**
     * Explains how a check would be answered, without side effects such as counting it. The request is forwarded to the
     * leader like a check; if no leader is reachable, this node explains the check from its own measurements.
     */
    Answer explain(Call call) throws Rejected {
        CheckRequest check = node.checker()
                .resolved(new CheckRequest(
                        call.parameter("app"),
                        call.parameter("storeType"),
                        call.parameter("storeName"),
                        null,
                        false,
                        "low".equals(call.query("p")),
                        CheckRequest.Origin.CLIENT));
        HttpServerRequest request = call.context().request();
        if (!node.group().isLeading() && forwarder.mayForward(request)) {
            Result passed = RouteTable.await(forwarder.pass(
                    AccessLevel.OBSERVE, TargetText.originForm(request.uri()), Duration.ZERO, call.context()));
            // A local token is valid only on this node, so in a group without a secret the leader responds with 401. In
            // that case, explain the check from this node's own measurements.
            if (passed instanceof Result.Answered answered
                    && (answered.answer().status() != HttpResponseStatus.UNAUTHORIZED.code()
                            || call.context().caller().source() != Caller.Source.LOCAL_TOKEN)) {
                return answered.answer();
            }
        }
        return explain(check, request);
    }

    private Answer explain(CheckRequest check, HttpServerRequest request) {
        GroupStatus status = node.group().status();
        NodeProtocol.putLeadershipHeader(request, node.group().isLeading(), node.group());
        Moment now = node.moments().now();
        StoreReport found = findReport(check.storeType(), check.storeName());
        StoreReport report = found == null ? null : found.lastKnown(now);
        Explained explained = node.checker()
                .explain(
                        check,
                        report == null ? null : report.state(),
                        report == null ? Map.of() : report.required(),
                        now);
        String leader = explained.evidence().leading() ? status.serviceId() : status.leader();
        return Answer.json(new Explanation(explained, report, leader == null ? "" : leader).toResponse());
    }

    private @Nullable StoreReport findReport(String type, String name) {
        LiveStore store = node.stores().find(type, name);
        return store == null ? null : node.reports().apply(store.key());
    }

    /** Writes the fields of a store into the open JSON object, and closes the object. */
    private JsonWriter putStore(JsonWriter json, StoreReport report) {
        Moment now = node.moments().now();
        Verdict.Measured verdict = report.verdict(now);
        Verdict.Dependency blocker = verdict.blocker();
        json.put("Reason", verdict.reason())
                .put("Message", VerdictText.message(verdict))
                .putKnown("BlockingMetricName", blocker == null ? null : blocker.store())
                .putKnown("Dormant", report.dormant() ? true : null)
                .openObject("Metrics");
        List<MetricSpec> metrics = report.state().spec().metrics();
        for (int i = 0; i < metrics.size(); i++) {
            MetricSpec metric = metrics.get(i);
            Finding finding = verdict.findings().get(i);
            boolean hasValue = finding.reason().hasValue();
            json.openObject(metric.name())
                    .putKnown("Value", hasValue ? finding.value() : null)
                    .put("Threshold", finding.threshold())
                    .putKnown("Load", hasValue ? finding.shownLoad() : null)
                    .put("Reason", finding.reason())
                    .put("Message", VerdictText.of(finding.reason(), finding))
                    .putKnown("Host", finding.host())
                    .putKnown("AgeMillis", finding.ageNanos() == Finding.NO_AGE ? null : millis(finding.ageNanos()))
                    .openObject("Hosts");
            report.hosts(metric, now).forEach(host -> putHost(json, host, metric, now));
            json.closeObject().closeObject();
        }
        json.closeObject();
        report.notes().forEach(note -> note.put(json));
        InventoryState inventory = report.inventory();
        Long confirmed = inventory.confirmedAtNanos();
        return json.openObject("Inventory")
                .put("Source", inventory.source())
                .put("Hosts", inventory.hosts())
                .putKnown("AgeMillis", confirmed == null ? null : millis(now.nanos() - confirmed))
                .put("Failing", inventory.isFailing())
                .putKnown("Message", inventory.isFailing() ? inventory.failure() : inventory.warning())
                .closeObject()
                .closeObject();
    }

    private static void putHost(JsonWriter json, HostReading host, MetricSpec metric, Moment now) {
        HostStatus status = host.status(metric.freshnessNanos(), now.nanos());
        json.openObject(host.host().toString())
                .put("Counted", status == HostStatus.COUNTED)
                .putKnown("Why", status == HostStatus.COUNTED ? null : status)
                .putKnown("Awaits", host.joining(metric, now.nanos()));
        switch (host.reading()) {
            case Reading.Value value -> {
                long age = now.nanos() - value.atNanos();
                json.put("Value", value.value());
                if (age > metric.freshnessNanos()) {
                    putFailure(json, FailureKind.STALE);
                }
                json.put("AgeMillis", millis(age)).putKnown("Detail", value.note());
            }
            case Reading.Failure failure ->
                putFailure(json, failure.kind())
                        .put("AgeMillis", millis(now.nanos() - failure.atNanos()))
                        .put("Detail", failure.detail());
            case null -> {}
        }
        json.closeObject();
    }

    private static JsonWriter putFailure(JsonWriter json, FailureKind kind) {
        return json.put("Failure", kind).put("Message", kind.text());
    }

    private static long millis(long ageNanos) {
        return Math.max(0, ageNanos) / NANOS_PER_MILLI;
    }
}
