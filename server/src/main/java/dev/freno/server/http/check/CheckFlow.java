package dev.freno.server.http.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Verdict;
import dev.freno.core.time.Moment;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.http.nodes.Forwarder;
import dev.freno.server.http.nodes.Forwarder.Result;
import dev.freno.server.http.nodes.NodeProtocol;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.TargetText;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.WaitingChecks;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Answers a check that arrives through Vert.x. Unlike {@link FastCheckHandler}, which is a shortcut for simple checks,
 * this class can hold a check until the app may write ({@code ?wait=5s}) and can forward it to the leader.
 *
 * <p>Confined to one event loop.
 */
public final class CheckFlow {
    private static final Future<Answer> NOBODY_WAITS = Future.succeededFuture(Answer.NOBODY_WAITS);

    private final NodeParts node;
    private final Checker checker;
    private final WaitingChecks waiting;
    private final Forwarder forwarder;
    private final CheckTimer timer;

    /**
     * Creates the check handler of one event loop. All event loops share {@code waitingChecks} and {@code forwarder}.
     */
    public CheckFlow(NodeParts node, WaitingChecks waiting, Forwarder forwarder) {
        this.node = node;
        this.checker = node.checker();
        this.waiting = waiting;
        this.forwarder = forwarder;
        this.timer = new CheckTimer(node.counters().checkLatency(), checker::now);
    }

    /**
     * Answers a check at once, or within a bounded time if the client is willing to wait until the app may write.
     *
     * @param wait how long the client is willing to wait for the check to be allowed
     * @return fails with {@link Rejected} if the request is too long to be forwarded to the leader, and otherwise only
     *     because of a bug
     */
    public Future<Answer> answer(CheckRequest request, Duration wait, RequestContext context) {
        CheckRequest check = checker.resolved(request);
        long untilNanos = checker.now().nanos() + wait.toNanos();
        if (wait.isZero()) {
            long begun = timer.begin();
            return answer(check, checker.draw(), untilNanos, false, context).onSuccess(done -> timer.end(begun));
        }
        context.client().beginWait();
        return answer(check, checker.draw(), untilNanos, false, context)
                .onComplete(done -> context.client().endWait());
    }

    /**
     * Decides a check locally, and forwards it to the leader if this node is not the leader.
     *
     * @param draw the check's random number for throttle ratios, which stays the same if the check is decided again
     * @param untilNanos when the client stops waiting for permission; the time of arrival if the client does not wait
     * @param wasForwarded whether forwarding of this check has already been attempted
     */
    private Future<Answer> answer(
            CheckRequest check, RandomGenerator draw, long untilNanos, boolean wasForwarded, RequestContext context) {
        HttpServerRequest request = context.request();
        ContextInternal loop = ((HttpServerRequestInternal) request).context();

        Consumer<Runnable> onWait = end -> loop.execute(() -> {
            if (context.isOver()) {
                end.run();
            } else {
                request.response().closeHandler(gone -> end.run());
                NodeProtocol.sendEarlyHints(request);
            }
        });
        CompletionStage<Verdict> decided =
                waiting.answer(check, draw, context.sender().client(), untilNanos, onWait);
        return Future.fromCompletionStage(decided, loop).compose(verdict -> {
            if (context.isOver()) {
                return NOBODY_WAITS;
            }
            long nowNanos = checker.now().nanos();
            Duration rest = Duration.ofNanos(Math.max(0, untilNanos - nowNanos));
            // A check is forwarded a second time only if this node gained and lost leadership in the meantime, and only
            // if at least half of the time allowed for finding a leader remains.
            boolean isLate = nowNanos >= untilNanos + Forwarder.ELECTION.toNanos() / 2;
            if (!(verdict instanceof Verdict.NoLeader) || !forwarder.mayForward(request) || (wasForwarded && isLate)) {
                return Future.succeededFuture(recordAndRespond(check, verdict, context));
            }
            return forwarder
                    .pass(AccessLevel.ASK, TargetText.originForm(request.uri()), rest, context)
                    .compose(result -> context.isOver()
                            ? NOBODY_WAITS
                            : switch (result) {
                                case Result.Answered answered -> Future.succeededFuture(answered.answer());
                                case Result.LeadsHere _ -> answer(check, draw, untilNanos, true, context);
                                case Result.NoLeader _, Result.Busy _, Result.Unknown _ ->
                                    Future.succeededFuture(recordAndRespond(check, verdict, context));
                            });
        });
    }

    /**
     * Counts a check in the metrics, records its app for {@code /recent-apps}, and builds the HTTP response.
     * {@link FastCheckHandler} has its own version of these steps.
     */
    private Answer recordAndRespond(CheckRequest check, Verdict verdict, RequestContext context) {
        HttpServerRequest request = context.request();
        boolean isHead = HttpMethod.HEAD.equals(request.method());
        boolean wantsLoad = CheckTarget.wantsLoad(request.uri());
        Moment now = checker.now();
        node.counters().checks().count(check, verdict);
        if (!check.app().isEmpty()) {
            String origin = context.client().origin(request.getHeader(NodeProtocol.FORWARDED_FOR));
            node.counters().recentApps().saw(check.app(), origin, now);
        }
        if (!isHead || wantsLoad) {
            checker.loadAsked(check, now);
        }
        boolean leads = !(verdict instanceof Verdict.NoLeader);
        if (!leads) {
            forwarder.putLeaderHeader(request);
        }
        NodeProtocol.putLeadershipHeader(request, leads, node.group());

        Map<CharSequence, String> headers = new LinkedHashMap<>();
        int retryAfter = checker.retryAfter(check, verdict, now);
        if (retryAfter > 0) {
            headers.put(HttpHeaderNames.RETRY_AFTER, Integer.toString(retryAfter));
        }
        if (wantsLoad && verdict instanceof Verdict.Measured measured && measured.hasLoad()) {
            headers.put(NodeProtocol.LOAD, Double.toString(measured.load()));
        } else if (wantsLoad && verdict instanceof Verdict.Exempt) {
            // An app that is exempt from throttling need not slow down, so the load header reports 0, as the JSON body
            // does.
            headers.put(NodeProtocol.LOAD, "0.0");
        }
        int status = VerdictText.status(verdict).code();
        return new Answer(status, Answer.JSON, isHead ? null : VerdictText.body(status, verdict, check), headers);
    }
}
