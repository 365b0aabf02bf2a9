package dev.freno.server.http.routes;

import dev.freno.core.rules.AppName;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.counters.RecentApps;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.Outcome;
import dev.freno.server.group.CommandResult;
import dev.freno.server.http.nodes.Forwarder;
import dev.freno.server.http.nodes.Forwarder.Result;
import dev.freno.server.http.nodes.NodeProtocol;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.responses.StatusResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands that change the rules, such as {@code throttle-app}, and builds their HTTP responses. The leader
 * commits a command in its group of freno nodes; any other node forwards it to the leader. Thread-safe.
 */
public final class CommandRunner {
    private final NodeParts node;
    private final Forwarder forwarder;
    private final RuleRateLimit newRules;

    CommandRunner(NodeParts node, Forwarder forwarder) {
        this.node = node;
        this.forwarder = forwarder;
        this.newRules = new RuleRateLimit(node.moments());
    }

    /** Returns who sent a command, from which address, when, and with what reason. */
    public RuleOrigin origin(Call call) throws Rejected {
        RequestContext context = call.context();
        return new RuleOrigin(
                context.caller().name(),
                RecentApps.remote(context.sender().client()),
                node.moments().now().epochMillis(),
                Parameters.reason(call.text("reason")));
    }

    /**
     * Commits a command and returns the response. The command is forwarded to the leader if this node is not the
     * leader, or loses leadership before anything has changed. Blocks for a few seconds at most.
     */
    public Answer carryOut(Call call, RuleCommand command) throws Rejected {
        RequestContext context = call.context();
        Rules before = node.group().rules();
        CommandResult result = node.group().isLeading() ? propose(command, context) : new CommandResult.NoLeader();
        if (result instanceof CommandResult.NoLeader && forwarder.mayForward(context.request())) {
            CommandResult tooMany = refuseTooMany(command, context);
            if (tooMany != null) {
                return answer(context, command, tooMany, before);
            }
            Result passed =
                    RouteTable.await(forwarder.pass(AccessLevel.OPERATE, call.target(), Duration.ZERO, context));
            if (passed instanceof Result.Answered(Answer leaderAnswer) && !isUnknownToLeader(command, leaderAnswer)) {
                return leaderAnswer;
            }
            result = passed instanceof Result.LeadsHere ? propose(command, context) : toCommandResult(passed, command);
        }
        return answer(context, command, result, before);
    }

    private CommandResult propose(RuleCommand command, RequestContext context) {
        Rules rules = node.group().rules();
        if (rules.size() >= RuleRateLimit.MANY) {
            // Enforce the limit on the number of rules before the command enters the raft log. Nodes of an older
            // version reserve no room for throttles with ratio 1, and would apply a command that this node refuses.
            String refusal = rules.apply(rules.commandsFor(command).getFirst()).refusal();
            if (refusal != null) {
                return new CommandResult.Refused(refusal);
            }
        }
        CommandResult tooMany = refuseTooMany(command, context);
        if (tooMany != null) {
            return tooMany;
        }
        try {
            node.events().announce(command, context.sender());
        } catch (IOException e) {
            return new CommandResult.Failed(
                    "it cannot be written into the audit file, which Audit.Required demands (" + e.getMessage() + ")");
        }
        return submit(node.group().rules().commandsFor(command));
    }

    /** Refuses a command that adds a rule if its client has recently added too many. Returns null if it may proceed. */
    private @Nullable CommandResult refuseTooMany(RuleCommand command, RequestContext context) {
        Rules rules = node.group().rules();
        boolean isNode = node.config().group().secrets().isEmpty() && NodeProtocol.isForwarded(context.request());
        return rules.size() < RuleRateLimit.MANY
                        || !rules.addsRule(rules.commandsFor(command).getFirst())
                        || newRules.tryAdd(context.sender(), isNode)
                ? null
                : new CommandResult.Busy("there are " + rules.size() + " rules, and one client can add "
                        + RuleRateLimit.AT_ONCE + " more at once and then one each " + RuleRateLimit.EACH.toSeconds()
                        + " s");
    }

    /**
     * Submits commands in order until one fails. One request yields several commands if rules exist for several
     * spellings of a name, such as {@code Archive} and {@code archive}. A failure after the first commit is reported as
     * an unknown outcome, because "nothing has changed" would be false.
     */
    private CommandResult submit(List<RuleCommand> commands) {
        boolean hasChanged = false;
        for (RuleCommand command : commands) {
            long begun = node.moments().now().nanos();
            CommandResult result =
                    node.group().submit(command).toCompletableFuture().join();
            if (!(result instanceof CommandResult.Committed)) {
                return hasChanged
                        ? new CommandResult.Unknown(
                                "there are rules for several spellings of the name, and not all have changed")
                        : result;
            }
            hasChanged = true;
            node.counters().commitLatency().record(node.moments().now().nanos() - begun);
        }
        return new CommandResult.Committed();
    }

