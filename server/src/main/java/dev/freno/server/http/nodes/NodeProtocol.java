package dev.freno.server.http.nodes;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.WebTls;
import dev.freno.server.group.Group;
import dev.freno.server.group.NodeProofs;
import dev.freno.server.group.NodeTls;
import dev.freno.server.group.UsedStamps;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.net.HttpExchange;
import dev.freno.server.net.LineBudget;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and reads the HTTP headers with which the nodes of a group forward their clients' requests. With a
 * {@code GroupSecret}, a request carries the client's identity, and both request and response are signed. Without one,
 * the receiving node verifies the client's credentials itself.
 *
 * <p>Thread-safe. There is one instance for each node.
 */
public final class NodeProtocol {
    /** The response header that names the leader, which answered the request or could answer it. */
    public static final CharSequence LEADER = HttpHeaders.createOptimized("x-freno-leader");
    /**
     * The response header with the store's load, by which a client can pace its writes. It is sent if the check has the
     * {@code load} parameter.
     */
    public static final CharSequence LOAD = HttpHeaders.createOptimized("x-freno-load");
    /** The request header in which proxies report the client's address. */
    public static final CharSequence FORWARDED_FOR = HttpHeaders.createOptimized("x-forwarded-for");
    /** The request header that names the forwarding node. A request with this header is never forwarded again. */
    private static final CharSequence FORWARDED_BY = HttpHeaders.createOptimized(NodeProofs.BY);
    /** The header of a forwarded request that carries the client's identity, if the group has a secret. */
    private static final CharSequence CALLER = HttpHeaders.createOptimized(NodeProofs.CALLER);
    /**
     * The response header in which a node identifies itself to the forwarding node: its name if it is the leader, and
     * otherwise {@link #NO}. If leadership does not matter for the request, the value is {@link #NODE} and the name.
     *
     * <p>A response that does not name the expected leader is discarded. Another service or the leader of another group
     * may be listening at that address by now, and might return 200 for every check.
     */
    static final CharSequence LEADING = HttpHeaders.createOptimized("x-freno-leading");

    static final String NO = "false";
    private static final String NODE = "node ";

    /**
     * How long an idle HTTP connection to another node stays open. It is shorter than the server's idle timeout, so
     * that the forwarding node is the one that closes the connection.
     */
    private static final int KEEP_ALIVE_SECONDS = 30;

    private static final Logger LOG = LoggerFactory.getLogger(NodeProtocol.class);

    private final Group group;
    private final @Nullable NodeProofs proofs;
    private final HttpClientOptions tls;
    private final Moments moments;
    private final UsedStamps used;
    private final LineBudget lines = new LineBudget(1, Duration.ofMinutes(1));

    /**
     * A request to another node, ready to be sent. {@code signed} and {@code proof} are null without a group secret.
     */
    record SignedRequest(
            RequestOptions options,
            NodeProofs.@Nullable Request signed,
            @Nullable String proof) {}

    /**
     * Creates the protocol for a group whose nodes all use the same TLS settings.
     *
     * @param secrets the group's secrets; empty if it has none
     * @param tls the TLS settings of this node; null for plain HTTP
     */
    public NodeProtocol(Group group, List<GroupSecret> secrets, @Nullable WebTls tls, Moments moments) {
        this.group = group;
        this.proofs = secrets.isEmpty() ? null : new NodeProofs(secrets);
        this.tls = NodeTls.options(tls, !secrets.isEmpty());
        this.moments = moments;
        this.used = new UsedStamps(moments.now());
    }

    // Methods for the node that forwards a request

    /**
     * Creates an HTTP client for requests to other nodes, with up to {@code connections} connections per node and a
     * queue for {@code maxQueued} requests.
     */
    HttpClient client(Vertx vertx, int connections, int waiting, Duration connectWithin) {
        return vertx.httpClientBuilder()
                .with(new HttpClientOptions(tls)
                        .setKeepAlive(true)
                        .setKeepAliveTimeout(KEEP_ALIVE_SECONDS)
                        .setConnectTimeout(Math.toIntExact(connectWithin.toMillis())))
                .with(new PoolOptions().setHttp1MaxSize(connections).setMaxWaitQueueSize(waiting))
                // Ignore connection errors here, because the affected request reports them. Without this handler,
                // Vert.x would also log each error.
                .withConnectHandler(connection -> connection.exceptionHandler(known -> {}))
                .build();
    }

