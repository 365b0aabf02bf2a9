package dev.freno.server.http.routes;

import static dev.freno.server.config.AccessLevel.ASK;
import static dev.freno.server.config.AccessLevel.OBSERVE;
import static dev.freno.server.config.AccessLevel.OPEN;
import static dev.freno.server.config.AccessLevel.OPERATE;

import dev.freno.core.rules.Rules;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.group.Member;
import dev.freno.server.http.nodes.Forwarder;
import dev.freno.server.http.nodes.NodeProtocol;
import dev.freno.server.http.nodes.OtherNodes;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.TargetText;
import dev.freno.server.net.JsonWriter;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * All HTTP routes of a node, in the order in which {@code /help} lists them. Paths must match exactly: a different
 * case, a trailing or double slash, or a dot segment gives 404. Thread-safe.
 */
public final class RouteTable {
    private static final Answer WHOLE_SERVER = Answer.options("GET, HEAD, POST, DELETE, OPTIONS");
    private static final String USE_POST =
            "commands are sent by POST or DELETE here: GET and HEAD are switched off (MutatingGet)";

    /** The number of threads for requests that wait for other nodes. Further requests are queued. */
    private static final int MAX_WAITING = 32;

    /**
     * The maximum number of commands such as {@code throttle-app} that run at once, each on its own thread. It equals
     * the number of commands that a node can forward to the leader at once.
     */
    public static final int MAX_COMMANDS = Forwarder.Limits.DEFAULT.commands();

    private final WorkerExecutor reports;
    private final WorkerExecutor historyThread;
    private final WorkerExecutor waiting;
    private final WorkerExecutor peerRequestThreads;
    private final WorkerExecutor commands;
    private final Semaphore commandRoom = new Semaphore(MAX_COMMANDS);
    private final OtherNodes others;
    private final NodeParts node;
    private final CommandRunner commandRunner;
    private final boolean mutatingGet;
    private final List<Route> routes = new ArrayList<>();

    /**
     * Handles an HTTP request asynchronously on an event loop, and must not block. It is meant for streaming responses;
     * other routes implement {@link Reply}.
     */
    @FunctionalInterface
    public interface Handler {
        Future<Answer> handle(Call call) throws Rejected;
    }

    /** Computes the complete response to one HTTP request, and returns it synchronously. */
    @FunctionalInterface
    public interface Reply {
        Answer to(Call call) throws Rejected;
    }

    /**
     * A request as it is passed to the handler of a route.
     *
     * @param parameters the decoded path parameters, by name
     * @param target the path and query; for a command, the fields of its body may have been added to the query
     * @param body the body of a command; empty for any other request
     */
    public record Call(Map<String, String> parameters, String target, RequestContext context, Buffer body) {
        /** Returns a copy of this request with a different path and query, and with an empty body. */
        public Call with(String other) {
            return new Call(parameters, other, context, Buffer.buffer());
        }

        /** Returns a path parameter, or an empty string if the route has no such parameter. */
        public String parameter(String name) {
            return parameters.getOrDefault(name, "");
        }

        /**
         * Returns a parameter from the path, or from the query if the route's path lacks it. Returns null if it is
         * absent.
         */
        public @Nullable String pathOrQuery(String name) throws Rejected {
            String inPath = parameters.get(name);
            return inPath == null ? query(name) : inPath;
        }

        /** Returns a query parameter that may be no longer than a name (128 characters), or null if it is absent. */
        public @Nullable String query(String name) throws Rejected {
            return TargetText.query(target, TargetText.pathEnd(target), name);
        }

        /** Returns a query parameter of any length, or null if it is absent. */
        public @Nullable String text(String name) throws Rejected {
            return TargetText.queryText(target, TargetText.pathEnd(target), name);
        }
    }

    /**
     * A path pattern with its handlers.
     *
     * @param pattern the path, in which segments that begin with a colon are parameters
     * @param parameters the names of the path parameters
     * @param path the pattern as a regular expression, with a group for each parameter
     * @param handlers the handler for each method, in the order of the {@code Allow} header
     */
    private record Route(
            String pattern,
            AccessLevel access,
            List<String> parameters,
            Pattern path,
            Map<HttpMethod, Handler> handlers) {
        private String methods() {
            return handlers.keySet().stream().map(HttpMethod::name).collect(Collectors.joining(", ")) + ", OPTIONS";
        }
    }