    /** Converts the result of a forwarded command that the leader did not confirm. */
    private static CommandResult toCommandResult(Result passed, RuleCommand command) {
        return switch (passed) {
            // Report a failure (503), because Alertmanager retries after that but not after a refusal (400).
            case Result.Answered _
            when isFromAlert(command) -> new CommandResult.Failed("the leader runs an older freno: upgrade it first");
            case Result.Answered _ ->
                new CommandResult.Refused(
                        "the leader runs an older freno, which does not know exemptions: upgrade it first");
            case Result.Busy _ -> new CommandResult.Busy("too many commands wait for the leader");
            case Result.Unknown(String why) -> new CommandResult.Unknown(why);
            case Result.NoLeader _, Result.LeadsHere _ -> new CommandResult.NoLeader();
        };
    }

    /** Returns whether the leader responded with 404 because its older version lacks the route for this command. */
    private static boolean isUnknownToLeader(RuleCommand command, Answer leaderAnswer) {
        return leaderAnswer.status() == HttpResponseStatus.NOT_FOUND.code()
                && (command instanceof RuleCommand.ExemptApp
                        || command instanceof RuleCommand.UnexemptApp
                        || isFromAlert(command));
    }

    private static boolean isFromAlert(RuleCommand command) {
        return command instanceof RuleCommand.OfApp of && of.alert() != null;
    }

    /**
     * Builds the HTTP response to a command, and publishes the command and its outcome as an event.
     *
     * @param before the rules before the command, used to suppress the event for an alert that changes nothing
     */
    private Answer answer(RequestContext context, RuleCommand given, CommandResult result, Rules before) {
        HttpServerRequest request = context.request();
        boolean leads = !(result instanceof CommandResult.NoLeader);
        NodeProtocol.putLeadershipHeader(request, leads, node.group());
        RuleCommand command = result instanceof CommandResult.Committed ? withEffectiveValues(given) : given;
        Outcome outcome =
                switch (result) {
                    case CommandResult.Committed committed -> Outcome.DONE;
                    case CommandResult.Refused refused -> new Outcome.NotDone(refused.why());
                    case CommandResult.Busy busy -> new Outcome.NotDone(busy.why());
                    case CommandResult.Failed failed -> new Outcome.NotDone(failed.why());
                    case CommandResult.NoLeader none -> new Outcome.NotDone("no leader");
                    case CommandResult.Unknown unknown -> new Outcome.Unknown(unknown.why());
                };
        boolean isNews = node.events().wantsAllCommands()
                || !before.isRedundantAlertCommand(given)
                || !(outcome instanceof Outcome.Done);
        if ((leads || !NodeProtocol.isForwarded(request)) && isNews) {
            node.events().publish(new Event.RuleCommanded(command, context.sender(), outcome));
        }
        return switch (result) {
            case CommandResult.Committed committed -> successResponse(command, request.method(), before);
            case CommandResult.Refused refused -> Answer.general(HttpResponseStatus.BAD_REQUEST.code(), refused.why());
            case CommandResult.Busy busy -> unavailable("Too busy, nothing has changed: " + busy.why());
            case CommandResult.Failed failed -> unavailable("Not done, nothing has changed: " + failed.why());
            case CommandResult.Unknown unknown ->
                unavailable("Outcome unknown, the command may or may not have been applied: " + unknown.why());
            case CommandResult.NoLeader none -> {
                forwarder.putLeaderHeader(request);
                yield unavailable(
                        node.group().status().forced()
                                ? "No leader: nothing has changed. Leadership is forced here, which commits nothing:"
                                        + " commands need the group"
                                : forwarder.refusal());
            }
        };
    }

    private static Answer unavailable(String message) {
        return Answer.general(HttpResponseStatus.SERVICE_UNAVAILABLE.code(), message);
    }

    /**
     * Builds the response to a committed command. The response to POST and DELETE describes the command's effect in the
     * field {@code Done}. GET and HEAD omit that field, for compatibility with the original freno.
     */
    private Answer successResponse(RuleCommand command, HttpMethod method, Rules before) {
        Rules after = node.group().rules().activeAt(node.moments().now().epochMillis());
        CommandEffect effect = new CommandEffect(
                node, command, before.activeAt(command.origin().atMillis()), after);
        String warning = effect.warning();
        boolean isRead = HttpMethod.GET.equals(method) || HttpMethod.HEAD.equals(method);
        return isRead && warning == null
                ? Answer.OK
                : Answer.json(new StatusResponse(
                        HttpResponseStatus.OK.code(), "OK", isRead ? null : effect.describe(), warning));
    }

    /** Fills in the ratio and expiry of a throttle command from the resulting rule, if the command omitted them. */
    private RuleCommand withEffectiveValues(RuleCommand command) {
        if (!(command instanceof RuleCommand.ThrottleApp open) || (open.ratio() != null && open.expiry() != null)) {
            return command;
        }
        String app = AppName.folded(open.app());
        return node.group().rules().throttles().stream()
                .filter(rule -> rule.alert() == null
                        && AppName.folded(rule.app()).equals(app)
                        && Objects.equals(rule.store(), open.store()))
                .findAny()
                .<RuleCommand>map(rule -> new RuleCommand.ThrottleApp(
                        open.app(), open.store(), rule.ratio(), rule.expiry(), open.defaultExpiry(), open.origin()))
                .orElse(command);
    }
}