    /** Builds a request to the node named {@code to} at the address {@code http}, signed if the group has a secret. */
    SignedRequest buildRequest(ForwardRequest request, String to, InstanceKey http) {
        String by = text(group.status().serviceId());
        RequestOptions options = new RequestOptions()
                .setMethod(request.method())
                .setHost(http.host())
                .setPort(http.port())
                .setURI(request.wireTarget())
                .putHeader(HttpHeaders.HOST, http.toString())
                .putHeader(FORWARDED_BY, by);
        List<String> origins =
                request.forwardedFor().stream().map(NodeProtocol::text).toList();
        origins.forEach(origin -> options.addHeader(FORWARDED_FOR, origin));
        if (proofs == null) {
            String login = request.authorization();
            return new SignedRequest(
                    login == null ? options : options.putHeader(HttpHeaders.AUTHORIZATION, login), null, null);
        }
        String caller = text(request.caller(), request.level());
        NodeProofs.Request signed = new NodeProofs.Request(
                text(to),
                by,
                String.join(",", origins),
                caller,
                request.method().name(),
                options.getURI());
        String proof = proofs.ofRequest(signed, moments.now().epochMillis());
        options.putHeader(CALLER, caller).putHeader(NodeProofs.HEADER, proof);
        return new SignedRequest(options, signed, proof);
    }

    /** Returns whether the response to this request is signed with the group's secret. Always true without a secret. */
    boolean hasValidSignature(SignedRequest request, HttpExchange.HttpResponse answer) {
        if (proofs == null || request.signed() == null || request.proof() == null) {
            return proofs == null;
        }
        String signatures = answer.head().getHeader(NodeProofs.HEADER);
        String leading = answer.head().getHeader(LEADING);
        if (signatures == null || leading == null) {
            return false;
        }
        NodeProofs.SignedAnswer signed = new NodeProofs.SignedAnswer(
                answer.head().statusCode(),
                Objects.requireNonNullElse(answer.head().getHeader(HttpHeaders.CONTENT_TYPE), ""),
                leading,
                answer.body());
        return proofs.isAnswer(signatures, signed, request.signed(), request.proof());
    }

    /** Returns whether a response identifies its sender as the given node, regardless of leadership. */
    static boolean isResponseFrom(String serviceId, HttpClientResponse response) {
        return (NODE + text(serviceId)).equals(response.getHeader(LEADING));
    }

    /** Returns whether a response identifies its sender as the given node, answering as the leader. */
    static boolean isLeading(String serviceId, HttpClientResponse response) {
        return text(serviceId).equals(response.getHeader(LEADING));
    }

    // Methods for the node that receives a forwarded request

    /** Returns whether this request was forwarded by another node. */
    public static boolean isForwarded(HttpServerRequest request) {
        return request.headers().contains(FORWARDED_BY);
    }

    /**
     * Returns the original client of a forwarded request, or null if the request has no valid signature of a node.
     *
     * @param needed the access level that the request requires. The signature of a command must be recent, and is
     *     accepted only once
     * @throws Rejected if a command's signature is valid, but its time differs too much from this node's clock
     */
    public @Nullable Caller caller(HttpServerRequest request, AccessLevel needed) throws Rejected {
        String proof = proofs == null ? null : request.getHeader(NodeProofs.HEADER);
        if (proofs == null || proof == null) {
            return null;
        }
        NodeProofs.Request passed = toSignedFields(request);
        NodeProofs.Stamp stamp = proofs.stampOf(passed, proof);
        boolean isCommand = needed.compareTo(AccessLevel.OPERATE) >= 0;
        return stamp == null || (isCommand && !consumeStamp(stamp, passed.by())) ? null : caller(passed.caller());
    }

