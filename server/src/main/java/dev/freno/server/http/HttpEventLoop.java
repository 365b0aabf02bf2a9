package dev.freno.server.http;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.TrustedProxies;
import dev.freno.server.counters.HttpMeters;
import dev.freno.server.http.check.CheckHandler;
import dev.freno.server.http.check.CheckResponseCache;
import dev.freno.server.http.check.CheckUrlParser;
import dev.freno.server.http.check.FastCheckHandler;
import dev.freno.server.http.check.FastCheckTransport;
import dev.freno.server.http.nodes.ForwardingProtocol;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.wire.ClientConnections;
import dev.freno.server.http.wire.ClientConnections.ClientConnection;
import dev.freno.server.http.wire.HttpAnswer;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.http.wire.RequestBody;
import dev.freno.server.http.wire.RequestRejectedException;
import dev.freno.server.http.wire.RequestTarget;
import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One of the event loops that share the HTTP port. It accepts and dispatches requests, and protects the node from
 * clients that send too much, send too slowly, or do not read. Confined to its event loop, except for
 * {@link #stopGracefully} and {@link #port}.
 */
final class HttpEventLoop extends VerticleBase {
    /** The name under which Vert.x adds its HTTP/1 decoder to the Netty pipeline. */
    private static final String HTTP1_DECODER = "httpDecoder";

    /**
     * The URI that Netty substitutes if it cannot parse the request line. An invalid request with any other URI has a
     * malformed header.
     */
    private static final String UNPARSED_URI = "/bad-request";

    private final HttpApi api;
    private final HttpServerOptions options;
    private final TrustedProxies proxies;
    private final TimeSource moments;
    private final HttpMeters meters;
    private final ClientConnections clients;
    private final RequestAuthenticator authenticator;
    private final CheckHandler checks;
    private final CheckResponseCache answers = new CheckResponseCache();
    private final FastCheckHandler.EventLoopState fastChecks;
    private volatile @Nullable HttpServer server;

    /**
     * Creates one of the HTTP server's event loops. {@code loops} is their total number, by which the limits are
     * divided.
     */
    HttpEventLoop(HttpApi api, HttpServerOptions options, int loops) {
        this.api = api;
        this.options = options;
        NodeComponents parts = api.parts;
        HttpLimits limits = api.limits;
        this.proxies = parts.config().proxies();
        this.moments = parts.moments();
        this.meters = parts.counters().httpMeters();
        this.clients =
                new ClientConnections(limits.limitsPerEventLoop(loops), meters, api.failureLog::recordBrokenConnection);
        this.authenticator = new RequestAuthenticator(parts.access(), api.nodeProtocol, parts.events());
        this.checks = new CheckHandler(parts, api.waitingChecks, api.forwarder);
        this.fastChecks = new FastCheckHandler.EventLoopState(
                parts, answers, clients, Math.min(limits.maxLine(), limits.maxHeaders()));
    }

    @Override
    public Future<?> start() {
        HttpServer created = vertx.createHttpServer(options);
        created.connectionHandler(this::onConnectionOpened);
        created.exceptionHandler(api.failureLog::recordBrokenConnection);
        created.requestHandler(this::handleRequest);
        created.invalidRequestHandler(this::rejectInvalidRequest);
        server = created;
        FastCheckTransport transport = FastCheckTransport.of(vertx);
        if (transport != null) {
            transport.registerAcceptListener(options.getPort(), eventLoop(), this::onConnectionAccepted);
        }
        scheduleIdleConnectionSweep();
        return created.listen();
    }

    private EventLoop eventLoop() {
        return ((ContextInternal) context).nettyEventLoop();
    }

    /**
     * Schedules the next sweep for idle connections. A periodic timer is not used: after a process pause it would fire
     * many times in a row and close healthy connections.
     */
    private void scheduleIdleConnectionSweep() {
        vertx.setTimer(api.limits.idleConnectionCheckInterval().toMillis(), id -> {
            scheduleIdleConnectionSweep();
            clients.closeIdleConnections();
        });
    }

    /** Sets up a newly accepted connection, before Vert.x adds its own handlers to the pipeline. */
    private void onConnectionAccepted(Channel connection) {
        if (!options.isSsl()) {
            connection.pipeline().addFirst(new FastCheckHandler(fastChecks, connection));
        } else {
            clients.trackConnection(connection);
        }
    }

    /** Sets up a client connection once the client has sent its first bytes or completed the TLS handshake. */
    private void onConnectionOpened(HttpConnection connection) {
        clients.trackErrorsAndHttp2Streams(connection);
        ChannelPipeline pipeline = ((ConnectionBase) connection).channel().pipeline();
        if (options.isSsl() && FastCheckTransport.of(vertx) != null && pipeline.get(HTTP1_DECODER) != null) {
            pipeline.addBefore(HTTP1_DECODER, null, new FastCheckHandler(fastChecks, pipeline.channel()));
        }
    }

    int port() {
        HttpServer listening = server;
        return listening == null ? 0 : listening.actualPort();
    }

    /** Replaces the TLS certificate for new connections. */
    void replaceCertificate(ServerSSLOptions tls) {
        HttpServer listening = server;
        if (listening != null) {
            listening.updateSSLOptions(tls, true).onFailure(api.failureLog::logRequestFailure);
        }
    }

    /** Stops accepting connections, lets running requests finish within the drain time, and closes all connections. */
    Future<Void> stopGracefully() {
        HttpServer listening = server;
        if (listening == null) {
            return Future.succeededFuture();
        }
        return listening
                .shutdown(api.limits.drain().toMillis(), TimeUnit.MILLISECONDS)
                .eventually(() -> {
                    Promise<Void> closed = Promise.promise();
                    context.runOnContext(go -> {
                        answers.close();
                        closed.complete();
                    });
                    return closed.future();
                });
    }

    private void handleRequest(HttpServerRequest request) {
        ClientConnection client = clients.recordRequest(request.connection());
        RequestBody body = RequestBody.of(request, api.limits.maxBody(), api.largeBodies, () -> {
            meters.countForcedClose();
            client.forceClose();
        });
        RequestContext context = new RequestContext(
                request, body, client, api.parts.access().configuredLogins().anonymousCaller(), proxies);
        if (request.response().writeQueueFull()) {
            // This client pipelines HTTP requests without reading the responses. Delay its next request until it has
            // read them.
            request.response().drainHandler(drained -> authenticateAndAnswer(context));
        } else {
            authenticateAndAnswer(context);
        }
    }

    /** Authenticates the sender of a request, and answers the request if the sender is authorized. */
    private void authenticateAndAnswer(RequestContext context) {
        HttpServerRequest request = context.request();
        putCommonHeaders(request);
        try {
            // RFC 9112, section 3.2, requires exactly one Host header.
            if (request.version() == HttpVersion.HTTP_1_1
                    && request.headers().getAll(HttpHeaders.HOST).size() != 1) {
                throw RequestRejectedException.badRequest("a request of HTTP/1.1 needs one Host header");
            }
            String target = RequestTarget.pathAndQuery(request.uri());
            // Requests to /check need no lookup in the route table, because they all require the same access level.
            AccessLevel requiredLevel = target.startsWith(CheckUrlParser.PATH_PREFIX)
                    ? AccessLevel.ASK
                    : api.routes.requiredAccessLevel(target);
            authenticator
                    .authenticate(context, requiredLevel)
                    .onSuccess(caller -> authorizeAndAnswer(context.withCaller(caller), target, requiredLevel))
                    .onFailure(failure -> {
                        authenticator.publishLoginRefused(context, failure);
                        sendError(request, failure);
                    });
        } catch (RequestRejectedException | RuntimeException failure) {
            sendError(request, failure);
        }
    }

    /** Sets the headers that all responses have. Handlers of static files override {@code Cache-Control}. */
    private HttpServerResponse putCommonHeaders(HttpServerRequest request) {
        return request.response()
                .putHeader(HttpHeaders.DATE, answers.dateHeader(moments.now()))
                .putHeader(HttpHeaders.CACHE_CONTROL, HttpAnswer.NO_STORE);
    }

    private void authorizeAndAnswer(RequestContext context, String target, AccessLevel requiredLevel) {
        HttpServerRequest request = context.request();
        boolean isGetOrHead = HttpMethod.GET.equals(request.method()) || HttpMethod.HEAD.equals(request.method());
        Future<HttpAnswer> answer;
        try {
            RequestAuthenticator.authorize(context.caller(), requiredLevel);
            CheckRequest check = isGetOrHead ? CheckUrlParser.parse(target) : null;
            if (check == null) {
                boolean isCommand = requiredLevel.compareTo(AccessLevel.OPERATE) >= 0;
                answer = api.routes.dispatch(target, context).onSuccess(response -> {
                    if (isCommand) {
                        writeResponse(request, response); // bypass the memory budget: the client must learn the outcome
                    } else {
                        sendIfMemoryBudgetAllows(request, response);
                    }
                });
            } else {
                context.requireAccessToApp(check.app());
                answer = checks.answerCheck(check, CheckUrlParser.parseOptions(target), context)
                        .map(response -> {
                            writeResponse(request, response);
                            return response;
                        });
            }
        } catch (RequestRejectedException | RuntimeException failure) {
            answer = Future.failedFuture(failure);
        }
        answer.onFailure(failure -> {
            authenticator.publishRequestRefused(context, requiredLevel, failure);
            sendError(request, failure);
        });
    }

    private void sendError(HttpServerRequest request, Throwable failure) {
        if (failure instanceof RequestRejectedException rejected) {
            ForwardingProtocol.putLeadershipHeader(request, api.parts.group().isLeader(), api.parts.group());
            sendIfMemoryBudgetAllows(request, rejected.errorResponse());
            return;
        }
        meters.countHandlerFailure();
        api.failureLog.logRequestFailure(failure);
        if (!request.response().headWritten()) {
            sendIfMemoryBudgetAllows(request, HttpAnswer.INTERNAL_ERROR);
        }
    }

    /**
     * Sends a response if its body fits into the memory budget for responses that clients have not read yet, and
     * otherwise sends status 503. Responses to checks do not use this method, because they are small and have priority.
     */
    private void sendIfMemoryBudgetAllows(HttpServerRequest request, HttpAnswer answer) {
        Buffer body = HttpMethod.HEAD.equals(request.method()) ? null : answer.body();
        int size = body == null ? 0 : body.length();
        if (api.responseBudget.tryReserve(size)) {
            writeResponse(request, answer).onComplete(sent -> api.responseBudget.release(size));
        } else if (answer.equals(HttpAnswer.TOO_MUCH_UNREAD)) {
            meters.countForcedClose();
            clients.recordRequest(request.connection()).forceClose();
        } else {
            sendIfMemoryBudgetAllows(request, HttpAnswer.TOO_MUCH_UNREAD);
        }
    }

    private Future<Void> writeResponse(HttpServerRequest request, HttpAnswer answer) {
        if (request.response().closed() || request.response().ended()) {
            return Future.succeededFuture();
        }
        meters.countResponse(answer.status());
        Buffer body = HttpMethod.HEAD.equals(request.method()) ? null : answer.body();
        api.nodeProtocol.signResponse(request, answer.status(), answer.contentType(), body);
        return answer.sendTo(request);
    }

    /** Rejects a request that is not valid HTTP or is too long, and closes the connection. */
    private void rejectInvalidRequest(HttpServerRequest request) {
        HttpAnswer answer =
                switch (request.decoderResult().cause()) {
                    case TooLongHttpLineException line ->
                        HttpAnswer.withMessage(
                                HttpResponseStatus.REQUEST_URI_TOO_LONG.code(),
                                "the request line is longer than " + api.limits.maxLine() + " bytes");
                    case TooLongHttpHeaderException headers ->
                        HttpAnswer.withMessage(
                                HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE.code(),
                                "the headers are longer than " + api.limits.maxHeaders() + " bytes");
                    case IllegalArgumentException _
                    when !request.uri().equals(UNPARSED_URI) ->
                        HttpAnswer.withMessage(
                                HttpResponseStatus.BAD_REQUEST.code(),
                                "a header is not valid: it has no colon, or a control character. A token from a file with"
                                        + " Windows line ends has one at its end");
                    case null, default ->
                        HttpAnswer.withMessage(HttpResponseStatus.BAD_REQUEST.code(), "not an HTTP request");
                };
        putCommonHeaders(request).putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        sendIfMemoryBudgetAllows(request, answer);
        request.connection().close();
    }
}
