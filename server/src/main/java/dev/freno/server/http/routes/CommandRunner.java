package dev.freno.server.http.routes;

import dev.freno.core.rules.AppName;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.counters.RecentApps;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.CommandOutcome;
import dev.freno.server.group.CommandResult;
import dev.freno.server.http.nodes.ForwardingProtocol;
import dev.freno.server.http.nodes.LeaderForwarder;
import dev.freno.server.http.nodes.LeaderForwarder.ForwardingResult;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.routes.RouteTable.RouteRequest;
import dev.freno.server.http.routes.RuleVersionGuard.VersionedResult;
import dev.freno.server.http.wire.HttpAnswer;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.http.wire.RequestParameters;
import dev.freno.server.http.wire.RequestRejectedException;
import dev.freno.server.json.JsonWriter;
import dev.freno.server.responses.StatusResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands that change the rules, such as {@code throttle-app}, and builds their HTTP responses. The leader
 * commits a command in its group of freno nodes; any other node forwards it to the leader. Thread-safe.
 */
public final class CommandRunner {
    private static final String INSTEAD_OF_PAUSE =
            ". Until then, `freno throttle all` holds the apps that have no throttle of their own";

    private final NodeComponents node;
    private final LeaderForwarder forwarder;
    private final RuleRateLimit rateLimit;
    private final RuleVersionGuard versionGuard;

    CommandRunner(NodeComponents node, LeaderForwarder forwarder) {
        this.node = node;
        this.forwarder = forwarder;
        this.rateLimit = new RuleRateLimit(node.moments());
        this.versionGuard = new RuleVersionGuard(node);
    }

    /** Returns who sent a command, from which address, when, and with what reason. */
    public RuleOrigin readAuthorAndReason(RouteRequest call) throws RequestRejectedException {
        RequestContext context = call.context();
        return new RuleOrigin(
                context.caller().name(),
                RecentApps.sanitizeAddress(context.sender().client()),
                node.moments().now().epochMillis(),
                RequestParameters.parseReason(call.queryParameterOfAnyLength("reason")));
    }

    /**
     * Commits a command and returns the response. The command is forwarded to the leader if this node is not the
     * leader, or loses leadership before anything has changed. Blocks for a few seconds at most.
     */
    public HttpAnswer execute(RouteRequest call, RuleCommand command) throws RequestRejectedException {
        return execute(call, command, null);
    }

    /** @param seenVersion the only version of the rule that the command may change; null for any version */
    HttpAnswer execute(RouteRequest call, RuleCommand command, @Nullable String seenVersion)
            throws RequestRejectedException {
        RequestContext context = call.context();
        RemoteCommandGuard.rejectUnlessPermitted(node, context, command);
        Rules before = node.group().rules();
        boolean retiresKnownHost = new CommandEffectDescriber(node, command, before, before).retiresKnownHost();
        List<RuleCommand> forAliases = new ArrayList<>();
        RuleVersionGuard.Submission submission = () -> validateAndSubmit(command, context, forAliases);
        VersionedResult submitted = node.group().isLeader()
                ? versionGuard.submitIfUnchanged(command, seenVersion, submission)
                : new VersionedResult(new CommandResult.NoLeader());
        if (submitted.result() instanceof CommandResult.NoLeader && forwarder.mayForward(context.request())) {
            CommandResult rateLimited = refuseIfRateLimited(command, context);
            if (rateLimited != null) {
                return reportResult(
                        context, command, forAliases, new VersionedResult(rateLimited), before, retiresKnownHost);
            }
            ForwardingResult forwardResult = RouteTable.awaitResult(
                    forwarder.forward(AccessLevel.OPERATE, call.target(), Duration.ZERO, context));
            switch (forwardResult) {
                case ForwardingResult.LeaderAnswered(HttpAnswer leaderAnswer) -> {
                    return leaderAnswer;
                }
                case ForwardingResult.BecameLeader _ ->
                    submitted = versionGuard.submitIfUnchanged(command, seenVersion, submission);
                case ForwardingResult.TooManyRequests _ ->
                    submitted = new VersionedResult(new CommandResult.Busy("too many commands wait for the leader"));
                case ForwardingResult.OutcomeUnknown(String why) ->
                    submitted = new VersionedResult(new CommandResult.OutcomeUnknown(why));
                case ForwardingResult.NoLeader _ -> submitted = new VersionedResult(new CommandResult.NoLeader());
            }
        }
        return reportResult(context, command, forAliases, submitted, before, retiresKnownHost);
    }

