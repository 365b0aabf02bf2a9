package dev.freno.server.http.routes;

import dev.freno.core.check.Finding;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.counters.HealthMonitor;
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
import dev.freno.server.responses.ConsensusStatusResponse;
import dev.freno.server.responses.GroupResponse;
import dev.freno.server.responses.GroupResponse.MemberEntry;
import dev.freno.server.responses.GroupResponse.RaftPeerEntry;
import dev.freno.server.responses.GroupResponse.RaftState;
import dev.freno.server.responses.LastCheck;
import dev.freno.server.responses.ReloadStatus;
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
import org.jspecify.annotations.Nullable;

/** The routes that report on the node and its group: leadership, members, aggregated metrics and recent apps. */
public final class NodeRoutes {
    private static final int DECIMALS = 6;
    private static final int BRIEF_DECIMALS = 3;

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
        return Answer.json(new GroupResponse(
                node.group().status().leader(),
                node.group().members().stream().map(NodeRoutes::toMemberEntry).toList(),
                node.warnings().get(),
                report == null ? null : Objects.toString(report.leaderHttp(), null),
                report == null
                        ? null
                        : report.nodes().entrySet().stream()
                                .map(peer -> toPeerEntry(peer.getKey(), peer.getValue(), report.about(peer.getKey())))
                                .toList(),
                ReloadStatus.of(node.configuration().get())));
    }

    private static MemberEntry toMemberEntry(Member member) {
        return new MemberEntry(
                member.name(),
                Objects.toString(member.http(), null),
                member.leads(),
                member.self(),
                member.answers(),
                member.entriesBehind(),
                toMillis(member.sinceAnswer()),
                member.about().version(),
                toMillis(member.about().clockAhead()));
    }

    private static RaftPeerEntry toPeerEntry(InstanceKey address, PeerState state, PeerAbout about) {
        String name = address.toString();
        Long clockAhead = toMillis(about.clockAhead());
        return switch (state) {
            case PeerState.Unreachable(String why) ->
                new RaftPeerEntry(name, why, null, null, about.version(), clockAhead);
            case PeerState.Empty(boolean ready) ->
                new RaftPeerEntry(name, null, ready, null, about.version(), clockAhead);
            case PeerState.Member member -> {
                List<String> members = member.members().stream()
                        .map(InstanceKey::toString)
                        .sorted()
                        .toList();
                RaftState raft = new RaftState(
                        member.role(), member.term(), member.committed(), member.applied(), members, about.forced());
                yield new RaftPeerEntry(name, null, null, raft, about.version(), clockAhead);
            }
        };
    }

    private static @Nullable Long toMillis(@Nullable Duration duration) {
        return duration == null ? null : Long.valueOf(duration.toMillis());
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
        return Answer.json(new ConsensusStatusResponse(
                status.serviceId(),
                status.healthy(),
                status.leading(),
                Objects.requireNonNullElse(status.leader(), ""),
                status.state(),
                node.config().identity().domain(),
                node.config().identity().shareDomain(),
                leaders,
                // The list of the share domain's leaders includes this node, as in the original freno.
                leaders == null
                        ? null
                        : Stream.concat(Stream.of(status.serviceId()), leaders.values().stream())
                                .sorted()
                                .toList(),
                services == null ? null : services.healthy(),
                status.forced()));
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
                LastCheck last = LastCheck.read(peerChecks.fields(client));
                checks.merge(client, last, (one, other) -> one.checkedAtEpoch() < other.checkedAtEpoch() ? other : one);
            }
        }
        JsonWriter json = JsonWriter.object();
        checks.forEach(json::putRecord);
        return Answer.json(json);
    }
}
