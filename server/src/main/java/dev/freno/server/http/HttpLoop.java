package dev.freno.server.http;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.time.Moments;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.TrustedProxies;
import dev.freno.server.counters.HttpMeters;
import dev.freno.server.http.check.CheckAnswers;
import dev.freno.server.http.check.CheckFlow;
import dev.freno.server.http.check.CheckTarget;
import dev.freno.server.http.check.FastCheckHandler;
import dev.freno.server.http.check.FastCheckTransport;
import dev.freno.server.http.nodes.NodeProtocol;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.ClientConnections;
import dev.freno.server.http.wire.ClientConnections.Client;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.RequestBody;
import dev.freno.server.http.wire.TargetText;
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
final class HttpLoop extends VerticleBase {
    /** The name under which Vert.x adds its HTTP/1 decoder to the Netty pipeline. */
    private static final String HTTP1_DECODER = "httpDecoder";

    /**
     * The URI that Netty substitutes if it cannot parse the request line. An invalid request with any other URI has a
     * malformed header.
     */
    private static final String UNREAD = "/bad-request";

    private final HttpApi api;
    private final HttpServerOptions options;
    private final TrustedProxies proxies;
    private final Moments moments;
    private final HttpMeters meters;
    private final ClientConnections clients;
    private final RequestAuthenticator callers;
    private final CheckFlow checks;
    private final CheckAnswers answers = new CheckAnswers();
    private final FastCheckHandler.Loop fastChecks;
    private volatile @Nullable HttpServer server;

    /**
     * Creates one of the HTTP server's event loops. {@code loops} is their total number, by which the limits are
     * divided.
     */
    HttpLoop(HttpApi api, HttpServerOptions options, int loops) {
        this.api = api;
        this.options = options;
        NodeParts parts = api.parts;
        HttpLimits limits = api.limits;
        this.proxies = parts.config().proxies();
        this.moments = parts.moments();
        this.meters = parts.counters().http();
        this.clients = new ClientConnections(limits.clients(loops), meters, api.failures::connectionBroke);
        this.callers = new RequestAuthenticator(parts.access(), api.nodes, parts.events());
        this.checks = new CheckFlow(parts, api.waiting, api.forwarder);
        this.fastChecks =
                new FastCheckHandler.Loop(parts, answers, clients, Math.min(limits.maxLine(), limits.maxHeaders()));
    }

    @Override
    public Future<?> start() {
        HttpServer created = vertx.createHttpServer(options);
        created.connectionHandler(this::onOpened);
        created.exceptionHandler(api.failures::connectionBroke);
        created.requestHandler(this::handle);
        created.invalidRequestHandler(this::rejectInvalidRequest);
        server = created;
        FastCheckTransport transport = FastCheckTransport.of(vertx);
        if (transport != null) {
            transport.register(options.getPort(), eventLoop(), this::onAccepted);
        }
        sweepLater();
        return created.listen();
    }

    private EventLoop eventLoop() {
        return ((ContextInternal) context).nettyEventLoop();
    }

    /**
     * Schedules the next sweep for idle connections. A periodic timer is not used: after a process pause it would fire
     * many times in a row and close healthy connections.
     */
    private void sweepLater() {
        vertx.setTimer(api.limits.sweepInterval().toMillis(), id -> {
            sweepLater();
            clients.sweep();
        });
    }

    /** Sets up a newly accepted connection, before Vert.x adds its own handlers to the pipeline. */
    private void onAccepted(Channel connection) {
        if (!options.isSsl()) {
            connection.pipeline().addFirst(new FastCheckHandler(fastChecks, connection));
        } else {
            clients.accepted(connection);
        }
    }

