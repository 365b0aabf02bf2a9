package dev.freno.server.http.routes;

import dev.freno.core.check.Finding;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.config.ConfigLoader.ConfigStatus;
import dev.freno.server.counters.HealthMonitor;
import dev.freno.server.counters.RecentApps.LastCheck;
import dev.freno.server.group.DomainServices;
import dev.freno.server.group.GroupReport;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.Member;
import dev.freno.server.group.PeerAbout;
import dev.freno.server.group.PeerState;
import dev.freno.server.http.check.VerdictText;
import dev.freno.server.http.nodes.OtherNodes;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.net.Fields;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The routes that report on the node and its group: leadership, members, aggregated metrics and recent apps. */
public final class NodeRoutes {
    private static final int DECIMALS = 6;
    private static final int BRIEF_DECIMALS = 3;
    /** The maximum number of errors that are listed for a rejected configuration. A broken file can have thousands. */
    private static final int MAX_REASONS = 20;

    private final Answer leads = Answer.json(JsonWriter.of("HTTP 200"));
    private final Answer follows =
            new Answer(HttpResponseStatus.NOT_FOUND.code(), Answer.JSON, JsonWriter.of("HTTP 404"));
    private final NodeParts node;

    NodeRoutes(NodeParts node) {
        this.node = node;
    }

    Answer leaderCheck() {
        return node.group().isLeading() ? leads : follows;
    }

    Answer hostName() {
        return Answer.json(JsonWriter.of(node.hostName()));
    }

    /**
     * Handles {@code /group}: lists the freno nodes of the group, omitting fields whose value is unknown. With
     * {@code look=true}, the method also queries each node for its raft state, and blocks meanwhile.
     */
    Answer members(Call call) throws Rejected {
        GroupReport report = "true".equals(call.query("look")) ? node.group().look() : null;
        JsonWriter json = JsonWriter.object()
                .put("Leader", node.group().status().leader())
                .openArray("Members");
        for (Member member : node.group().members()) {
            Duration sinceAnswer = member.sinceAnswer();
            json.openObject()
                    .put("Name", member.name())
                    .putKnown("Http", member.http())
                    .put("Leads", member.leads())
                    .put("Self", member.self())
                    .putKnown("Answers", member.answers())
                    .putKnown("EntriesBehind", member.entriesBehind())
                    .putKnown("SinceAnswerMillis", sinceAnswer == null ? null : sinceAnswer.toMillis());
            putAbout(json, member.about()).closeObject();
        }
        json.closeArray().put("Warnings", node.warnings().get());
        if (report != null) {
            putReport(json, report);
        }
        return Answer.json(putConfiguration(json, node.configuration().get()));
    }

    private static JsonWriter putAbout(JsonWriter json, PeerAbout about) {
        Duration ahead = about.clockAhead();
        return json.putKnown("Version", about.version())
                .putKnown("ClockAheadMillis", ahead == null ? null : ahead.toMillis());
    }

    /** Writes each node's raft state (role, term, commit index, members) as JSON, for {@code freno group status}. */
    private static void putReport(JsonWriter json, GroupReport report) {
        json.putKnown("LeaderHttp", report.leaderHttp()).openArray("Nodes");
        report.nodes().forEach((name, state) -> {
            json.openObject().put("Name", name);
            switch (state) {
                case PeerState.Unreachable silent -> json.put("Why", silent.why());
                case PeerState.Empty empty -> json.put("Ready", empty.ready());
                case PeerState.Member member ->
                    json.put("Role", member.role())
                            .put("Term", member.term())
                            .put("Committed", member.committed())
                            .put("Applied", member.applied())
                            .put(
                                    "Members",
                                    member.members().stream()
                                            .map(InstanceKey::toString)
                                            .sorted()
                                            .toList())
                            .put("Forced", report.about(name).forced());
            }
            putAbout(json, report.about(name)).closeObject();
        });
        json.closeArray();
    }

    /**
     * Writes the JSON object {@code Configuration}: which configuration files were read and when, why a reload was
     * rejected, and which changes take effect only after a restart.
     */
    public static JsonWriter putConfiguration(JsonWriter json, ConfigStatus status) {
        return json.openObject("Configuration")
                .put("Files", status.files())
                .put("ReadAt", status.readMillis())
                .put("Since", status.sinceMillis())
                .put("Refused", status.refused().stream().limit(MAX_REASONS).toList())
                .put(
                        "AfterRestart",
                        status.afterRestart().stream().limit(MAX_REASONS).toList())
                .closeObject();
    }