    private boolean consumeStamp(NodeProofs.Stamp stamp, String by) throws Rejected {
        Moment now = moments.now();
        UsedStamps.Verdict verdict = used.use(stamp, now);
        lines.tick(now.nanos());
        if (verdict == UsedStamps.Verdict.OTHER_TIME && lines.tryTake()) {
            LOG.warn(
                    "a command that {} passes on was signed at another time, {} ms from now by this node's clock: it"
                            + " counts as nobody's. The clocks of the nodes must agree within {} s",
                    by,
                    stamp.epochMillis() - now.epochMillis(),
                    UsedStamps.MAX_AGE.toSeconds());
        }
        if (verdict == UsedStamps.Verdict.OTHER_TIME) {
            throw Rejected.general(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "Nothing has changed: the clock of " + by
                            + ", which passes this command on, and that of the leader, "
                            + group.status().serviceId() + ", differ by "
                            + Math.abs(stamp.epochMillis() - now.epochMillis()) / 1000
                            + " s. Set them right, or ask the"
                            + " leader itself");
        }
        return verdict == UsedStamps.Verdict.TAKEN;
    }

    private NodeProofs.Request toSignedFields(HttpServerRequest request) {
        return new NodeProofs.Request(
                text(group.status().serviceId()),
                Objects.requireNonNullElse(request.getHeader(FORWARDED_BY), ""),
                String.join(",", request.headers().getAll(FORWARDED_FOR)),
                Objects.requireNonNullElse(request.getHeader(CALLER), ""),
                request.method().name(),
                request.uri());
    }

    /**
     * Adds the header that reports whether this node answers as the leader. Does nothing unless the request was
     * forwarded.
     */
    public static void putLeadershipHeader(HttpServerRequest request, boolean leads, Group group) {
        if (isForwarded(request)) {
            request.response().putHeader(LEADING, leads ? text(group.status().serviceId()) : NO);
        }
    }

    /**
     * Sends status 103 (Early Hints) for a forwarded check that has to wait. Without it, the forwarding node could not
     * distinguish the waiting leader from a frozen one.
     */
    public static void sendEarlyHints(HttpServerRequest request) {
        if (isForwarded(request)) {
            var _ = request.response().writeEarlyHints(HttpHeaders.headers());
        }
    }

    /**
     * Signs the response to a forwarded request if the group has a secret, and adds the header that identifies this
     * node unless it is already set. Does nothing for a request that was not forwarded.
     *
     * @param body the response body; null if none is sent
     */
    public void prove(
            HttpServerRequest request, int status, @Nullable CharSequence contentType, @Nullable Buffer body) {
        if (!isForwarded(request)) {
            return;
        }
        String leading = request.response().headers().get(LEADING);
        if (leading == null) {
            leading = NODE + text(group.status().serviceId());
            request.response().putHeader(LEADING, leading);
        }
        String proof = request.getHeader(NodeProofs.HEADER);
        if (proofs != null && proof != null) {
            NodeProofs.SignedAnswer answer = new NodeProofs.SignedAnswer(
                    status,
                    contentType == null ? "" : contentType.toString(),
                    leading,
                    body == null ? Buffer.buffer() : body);
            request.response().putHeader(NodeProofs.HEADER, proofs.ofAnswer(answer, toSignedFields(request), proof));
        }
    }

    // Methods for both the forwarding and the receiving node

    /** Makes a text safe as a header value, by replacing each illegal character with a question mark. */
    public static String text(String value) {
        StringBuilder text = new StringBuilder(value);
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c == 0x7f || c > 0xff) {
                text.setCharAt(i, '?');
            }
        }
        return text.toString();
    }

    /**
     * Encodes a client's identity for the header of a forwarded request: the access level, then a blank and the user
     * name if there is one. The level is capped at {@code maxLevel}, so that the request carries no more privileges
     * than it needs.
     */
    static String text(Caller caller, AccessLevel maxLevel) {
        AccessLevel level = caller.may(maxLevel) ? maxLevel : caller.level();
        String name = caller.name();
        return name == null ? level.name() : level.name() + ' ' + URLEncoder.encode(name, StandardCharsets.UTF_8);
    }

    /**
     * Decodes the client's identity from the header of a forwarded request. An unknown access level, which a newer
     * version of freno might send, grants no privileges.
     */
    static Caller caller(String text) {
        String[] parts = text.split(" ", 2);
        AccessLevel level = Arrays.stream(AccessLevel.values())
                .filter(known -> known.name().equals(parts[0]))
                .findFirst()
                .orElse(AccessLevel.OPEN);
        String name = parts.length == 1 ? null : URLDecoder.decode(parts[1], StandardCharsets.UTF_8);
        return new Caller(name, level, Set.of(), Caller.Source.NODE);
    }
}
