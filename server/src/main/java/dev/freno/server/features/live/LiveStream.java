package dev.freno.server.features.live;

import dev.freno.server.access.AccessControl.Identities;
import dev.freno.server.access.Caller;
import dev.freno.server.events.Event.Sender;
import dev.freno.server.features.Node;
import dev.freno.server.features.live.LiveSnapshot.SnapshotUpdate;
import dev.freno.server.group.Member;
import dev.freno.server.http.nodes.NodeProtocol;
import dev.freno.server.http.nodes.OtherNodes;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.UnsentBytes;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.responses.LiveUpdate;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the live state for the web page, either once ({@code /now}) or every second as server-sent events
 * ({@code /events/stream}). Snapshots are built only while a client requests them. Thread-safe.
 */
final class LiveStream {
    /**
     * Maximum number of clients, such as open browser tabs, that may receive {@code /events/stream} at the same time.
     */
    static final int MAX_VIEWERS = 1_000;

    /** Maximum number of concurrent event streams for one client, identified by its login or else by its address. */
    static final int MAX_STREAMS_PER_CLIENT = 100;

    private static final long TICK_MILLIS = Duration.ofSeconds(1).toMillis();

    /**
     * The web page's live data is rebuilt only if it is older than this, so that all viewers share one rebuild per
     * second.
     */
    private static final long MAX_SNAPSHOT_AGE_NANOS = Duration.ofMillis(900).toNanos();

    private static final long FAILURE_LOG_NANOS = Duration.ofMinutes(1).toNanos();
    private static final Logger LOG = LoggerFactory.getLogger(LiveStream.class);
    private static final CharSequence EVENT_STREAM = HttpHeaders.createOptimized("text/event-stream");
    private static final CharSequence BUFFERING = HttpHeaders.createOptimized("x-accel-buffering");
    private static final CharSequence NO = HttpHeaders.createOptimized("no");

    private final Vertx vertx;
    private final NodeParts node;
    private final OtherNodes others;
    private final UnsentBytes unsent;
    private final LiveView view;

    /**
     * The single worker thread that builds the web page's live data. {@link LiveView} is not thread-safe, and is used
     * only on this thread.
     */
    private final WorkerExecutor thread;

    private final Set<Viewer> viewers = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> clients = new HashMap<>();
    private final long samplingTimer;
    private int admitted;
    private boolean closed;
    /**
     * The running or most recent rebuild of the web page's live data. The future yields the time at which the rebuild
     * finished, in monotonic nanoseconds.
     */
    private @Nullable Future<Long> latestRefresh;

    /** Time of the last log message about a failure to build updates for the event streams. */
    private @Nullable Long failedNanos;

    /**
     * A client that receives changes as server-sent events. Only one message is in flight at a time, so a slow client
     * skips snapshots and then gets all changes since its last one. Confined to the client's event loop.
     */
    private final class Viewer {
        private final RequestContext request;
        private final HttpServerResponse response;
        private final Context loop;
        private final Identities identitiesAtLogin = node.access().identities();
        private final Promise<Void> over = Promise.promise();

        /**
         * The id of the last version of the live data that this client received. The next message holds the changes
         * since.
         */
        private @Nullable String lastSnapshotId;

        /** Whether a message for this client is being built or sent. */
        private boolean busy;

        /** Starts sending the web page's live data to the requesting client: once now, and then every second. */
        Viewer(RequestContext request) {
            this.request = request;
            this.response = request.request().response();
            this.loop = ((HttpServerRequestInternal) request.request()).context();
            this.lastSnapshotId = request.request().getHeader("last-event-id");
            response.exceptionHandler(broken -> over.tryComplete());
            response.closeHandler(closed -> over.tryComplete());
            // Send to all browsers on the full second, so that the live data has to be rebuilt only once for all of
            // them.
            long untilTick = TICK_MILLIS - node.moments().now().epochMillis() % TICK_MILLIS;
            long timer = vertx.setPeriodic(untilTick, TICK_MILLIS, tick -> sendUpdate());
            over.future().onComplete(gone -> vertx.cancelTimer(timer));
            sendUpdate();
        }

        private void sendUpdate() {
            if (node.access().identities() != identitiesAtLogin) {
                // The logins have changed since this client was admitted, so it must reconnect and authenticate again.
                end();
            } else if (!busy) {
                busy = true;
                computeUpdate(request, lastSnapshotId, this::toServerSentEvent).onComplete((update, failure) -> {
                    if (failure != null) {
                        logFailure(failure);
                    }
                    loop.runOnContext(go -> write(update));
                });
            }
        }