    /** @param forAliases receives the commands that were submitted for the other names of a host */
    private CommandResult validateAndSubmit(RuleCommand command, RequestContext context, List<RuleCommand> forAliases)
            throws RequestRejectedException {
        Rules rules = node.group().rules();
        new CommandEffectDescriber(node, command, rules, rules).rejectPauseOfUnknownStore();
        if (rules.size() >= RuleRateLimit.MIN_RULES_TO_LIMIT) {
            // Enforce the limit on the number of rules before the command enters the raft log.
            String refusal = rules.applyCommand(
                            rules.expandToStoredNameVariants(command).getFirst())
                    .refusal();
            if (refusal != null) {
                return new CommandResult.Refused(refusal);
            }
        }
        CommandResult rateLimited = refuseIfRateLimited(command, context);
        if (rateLimited != null) {
            return rateLimited;
        }
        try {
            node.events().recordCommandBeforeExecution(command, context.sender());
        } catch (IOException e) {
            return new CommandResult.Failed(
                    "it cannot be written into the audit file, which Audit.Required demands (" + e.getMessage() + ")");
        }
        forAliases.clear();
        forAliases.addAll(new HostCommandAliases(node)
                .findFurtherCommands(command, node.group().rules()));
        Rules latest = node.group().rules();
        return submitInOrder(Stream.concat(Stream.of(command), forAliases.stream())
                .flatMap(each -> latest.expandToStoredNameVariants(each).stream())
                .toList());
    }

    /** Refuses a command that adds a rule if its client has recently added too many. Returns null if it may proceed. */
    private @Nullable CommandResult refuseIfRateLimited(RuleCommand command, RequestContext context) {
        Rules rules = node.group().rules();
        boolean isNode = node.config().group().secrets().isEmpty() && ForwardingProtocol.isForwarded(context.request());
        return rules.size() < RuleRateLimit.MIN_RULES_TO_LIMIT
                        || !rules.wouldAddRule(
                                rules.expandToStoredNameVariants(command).getFirst())
                        || rateLimit.tryAcquire(context.sender(), isNode)
                ? null
                : new CommandResult.Busy("there are " + rules.size() + " rules, and one client can add "
                        + RuleRateLimit.BURST_SIZE + " more at once and then one each "
                        + RuleRateLimit.REFILL_INTERVAL.toSeconds()
                        + " s");
    }

    /**
     * Submits commands in order until one fails. One request yields several commands if rules exist for several
     * spellings of a name, such as {@code Archive} and {@code archive}. A failure after the first commit is reported as
     * an unknown outcome, because "nothing has changed" would be false.
     */
    private CommandResult submitInOrder(List<RuleCommand> commands) {
        boolean hasChanged = false;
        for (RuleCommand command : commands) {
            long startNanos = node.moments().now().nanos();
            CommandResult result =
                    node.group().submitCommand(command).toCompletableFuture().join();
            if (!(result instanceof CommandResult.Committed)) {
                return hasChanged
                        ? new CommandResult.OutcomeUnknown(
                                "there are rules for several spellings of the name, and not all have changed")
                        : result;
            }
            hasChanged = true;
            node.counters().commitLatency().record(node.moments().now().nanos() - startNanos);
        }
        return new CommandResult.Committed();
    }