    /** Sets up a client connection once the client has sent its first bytes or completed the TLS handshake. */
    private void onOpened(HttpConnection connection) {
        clients.opened(connection);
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
            listening.updateSSLOptions(tls, true).onFailure(api.failures::requestFailed);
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

    private void handle(HttpServerRequest request) {
        Client client = clients.asked(request.connection());
        RequestBody body = RequestBody.of(request, api.limits.maxBody(), api.largeBodies, () -> {
            meters.cut();
            client.cut();
        });
        RequestContext context = new RequestContext(
                request, body, client, api.parts.access().identities().anonymous(), proxies);
        if (request.response().writeQueueFull()) {
            // The client sends requests without reading the responses, so wait until it has read them.
            request.response().drainHandler(drained -> serve(context));
        } else {
            serve(context);
        }
    }

    /** Authenticates the sender of a request, and answers the request if the sender is authorized. */
    private void serve(RequestContext context) {
        HttpServerRequest request = context.request();
        putCommonHeaders(request);
        try {
            // RFC 9112, section 3.2, requires exactly one Host header.
            if (request.version() == HttpVersion.HTTP_1_1
                    && request.headers().getAll(HttpHeaders.HOST).size() != 1) {
                throw Rejected.badInput("a request of HTTP/1.1 needs one Host header");
            }
            String target = TargetText.originForm(request.uri());
            // Checks skip the route lookup, because all /check paths need the same access level.
            AccessLevel needed = target.startsWith(CheckTarget.CHECK) ? AccessLevel.ASK : api.routes.level(target);
            callers.authenticate(context, needed)
                    .onSuccess(caller -> answer(context.by(caller), target, needed))
                    .onFailure(failure -> {
                        callers.loginRefused(context, failure);
                        sendError(request, failure);
                    });
        } catch (Rejected | RuntimeException failure) {
            sendError(request, failure);
        }
    }

    /** Sets the headers that all responses have. Handlers of static files override {@code Cache-Control}. */
    private HttpServerResponse putCommonHeaders(HttpServerRequest request) {
        return request.response()
                .putHeader(HttpHeaders.DATE, answers.date(moments.now()))
                .putHeader(HttpHeaders.CACHE_CONTROL, Answer.NO_STORE);
    }

    private void answer(RequestContext context, String target, AccessLevel needed) {
        HttpServerRequest request = context.request();
        boolean isGetOrHead = HttpMethod.GET.equals(request.method()) || HttpMethod.HEAD.equals(request.method());
        Future<Answer> answer;
        try {
            RequestAuthenticator.authorize(context.caller(), needed);
            CheckRequest check = isGetOrHead ? CheckTarget.parse(target) : null;
            if (check == null) {
                boolean isCommand = needed.compareTo(AccessLevel.OPERATE) >= 0;
                answer = api.routes.answer(target, context).onSuccess(response -> {
                    if (isCommand) {
                        write(request, response); // bypass the memory budget: the client must learn the outcome
                    } else {
                        send(request, response);
                    }
                });
            } else {
                context.requireApp(check.app());
                answer = checks.answer(check, CheckTarget.waitTime(target), context)
                        .map(response -> {
                            write(request, response);
                            return response;
                        });
            }
        } catch (Rejected | RuntimeException failure) {
            answer = Future.failedFuture(failure);
        }
        answer.onFailure(failure -> {
            callers.requestRefused(context, needed, failure);
            sendError(request, failure);
        });
    }

    private void sendError(HttpServerRequest request, Throwable failure) {
        if (failure instanceof Rejected rejected) {
            NodeProtocol.putLeadershipHeader(request, api.parts.group().isLeading(), api.parts.group());
            send(request, rejected.answer());
            return;
        }
        meters.handlerFailed();
        api.failures.requestFailed(failure);
        if (!request.response().headWritten()) {
            send(request, Answer.INTERNAL_ERROR);
        }
    }

    /**
     * Sends a response if its body fits into the memory budget for responses that clients have not read yet, and
     * otherwise sends status 503. Responses to checks do not use this method, because they are small and have priority.
     */
    private void send(HttpServerRequest request, Answer answer) {
        Buffer body = HttpMethod.HEAD.equals(request.method()) ? null : answer.body();
        int size = body == null ? 0 : body.length();
        if (api.unsent.tryTake(size)) {
            write(request, answer).onComplete(sent -> api.unsent.giveBack(size));
        } else if (answer.equals(Answer.TOO_MUCH_UNREAD)) {
            meters.cut();
            clients.asked(request.connection()).cut();
        } else {
            send(request, Answer.TOO_MUCH_UNREAD);
        }
    }

    private Future<Void> write(HttpServerRequest request, Answer answer) {
        if (request.response().closed() || request.response().ended()) {
            return Future.succeededFuture();
        }
        meters.answered(answer.status());
        Buffer body = HttpMethod.HEAD.equals(request.method()) ? null : answer.body();
        api.nodes.prove(request, answer.status(), answer.contentType(), body);
        return answer.sendTo(request);
    }

    /** Rejects a request that is not valid HTTP or is too long, and closes the connection. */
    private void rejectInvalidRequest(HttpServerRequest request) {
        Answer answer =
                switch (request.decoderResult().cause()) {
                    case TooLongHttpLineException line ->
                        Answer.general(
                                HttpResponseStatus.REQUEST_URI_TOO_LONG.code(),
                                "the request line is longer than " + api.limits.maxLine() + " bytes");
                    case TooLongHttpHeaderException headers ->
                        Answer.general(
                                HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE.code(),
                                "the headers are longer than " + api.limits.maxHeaders() + " bytes");
                    case IllegalArgumentException _
                    when !request.uri().equals(UNREAD) ->
                        Answer.general(
                                HttpResponseStatus.BAD_REQUEST.code(),
                                "a header is not valid: it has no colon, or a control character. A token from a file with"
                                        + " Windows line ends has one at its end");
                    case null, default -> Answer.general(HttpResponseStatus.BAD_REQUEST.code(), "not an HTTP request");
                };
        putCommonHeaders(request).putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        send(request, answer);
        request.connection().close();
    }
}