    public RouteTable(Vertx vertx, NodeParts parts, Forwarder forwarder, OtherNodes others) {
        this.others = others;
        this.node = parts;
        this.mutatingGet = parts.config().browsers().mutatingGet();
        this.reports = vertx.createSharedWorkerExecutor("freno-reports", 1);
        this.historyThread = vertx.createSharedWorkerExecutor("freno-history", 1);
        this.waiting = vertx.createSharedWorkerExecutor("freno-waiting", MAX_WAITING);
        this.peerRequestThreads = vertx.createSharedWorkerExecutor("freno-asked", MAX_WAITING);
        NodeRoutes nodeRoutes = new NodeRoutes(parts);
        this.commands = vertx.createSharedWorkerExecutor("freno-commands", MAX_COMMANDS);
        this.commandRunner = new CommandRunner(parts, forwarder);
        ControlRoutes control = new ControlRoutes(parts, commandRunner);
        RuleRoutes rules = new RuleRoutes(parts);
        StoreRoutes stores = new StoreRoutes(parts, forwarder);

        reply("/lb-check", OPEN, call -> Answer.OK);
        reply("/_ping", OPEN, call -> Answer.OK);
        reply("/status", OPEN, call -> Answer.OK);
        reply("/leader-check", OPEN, call -> nodeRoutes.leaderCheck());
        reply("/raft/leader", OBSERVE, call -> nodeRoutes.leader());
        reply("/raft/state", OBSERVE, call -> nodeRoutes.state());
        reply("/consensus/leader", OBSERVE, call -> nodeRoutes.leader());
        reply("/consensus/state", OBSERVE, call -> nodeRoutes.state());
        reply("/consensus/status", OBSERVE, call -> nodeRoutes.status());
        reply("/hostname", OBSERVE, call -> nodeRoutes.hostName());
        // Valid /check requests are answered before the route table is consulted, so only a malformed check reaches
        // these handlers. The entries exist to define the access level of checks and to list them in /help.
        reply("/check/:app/:storeType/:storeName", ASK, call -> Answer.NOT_FOUND);
        reply("/check-if-exists/:app/:storeType/:storeName", ASK, call -> Answer.NOT_FOUND);
        reply("/check-read/:app/:storeType/:storeName/:threshold", ASK, call -> Answer.NOT_FOUND);
        reply("/check-read-if-exists/:app/:storeType/:storeName/:threshold", ASK, call -> Answer.NOT_FOUND);
        report("/aggregated-metrics", OBSERVE, nodeRoutes::aggregatedMetrics);
        report("/metrics-health", ASK, call -> nodeRoutes.metricsHealth());
        command("/throttle-app/:app", control::throttle, control::unthrottle);
        command("/throttle-app/:app/ratio/:ratio", control::throttle, null);
        command("/throttle-app/:app/ttl/:ttlMinutes", control::throttle, null);
        command("/throttle-app/:app/ttl/:ttlMinutes/ratio/:ratio", control::throttle, null);
        command("/unthrottle-app/:app", control::unthrottle, null);
        report("/throttled-apps", OBSERVE, call -> rules.listAppRules(Rules::throttles));
        Reply recentApps = call -> {
            List<OtherNodes.PeerReply> answers = askOthers(call, call.target(), member -> true);
            return make(() -> nodeRoutes.recentApps(call, answers));
        };
        waiting("/recent-apps", OBSERVE, recentApps);
        waiting("/recent-apps/:lastMinutes", OBSERVE, recentApps);
        command("/skip-host/:hostName", control::skip, control::recover);
        command("/skip-host/:hostName/ttl/:ttlMinutes", control::skip, null);
        report("/skipped-hosts", OBSERVE, call -> rules.skippedHosts());
        command("/recover-host/:hostName", control::recover, null);
        reply("/help", OBSERVE, this::help);
        report("/stores", OBSERVE, call -> stores.all());
        report("/stores/:storeType/:storeName", OBSERVE, stores::one);
        waiting("/explain/:app/:storeType/:storeName", OBSERVE, stores::explain);
        report("/rules", OBSERVE, call -> rules.all());
        command("/exempt-app/:app", control::exempt, control::unexempt);
        command("/exempt-app/:app/ttl/:ttlMinutes", control::exempt, null);
        command("/unexempt-app/:app", control::unexempt, null);
        report("/exempted-apps", OBSERVE, call -> rules.listAppRules(Rules::exemptions));
        waiting("/group", OBSERVE, nodeRoutes::members);
    }