    /**
     * Builds the HTTP response to a command, and publishes the command and its outcome as an event.
     *
     * @param before the rules before the command, used to suppress the event for a command that changes nothing
     */
    private HttpAnswer reportResult(
            RequestContext context,
            RuleCommand given,
            List<RuleCommand> forAliases,
            VersionedResult submitted,
            Rules before,
            boolean retiresKnownHost) {
        CommandResult result = submitted.result();
        HttpServerRequest request = context.request();
        boolean isLeader = !(result instanceof CommandResult.NoLeader);
        ForwardingProtocol.putLeadershipHeader(request, isLeader, node.group());
        RuleCommand command = result instanceof CommandResult.Committed ? fillInOmittedRatioAndExpiry(given) : given;
        CommandOutcome outcome =
                switch (result) {
                    case CommandResult.Committed committed -> CommandOutcome.DONE;
                    case CommandResult.Refused refused -> new CommandOutcome.CommandNotApplied(refused.reason());
                    case CommandResult.Busy busy -> new CommandOutcome.CommandNotApplied(busy.reason());
                    case CommandResult.Failed failed -> new CommandOutcome.CommandNotApplied(failed.reason());
                    case CommandResult.NoLeader none -> new CommandOutcome.CommandNotApplied("no leader");
                    case CommandResult.OutcomeUnknown unknown ->
                        new CommandOutcome.CommandOutcomeUnknown(unknown.reason());
                };
        var event = new Event.RuleCommandHandled(command, context.sender(), outcome);
        if (result instanceof CommandResult.Committed
                && forAliases.isEmpty()
                && CommandEffectDescriber.changesNothing(given, before)) {
            node.events().recordCommandWithoutEffect(event);
        } else if (isLeader || !ForwardingProtocol.isForwarded(request)) {
            node.events().publish(event);
        }
        return switch (result) {
            case CommandResult.Committed committed ->
                successResponse(
                        forAliases.isEmpty() ? List.of(command) : forAliases,
                        request.method(),
                        before,
                        retiresKnownHost,
                        submitted.version());
            case CommandResult.Refused refused ->
                HttpAnswer.withMessage(
                        HttpResponseStatus.BAD_REQUEST.code(),
                        refused.reason() + (command instanceof RuleCommand.PauseApps ? INSTEAD_OF_PAUSE : ""));
            case CommandResult.Busy busy ->
                serviceUnavailableResponse("Too busy, nothing has changed: " + busy.reason());
            case CommandResult.Failed failed ->
                serviceUnavailableResponse("Not done, nothing has changed: " + failed.reason());
            case CommandResult.OutcomeUnknown unknown ->
                serviceUnavailableResponse(
                        "Outcome unknown, the command may or may not have been applied: " + unknown.reason());
            case CommandResult.NoLeader none -> {
                forwarder.putLeaderHeader(request);
                yield serviceUnavailableResponse(
                        node.group().status().forced()
                                ? "No leader: nothing has changed. This node's leadership is forced, so it cannot"
                                        + " commit commands: they need an elected leader"
                                : forwarder.noLeaderMessage());
            }
        };
    }

    private static HttpAnswer serviceUnavailableResponse(String message) {
        return HttpAnswer.withMessage(HttpResponseStatus.SERVICE_UNAVAILABLE.code(), message);
    }

    /**
     * Builds the response to a committed command. The response to POST and DELETE describes the command's effect in the
     * field {@code Done}. GET and HEAD omit that field, for compatibility with the original freno.
     *
     * @param commands the command, or else the commands for the names under which the stores have its host
     */
    private HttpAnswer successResponse(
            List<RuleCommand> commands,
            HttpMethod method,
            Rules before,
            boolean retiresKnownHost,
            @Nullable String version) {
        RuleCommand command = commands.getFirst();
        Rules after =
                node.group().rules().withoutExpiredRules(node.moments().now().epochMillis());
        Rules activeBefore = before.withoutExpiredRules(command.origin().atMillis());
        CommandEffectDescriber effect = new CommandEffectDescriber(node, command, activeBefore, after);
        String warning = retiresKnownHost ? null : effect.findLikelyMistake();
        boolean isRead = HttpMethod.GET.equals(method) || HttpMethod.HEAD.equals(method);
        ReplacedRule replaced = isRead ? null : ReplacedRule.find(command, activeBefore);
        return isRead && warning == null && version == null
                ? HttpAnswer.OK
                : HttpAnswer.json(JsonWriter.startObject(new StatusResponse(
                                HttpResponseStatus.OK.code(),
                                "OK",
                                isRead
                                        ? null
                                        : commands.stream()
                                                .map(each -> new CommandEffectDescriber(node, each, activeBefore, after)
                                                        .describeEffect())
                                                .collect(Collectors.joining(" ")),
                                warning,
                                replaced == null ? null : replaced.toResponse()))
                        .putIfNotNull(StatusResponse.VERSION, version));
    }

    /** Fills in the ratio and expiry of a throttle command from the resulting rule, if the command omitted them. */
    private RuleCommand fillInOmittedRatioAndExpiry(RuleCommand command) {
        if (!(command instanceof RuleCommand.ThrottleApp throttle)
                || (throttle.ratio() != null && throttle.expiry() != null)) {
            return command;
        }
        String app = AppName.normalize(throttle.app());
        return node.group().rules().throttles().stream()
                .filter(rule -> rule.alert() == null
                        && AppName.normalize(rule.app()).equals(app)
                        && Objects.equals(rule.store(), throttle.store()))
                .findAny()
                .<RuleCommand>map(rule -> new RuleCommand.ThrottleApp(
                        throttle.app(),
                        throttle.store(),
                        rule.ratio(),
                        rule.expiry(),
                        throttle.defaultExpiry(),
                        throttle.origin()))
                .orElse(command);
    }
}