        /**
         * Formats an update of the web page's live data as a server-sent event. Only an update with the full state
         * includes the JSON field {@code You} (the caller's identity), which signals the browser to discard its old
         * state.
         */
        private SnapshotUpdate toServerSentEvent(SnapshotUpdate update) {
            Buffer message = Buffer.buffer("id: " + update.id() + "\ndata: ")
                    .appendBuffer(update.json())
                    .appendString((update.isAll() ? callerField(request.caller()) : "") + "}\n\n");
            return new SnapshotUpdate(update.id(), update.isAll(), message);
        }

        /**
         * Sends an update to the client. If no update could be built, sends a keep-alive comment so that proxies and
         * the client keep the connection open.
         */
        private void write(@Nullable SnapshotUpdate update) {
            Buffer message = update == null ? Buffer.buffer(":\n\n") : update.json();
            boolean hasChanges = update == null || !update.id().equals(lastSnapshotId);
            if (over.future().isComplete() || !hasChanges || !unsent.tryTake(message.length())) {
                busy = false;
                return;
            }
            response.write(message).onComplete(sent -> {
                unsent.giveBack(message.length());
                if (sent.succeeded()) {
                    request.client().reads();
                    lastSnapshotId = update == null ? lastSnapshotId : update.id();
                } else {
                    // The client has disconnected. Its close handler may never run, if the connection closed before the
                    // handler was set.
                    over.tryComplete();
                }
                busy = false;
            });
        }

        /** Ends this client's event stream. May be called on any thread. */
        void end() {
            loop.runOnContext(go -> {
                if (over.tryComplete()) {
                    response.end();
                }
            });
        }
    }

    /**
     * Creates the source of the web page's live data, and starts sampling store loads and check counts for the page's
     * charts.
     */
    LiveStream(Node node) {
        this.vertx = node.vertx();
        this.node = node.parts();
        this.others = node.http().others();
        this.unsent = node.http().unsent();
        this.view = new LiveView(node.parts(), node.events());
        this.thread = vertx.createSharedWorkerExecutor("freno-live", 1);
        this.samplingTimer = vertx.setPeriodic(
                LiveView.SAMPLE_INTERVAL.toMillis(),
                timer -> thread.executeBlocking(() -> {
                    view.sample();
                    return true;
                }));
    }

    /**
     * Handles {@code /now}: returns the full live data of the web page, or only the changes since the version that the
     * query parameter {@code after} names.
     */
    public Future<Answer> serveSnapshot(Call call) throws Rejected {
        RequestContext request = call.context();
        String after = call.query("after");
        if (NodeProtocol.isForwarded(request.request()) && !node.group().isLeading()) {
            throw Rejected.general(HttpResponseStatus.SERVICE_UNAVAILABLE, "this node does not lead");
        }
        return computeUpdate(request, after, update -> {
            // The client's query parameter "after" is copied into the JSON without escaping. That is safe, because it
            // is copied only if it is a valid version id.
            String ids = ",\"Id\":\"" + update.id() + '"' + (update.isAll() ? "" : ",\"After\":\"" + after + '"');
            return Answer.json(update.json().copy().appendString(ids + callerField(request.caller()) + "}\n"));
        });
    }

    /**
     * Handles {@code /events/stream}: sends the full live data of the web page, and then the changes every second. The
     * future completes when the client disconnects or the node stops.
     */
    public Future<Answer> serveEventStream(Call call) throws Rejected {
        RequestContext request = call.context();
        if (HttpMethod.HEAD.equals(request.request().method())) {
            return Future.succeededFuture(Answer.text(HttpResponseStatus.OK.code(), EVENT_STREAM, ""));
        }
        Sender sender = request.sender();
        String client = sender.who() == null ? sender.client() : "user " + sender.who();
        acquireStreamSlot(client);
        request.request()
                .response()
                .setChunked(true)
                .putHeader(HttpHeaders.CONTENT_TYPE, EVENT_STREAM)
                .putHeader(BUFFERING, NO);
        Viewer viewer = new Viewer(request);
        viewers.add(viewer);
        return viewer.over.future().map(over -> {
            viewers.remove(viewer);
            releaseStreamSlot(client);
            return Answer.NOBODY_WAITS;
        });
    }

