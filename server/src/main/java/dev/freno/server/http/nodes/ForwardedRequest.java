package dev.freno.server.http.nodes;

import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.counters.ForwardedRequestMeters.ForwardedRequestKind;
import dev.freno.server.http.wire.RequestTarget;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's request as it is forwarded to another node, usually the leader. Immutable.
 *
 * @param level the access level that the request requires
 * @param method GET or HEAD; for a command also POST or DELETE
 * @param target the path and query as the client sent them; for a command, with the fields of its body added to the
 *     query
 * @param forwardedFor the client addresses for the {@code X-Forwarded-For} header
 * @param caller the client's identity, as authenticated by this node
 * @param authorization the client's {@code Authorization} header; null if there is none, or if it has a token that only
 *     this node accepts
 * @param waitTime how long the leader may wait for a check to be allowed; zero for an immediate answer
 * @param isClientDone whether the client has disconnected or been answered; callable from any thread
 */
public record ForwardedRequest(
        AccessLevel level,
        HttpMethod method,
        String target,
        List<String> forwardedFor,
        Caller caller,
        @Nullable String authorization,
        Duration waitTime,
        BooleanSupplier isClientDone) {
    /**
     * The maximum length of a forwarded request's path and query, in bytes, so that the request line stays within 8
     * KiB.
     */
    static final int MAX_TARGET = 8192 - "DELETE  HTTP/1.1".length();

    /**
     * The maximum size of the client's headers that are forwarded, in bytes. It leaves room for the nodes' own headers.
     */
    static final int MAX_HEADERS = 12_000;

    /**
     * The maximum number of characters that {@link #withRemainingWaitTime} adds to the URL for the {@code wait} parameter.
     */
    private static final int WAIT_PARAMETER_LENGTH = "?wait=60000ms&".length();

    private static final int HEADER_NAME = "x-forwarded-for: \r\n".length();

    public ForwardedRequest {
        forwardedFor = List.copyOf(forwardedFor);
    }

    /**
     * Creates the request to forward for a client's check, command or query.
     *
     * @param target the path and query, including all parameters of a command
     */
    static ForwardedRequest of(RequestContext client, AccessLevel level, String target, Duration waitTime) {
        HttpMethod method = client.request().method();
        return new ForwardedRequest(
                level,
                // The response to a HEAD request needs the Content-Length of the body, so forward the request as GET.
                // Checks do not need that length and stay HEAD requests.
                HttpMethod.HEAD.equals(method) && level != AccessLevel.ASK ? HttpMethod.GET : method,
                target,
                level == AccessLevel.ASK ? client.clientAddresses() : client.proxyChain(),
                client.caller(),
                client.caller().source() == Caller.AuthenticationSource.LOCAL_TOKEN
                        ? null
                        : client.request().getHeader(HttpHeaders.AUTHORIZATION),
                waitTime,
                client::isClosedOrAnswered);
    }

    /** Creates a query that this node sends on its own behalf. Without a group secret, the query is anonymous. */
    public static ForwardedRequest ownQuery(String target) {
        return new ForwardedRequest(
                AccessLevel.OBSERVE,
                HttpMethod.GET,
                target,
                List.of(),
                Caller.anonymous(AccessLevel.OBSERVE),
                null,
                Duration.ZERO,
                () -> false);
    }

    /** Returns whether this request changes state, and so must never be sent twice. */
    boolean isStateChanging() {
        return level.compareTo(AccessLevel.OPERATE) >= 0;
    }

    ForwardedRequestKind kind() {
        return isStateChanging() ? ForwardedRequestKind.COMMAND : ForwardedRequestKind.CHECK;
    }

    /**
     * Returns whether this request exceeds the leader's size limits for URL and headers. The leader would reject such a
     * request without identifying itself, and this node would then mark the leader as failed. One client could thus
     * disrupt forwarding for all others.
     */
    boolean exceedsSizeLimits() {
        int headers = authorization == null ? 0 : authorization.length();
        for (String from : forwardedFor) {
            headers += HEADER_NAME + from.length();
        }
        return headers > MAX_HEADERS
                || encodedPathAndQuery().length() > (isLongPoll() ? MAX_TARGET - WAIT_PARAMETER_LENGTH : MAX_TARGET);
    }

    /** Returns how long this request may spend finding a leader, in addition to the client's own wait. */
    Duration leaderSearchTimeout() {
        return HttpMethod.HEAD.equals(method) && !isStateChanging()
                ? LeaderForwarder.LEADER_SEARCH_TIMEOUT_FOR_HEAD
                : LeaderForwarder.LEADER_SEARCH_TIMEOUT;
    }

    boolean isLongPoll() {
        return !waitTime.isZero();
    }

    /** Returns whether this request is a check with a {@code wait} parameter whose client has disconnected. */
    boolean isAbandonedByClient() {
        return isLongPoll() && isClientDone.getAsBoolean();
    }

    /**
     * Returns a copy of this forwarded check that waits only for the remaining time. The new {@code wait} parameter is
     * put first in the query, where it overrides the one that the client sent.
     */
    ForwardedRequest withRemainingWaitTime(Duration remaining) {
        int path = RequestTarget.indexOfPathEnd(target);
        String query = "?wait=" + remaining.toMillis() + "ms&" + target.substring(Math.min(path + 1, target.length()));
        return new ForwardedRequest(
                level,
                method,
                target.substring(0, path) + query,
                forwardedFor,
                caller,
                authorization,
                remaining,
                isClientDone);
    }

    /** Returns the path and query, with every character percent-encoded that is not allowed in an HTTP request line. */
    String encodedPathAndQuery() {
        StringBuilder wire = new StringBuilder(target.length());
        for (int i = 0; i < target.length(); i++) {
            char c = target.charAt(i);
            if (c > ' ' && c < 0x7f) {
                wire.append(c);
            } else {
                wire.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
            }
        }
        return wire.toString();
    }

    /** Returns the HTTP method and URL of the request, and deliberately omits the credentials. */
    @Override
    public String toString() {
        return method + " " + target;
    }
}