    /** Returns the runner that submits rule commands to the group. */
    public CommandRunner commandRunner() {
        return commandRunner;
    }

    /** Adds a route whose response is cheap enough to be computed on the event loop. */
    public void reply(String pattern, AccessLevel access, Reply reply) {
        add(pattern, access, call -> Future.succeededFuture(reply.to(call)));
    }

    /**
     * Adds a GET route whose response grows with the number of stores, rules or apps, such as {@code /stores}. The
     * handler runs on the single report thread, so that it does not delay checks on the event loop.
     */
    public void report(String pattern, AccessLevel access, Reply reply) {
        add(
                pattern,
                access,
                call -> reports.executeBlocking(() -> reply.to(call), false).map(Objects::requireNonNull));
    }

    public void add(String pattern, AccessLevel access, Handler handler) {
        Map<HttpMethod, Handler> handlers = new LinkedHashMap<>();
        handlers.put(HttpMethod.GET, handler);
        handlers.put(HttpMethod.HEAD, handler);
        add(pattern, access, handlers);
    }

    /**
     * Adds a route that changes the rules. It accepts POST, and also GET and HEAD if {@code MutatingGet} is enabled.
     *
     * @param undo the handler for DELETE; null if the route has none
     */
    private void command(String pattern, Reply reply, @Nullable Reply undo) {
        Map<HttpMethod, Handler> handlers = new LinkedHashMap<>();
        if (mutatingGet) {
            handlers.put(HttpMethod.GET, onCommandThread(reply));
            handlers.put(HttpMethod.HEAD, onCommandThread(reply));
        }
        handlers.put(HttpMethod.POST, onCommandThread(reply));
        if (undo != null) {
            handlers.put(HttpMethod.DELETE, onCommandThread(undo));
        }
        add(pattern, OPERATE, handlers);
    }

    /** Adds a command route that accepts only POST. */
    public void post(String pattern, Reply reply) {
        add(pattern, OPERATE, Map.of(HttpMethod.POST, onCommandThread(reply)));
    }

    /** Runs a handler on a command thread once the whole body has arrived, so that a slow client occupies no thread. */
    private Handler onCommandThread(Reply reply) {
        return call -> call.context()
                .body()
                .whole()
                .compose(body -> command(reply, new Call(call.parameters(), call.target(), call.context(), body)));
    }

    private Future<Answer> command(Reply reply, Call call) {
        if (!commandRoom.tryAcquire()) {
            return Future.failedFuture(Rejected.general(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "Too busy, nothing has changed: " + MAX_COMMANDS + " commands are under way"));
        }
        return commands.executeBlocking(() -> reply.to(call), false)
                .onComplete(done -> commandRoom.release())
                .map(Objects::requireNonNull);
    }

    private void add(String pattern, AccessLevel access, Map<HttpMethod, Handler> handlers) {
        List<String> parameters = Arrays.stream(pattern.split("/"))
                .filter(segment -> segment.startsWith(":"))
                .map(segment -> segment.substring(1))
                .toList();
        // An empty path parameter, as in /throttle-app//ttl/30, matches the route, so that the client gets a helpful
        // error instead of 404. The parameter in the last segment must not be empty.
        String path =
                pattern.replace(".", "\\.").replaceFirst(":[^/]+$", "([^/]+)").replaceAll(":[^/]+", "([^/]*)");
        routes.add(new Route(pattern, access, parameters, Pattern.compile(path), handlers));
    }

    /**
     * Adds a route whose handler may block while it waits for other nodes. Requests from other nodes use a separate
     * thread pool, because otherwise two nodes could deadlock waiting for each other.
     */
    public void waiting(String pattern, AccessLevel access, Reply reply) {
        add(pattern, access, call -> {
            WorkerExecutor threads = NodeProtocol.isForwarded(call.context().request()) ? peerRequestThreads : waiting;
            return threads.executeBlocking(() -> reply.to(call), false).map(Objects::requireNonNull);
        });
    }