    /**
     * Returns the JSON text {@code ,"You":{...}} with the caller's login name and access level, to be appended to a
     * JSON object that is not closed yet.
     */
    private static String callerField(Caller caller) {
        JsonWriter you = JsonWriter.object()
                .openObject(LiveUpdate.CALLER)
                .put("Name", caller.name())
                .put("May", caller.level().text());
        return "," + you.closeObject().text().substring(1);
    }

    private synchronized void acquireStreamSlot(String client) throws Rejected {
        String full = closed
                ? "this node stops: ask another one"
                : admitted >= MAX_VIEWERS
                        ? "there are " + MAX_VIEWERS + " event streams already, and no more at a time"
                        : clients.getOrDefault(client, 0) >= MAX_STREAMS_PER_CLIENT
                                ? client + " has " + MAX_STREAMS_PER_CLIENT
                                        + " event streams already, and no more at a time"
                                : null;
        if (full != null) {
            throw Rejected.general(HttpResponseStatus.SERVICE_UNAVAILABLE, full);
        }
        admitted++;
        clients.merge(client, 1, Integer::sum);
    }

    private synchronized void releaseStreamSlot(String client) {
        admitted--;
        clients.computeIfPresent(client, (name, count) -> count == 1 ? null : count - 1);
    }

    /**
     * Refreshes the web page's live data, computes the changes since the version that a client last received, and
     * formats them with the given function on the worker thread.
     */
    private <T> Future<T> computeUpdate(
            RequestContext caller, @Nullable String lastSnapshotId, Function<SnapshotUpdate, T> make) {
        return refreshSnapshot(caller)
                .compose(refreshed ->
                        thread.executeBlocking(() -> make.apply(view.snapshot().changesSince(lastSnapshotId))));
    }

    /**
     * Rebuilds the web page's live data, unless a rebuild is in progress or has just finished.
     *
     * @param requester the request that needs the snapshot; this method runs on that request's event loop
     */
    private synchronized Future<Long> refreshSnapshot(RequestContext requester) {
        Future<Long> previous = latestRefresh;
        if (previous != null
                && (!previous.isComplete()
                        || (previous.succeeded()
                                && node.moments().now().nanos() - previous.result() < MAX_SNAPSHOT_AGE_NANOS))) {
            return previous;
        }
        RequestContext caller = pickForwardableRequest(requester);
        Future<Long> next;
        if (node.group().isLeading()) {
            next = runOnViewThread(() -> view.refreshLocally(List.of()));
        } else if (node.group().status().leader() == null) {
            // Normally the leader monitors which freno nodes are up. There is no leader now, so query each node's
            // status directly.
            next = others.ask(caller, "/consensus/status", member -> true)
                    .compose(answers -> runOnViewThread(() -> view.refreshLocally(answers)));
        } else {
            next = thread.executeBlocking(view::leaderRequestPath)
                    .compose(question -> others.ask(caller, question, Member::leads))
                    .compose(answers -> runOnViewThread(() -> view.refreshFromLeader(answers)));
        }
        latestRefresh = next;
        return next;
    }

    /**
     * Chooses the client request whose login is used to fetch the web page's live data from other freno nodes. Avoids a
     * client that logged in with this node's local token, which other nodes would reject. Any client will do, because
     * all clients see the same data.
     */
    private RequestContext pickForwardableRequest(RequestContext requester) {
        return Stream.concat(Stream.of(requester), viewers.stream().map(viewer -> viewer.request))
                .filter(request -> request.caller().source() != Caller.Source.LOCAL_TOKEN)
                .findFirst()
                .orElse(requester);
    }

    private Future<Long> runOnViewThread(Runnable refresh) {
        return thread.executeBlocking(() -> {
            refresh.run();
            return node.moments().now().nanos();
        });
    }

    /**
     * Logs a failure to build an update, at most once a minute. Otherwise only the viewers would notice that updates
     * have stopped.
     */
    private synchronized void logFailure(Throwable failure) {
        long now = node.moments().now().nanos();
        if (!closed && (failedNanos == null || now - failedNanos >= FAILURE_LOG_NANOS)) {
            failedNanos = now;
            LOG.error("Event streams have no news because of a bug in freno (logged once a minute at most)", failure);
        }
    }

    /** Ends all event streams, and rejects new ones. */
    public synchronized void close() {
        closed = true;
        vertx.cancelTimer(samplingTimer);
        viewers.forEach(Viewer::end);
    }
}
