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
 * The way of a check that came through Vert.x, from the question to the answer: {@link #answer} has its steps. Plain
 * checks for which nothing has to be waited take a shorter way to the same answer, in {@link FastCheckHandler}.
 *
 * <p>Confined to an event loop.
 */
public final class CheckFlow {
    private static final Future<Answer> NOBODY_WAITS = Future.succeededFuture(Answer.NOBODY_WAITS);

    private final NodeParts node;
    private final Checker checker;
    private final WaitingChecks waiting;
    private final Forwarder forwarder;
    private final CheckTimer timer;

    /** Of one event loop; {@code waiting} and {@code forwarder} are shared by all of the node. */
    public CheckFlow(NodeParts node, WaitingChecks waiting, Forwarder forwarder) {
        this.node = node;
        this.checker = node.checker();
        this.waiting = waiting;
        this.forwarder = forwarder;
        this.timer = new CheckTimer(node.counters().checkLatency(), checker::now);
    }

    /**
     * Answers a check, now or within a bounded time.
     *
     * @param wait how much longer it may take until it is allowed
     * @return fails with {@link Rejected} where the leader cannot be asked this, else by a bug alone
     */
    public Future<Answer> answer(CheckRequest request, Duration wait, RequestContext context) {
        CheckRequest check = checker.resolved(request);
        long untilNanos = checker.now().nanos() + wait.toNanos();
        if (wait.isZero()) {
            long begun = timer.begin();
            return answer(check, checker.draw(), untilNanos, false, context).onSuccess(done -> timer.end(begun));
        }
        context.client().waits();
        return answer(check, checker.draw(), untilNanos, false, context)
                .onComplete(done -> context.client().goesOn());
    }

    /**
     * The steps of a check.
     *
     * @param draw the one that it has, however often it is decided
     * @param untilNanos the end of the client's wait for a yes; the time of arrival if it does not wait
     * @param wasPassed whether the leader was to be asked before
     */
    private Future<Answer> answer(
            CheckRequest check, RandomGenerator draw, long untilNanos, boolean wasPassed, RequestContext context) {
        HttpServerRequest request = context.request();
        ContextInternal loop = ((HttpServerRequestInternal) request).context();

        Consumer<Runnable> waits = end -> loop.execute(() -> {
            if (context.isOver()) {
                end.run();
            } else {
                request.response().closeHandler(gone -> end.run());
                NodeProtocol.promiseAnswer(request);
            }
        });
        CompletionStage<Verdict> decided =
                waiting.answer(check, draw, context.sender().client(), untilNanos, waits);
        return Future.fromCompletionStage(decided, loop).compose(verdict -> {
            if (context.isOver()) {
                return NOBODY_WAITS;
            }
            long nowNanos = checker.now().nanos();
            Duration rest = Duration.ofNanos(Math.max(0, untilNanos - nowNanos));
            // Another leader is asked again only if this node came to lead meanwhile and leads no more.
            boolean isLate = nowNanos >= untilNanos + Forwarder.ELECTION.toNanos() / 2;
            if (!(verdict instanceof Verdict.NoLeader) || !forwarder.passesOn(request) || (wasPassed && isLate)) {
                return Future.succeededFuture(tell(check, verdict, context));
            }
            return forwarder
                    .pass(AccessLevel.ASK, TargetText.originForm(request.uri()), rest, context)
                    .compose(result -> context.isOver()
                            ? NOBODY_WAITS
                            : switch (result) {
                                case Result.Answered leaders -> Future.succeededFuture(leaders.answer());
                                case Result.LeadsHere _ -> answer(check, draw, untilNanos, true, context);
                                case Result.NoLeader _, Result.Busy _, Result.Unknown _ ->
                                    Future.succeededFuture(tell(check, verdict, context));
                            });
        });
    }

    /**
     * Counts the check, remembers who asked, and puts the verdict into an answer; {@link FastCheckHandler} does the
     * same in its way.
     */
    private Answer tell(CheckRequest check, Verdict verdict, RequestContext context) {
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
            forwarder.nameLeader(request);
        }
        NodeProtocol.tellWhetherLeading(request, leads, node.group());

        Map<CharSequence, String> headers = new LinkedHashMap<>();
        int retryAfter = checker.retryAfter(check, verdict, now);
        if (retryAfter > 0) {
            headers.put(HttpHeaderNames.RETRY_AFTER, Integer.toString(retryAfter));
        }
        if (wantsLoad && verdict instanceof Verdict.Measured measured && measured.hasLoad()) {
            headers.put(NodeProtocol.LOAD, Double.toString(measured.load()));
        } else if (wantsLoad && verdict instanceof Verdict.Exempt) {
            // As the body has it: an app that is exempt need not mind the store's load.
            headers.put(NodeProtocol.LOAD, "0.0");
        }
        int status = VerdictText.status(verdict).code();
        return new Answer(status, Answer.JSON, isHead ? null : VerdictText.body(status, verdict, check), headers);
    }
}