    /**
     * Builds a large response on the single report thread, because each one can use tens of megabytes. Blocks, so it
     * must not be called on an event loop.
     */
    public <T> T make(Callable<T> report) throws Rejected {
        return await(reports.executeBlocking(report, false));
    }

    /**
     * Builds a response from the recorded metric history on a dedicated thread, so that slow history queries do not
     * delay the reports that monitoring and other nodes request. Blocks, so it must not be called on an event loop.
     */
    public <T> T makeOfPast(Callable<T> report) throws Rejected {
        return await(historyThread.executeBlocking(report, false));
    }

    /**
     * Sends a request to the selected other freno nodes and waits for their replies. Returns an empty list if the
     * client has limited its request to this node with {@code nodes=this}.
     */
    public List<OtherNodes.PeerReply> askOthers(Call call, String target, Predicate<Member> selected) throws Rejected {
        return "this".equals(call.query("nodes")) ? List.of() : await(others.ask(call.context(), target, selected));
    }

    /**
     * Blocks until the future completes. This method has no timeout, so the future needs its own. Must not be called on
     * an event loop.
     */
    static <T> T await(Future<T> future) throws Rejected {
        try {
            return Objects.requireNonNull(
                    future.toCompletionStage().toCompletableFuture().join());
        } catch (CompletionException e) {
            if (e.getCause() instanceof Rejected rejected) {
                throw rejected;
            }
            throw e;
        }
    }

    /** Lists the paths of all routes, with their access levels if the request has {@code levels=true}. */
    private Answer help(Call call) throws Rejected {
        Map<String, String> levels = new LinkedHashMap<>();
        routes.forEach(route -> levels.put(route.pattern(), route.access().text()));
        return Answer.json(JsonWriter.of("true".equals(call.query("levels")) ? levels : levels.keySet()));
    }

    /** Dispatches an HTTP request to the handler of its route. {@code target} is the path and query, not decoded. */
    public Future<Answer> answer(String target, RequestContext context) throws Rejected {
        HttpMethod method = context.request().method();
        boolean asksForMethods = HttpMethod.OPTIONS.equals(method);
        if (asksForMethods && target.equals(TargetText.WHOLE_SERVER)) {
            return Future.succeededFuture(WHOLE_SERVER);
        }
        Route route = findRoute(target);
        if (route == null) {
            throw Rejected.notFound();
        }
        CrossSiteGuard.rejectCrossSite(node, context.request(), route.access());
        if (asksForMethods) {
            return Future.succeededFuture(Answer.options(route.methods()));
        }
        Map<String, String> parameters = new HashMap<>();
        Matcher path = route.path().matcher(target.substring(0, TargetText.pathEnd(target)));
        for (int i = 1; path.matches() && i <= path.groupCount(); i++) {
            String name = route.parameters().get(i - 1);
            int limit = name.equals("hostName") ? TargetText.MAX_HOST_LENGTH : TargetText.MAX_NAME_LENGTH;
            parameters.put(name, TargetText.parameter(target, path.start(i), path.end(i), limit));
        }
        Call call = new Call(parameters, target, context, Buffer.buffer());
        boolean isCommand = route.access().compareTo(OPERATE) >= 0;
        if (isCommand) {
            context.requireApp(call.parameter("app"));
        }
        Handler handler = route.handlers().get(method);
        if (handler == null) {
            throw Rejected.methodNotAllowed(
                    Answer.methodNotAllowed(route.methods(), isCommand && !mutatingGet ? USE_POST : null));
        }
        return handler.handle(call);
    }

    /**
     * Returns the access level that a URL path requires, for any HTTP method. An unknown path requires {@code OBSERVE},
     * so that only authorized clients can find out which paths exist.
     */
    public AccessLevel level(String target) {
        if (target.equals(TargetText.WHOLE_SERVER)) {
            return OPEN;
        }
        Route route = findRoute(target);
        return route == null ? OBSERVE : route.access();
    }

    private @Nullable Route findRoute(String target) {
        String path = target.substring(0, TargetText.pathEnd(target));
        return routes.stream()
                .filter(route -> route.path().matcher(path).matches())
                .findFirst()
                .orElse(null);
    }
}
