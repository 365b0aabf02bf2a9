package dev.freno.server.http.nodes;

import dev.freno.server.access.Caller;
import dev.freno.server.config.TrustedProxies;
import dev.freno.server.events.Event.RequestSender;
import dev.freno.server.http.wire.ClientConnections.ClientConnection;
import dev.freno.server.http.wire.RequestBody;
import dev.freno.server.http.wire.RequestRejectedException;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.stream.Stream;

/**
 * An HTTP request received through Vert.x, together with its connection and its sender.
 *
 * @param caller the sender's identity; anonymous until the request is authenticated
 * @param proxies the proxies whose {@code X-Forwarded-For} header is trusted
 */
public record RequestContext(
        HttpServerRequest request, RequestBody body, ClientConnection client, Caller caller, TrustedProxies proxies) {
    /** Returns a copy of this request context with the given authenticated caller. */
    public RequestContext withCaller(Caller other) {
        return new RequestContext(request, body, client, other, proxies);
    }

    /**
     * Returns the sender's name and address. {@code X-Forwarded-For} is used only if it comes from a trusted proxy or
     * from an authenticated node of the group.
     */
    public RequestSender sender() {
        String peer = client.remoteAddress();
        List<String> forwardedFor = request.headers().getAll(ForwardingProtocol.FORWARDED_FOR);
        return new RequestSender(
                caller.name(),
                proxies.findClientAddress(peer, caller.source() == Caller.AuthenticationSource.NODE, forwardedFor),
                peer);
    }

    /**
     * Rejects the request with 403 unless the caller may act for the given app.
     *
     * @param app the app's name; empty if the request affects all apps
     */
    public void requireAccessToApp(String app) throws RequestRejectedException {
        if (!caller.mayUseAppName(app)) {
            throw RequestRejectedException.withStatus(
                    HttpResponseStatus.FORBIDDEN,
                    RequestRejectedException.quoteAndTruncate(String.valueOf(caller.name())) + " may not act for "
                            + (app.isEmpty() ? "all apps" : RequestRejectedException.quoteAndTruncate(app)));
        }
    }

    /** Returns the addresses in {@code X-Forwarded-For}, or the address of the connection if that header is missing. */
    List<String> clientAddresses() {
        List<String> forwardedFor = forwardedForAddresses();
        return forwardedFor.isEmpty() ? List.of(client.remoteAddress()) : forwardedFor;
    }

    /**
     * Returns the addresses in {@code X-Forwarded-For} followed by the address of the connection, as a proxy would. The
     * leader needs the whole chain for the audit log, because a client can forge the header.
     */
    List<String> proxyChain() {
        return Stream.concat(forwardedForAddresses().stream(), Stream.of(client.remoteAddress()))
                .toList();
    }

    private List<String> forwardedForAddresses() {
        return request.headers().getAll(ForwardingProtocol.FORWARDED_FOR).stream()
                .filter(origin -> !origin.isEmpty())
                .toList();
    }

    /** Returns whether the client has disconnected or has already been answered. */
    public boolean isClosedOrAnswered() {
        return request.response().closed() || request.response().ended();
    }
}