    Answer leader() {
        String leader = node.group().status().leader();
        return leader == null
                ? Answer.empty(HttpResponseStatus.INTERNAL_SERVER_ERROR.code())
                : Answer.json(JsonWriter.of(leader));
    }

    Answer state() {
        return Answer.json(JsonWriter.of(node.group().status().state()));
    }

    Answer status() {
        GroupStatus status = node.group().status();
        DomainServices services = status.services();
        Map<String, String> leaders = services == null ? null : new TreeMap<>(services.leadersByDomain());
        return Answer.json(JsonWriter.object()
                .put("ServiceID", status.serviceId())
                .put("Healthy", status.healthy())
                .put("IsLeader", status.leading())
                .put("Leader", Objects.requireNonNullElse(status.leader(), ""))
                .put("State", status.state())
                .put("Domain", node.config().identity().domain())
                .put("ShareDomain", node.config().identity().shareDomain())
                .put("ShareDomainServices", leaders)
                // ShareDomainServicesList includes this node itself, as in the original freno.
                .put(
                        "ShareDomainServicesList",
                        leaders == null
                                ? null
                                : Stream.concat(Stream.of(status.serviceId()), leaders.values().stream())
                                        .sorted()
                                        .toList())
                .put("HealthyDomainServicesList", services == null ? null : services.healthy())
                .put("Forced", status.forced()));
    }

    Answer aggregatedMetrics(Call call) throws Rejected {
        int decimals = "true".equals(call.query("brief")) ? BRIEF_DECIMALS : DECIMALS;
        Moment now = node.moments().now();
        SortedMap<String, String> values = new TreeMap<>();
        for (LiveStore store : node.stores().all()) {
            String name = store.key().toString();
            for (Finding finding : Checker.verdict(store.state(), now).findings()) {
                String text = finding.reason().hasValue()
                        ? new BigDecimal(finding.value())
                                .setScale(decimals, RoundingMode.HALF_EVEN)
                                .toPlainString()
                        : "error: " + VerdictText.of(finding.reason(), finding);
                // The first metric is listed under the store's name, as in the original freno, and others as
                // store/metric.
                values.put(values.containsKey(name) ? name + "/" + finding.metric() : name, text);
            }
        }
        return Answer.json(JsonWriter.of(values));
    }

    Answer metricsHealth() {
        Moment now = node.moments().now();
        JsonWriter json = JsonWriter.object();
        node.counters()
                .health()
                .lastHealthy()
                .forEach((store, last) -> json.openObject(store.toString())
                        .put("LastHealthyAt", Instant.ofEpochMilli(last.epochMillis()))
                        .put("SecondsSinceLastHealthy", HealthMonitor.secondsSince(last, now))
                        .closeObject());
        return Answer.json(json);
    }

    /**
     * Lists the apps that sent checks, within the last {@code lastMinutes} if the path has that parameter.
     *
     * @param answers the other nodes' replies to the same request, because each node records only the checks that it
     *     answered
     */
    Answer recentApps(Call call, List<OtherNodes.PeerReply> answers) throws Rejected {
        String minutes = call.parameter("lastMinutes");
        SortedMap<String, LastCheck> checks =
                node.counters().recentApps().report(minutes.isEmpty() ? 0 : Parameters.minutes(minutes));
        for (OtherNodes.PeerReply answer : answers) {
            Fields peerChecks = answer instanceof OtherNodes.PeerReply.Answered answered
                    ? Fields.of(answered.body().toString(StandardCharsets.UTF_8))
                    : null;
            if (peerChecks == null) {
                continue;
            }
            for (String client : peerChecks.keySet()) {
                Fields check = peerChecks.fields(client);
                LastCheck last = new LastCheck(
                        (long) check.number("CheckedAtEpoch", 0), (long) check.number("MinutesSinceChecked", 0));
                checks.merge(client, last, (one, other) -> one.checkedAtEpoch() < other.checkedAtEpoch() ? other : one);
            }
        }
        JsonWriter json = JsonWriter.object();
        checks.forEach((client, check) -> json.openObject(client)
                .put("CheckedAtEpoch", check.checkedAtEpoch())
                .put("MinutesSinceChecked", check.minutesSinceChecked())
                .closeObject());
        return Answer.json(json);
    }
}
