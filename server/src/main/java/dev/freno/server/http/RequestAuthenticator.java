package dev.freno.server.http;

import dev.freno.server.access.AccessControl;
import dev.freno.server.access.AccessControl.Identities;
import dev.freno.server.access.AccessControl.LoginResult;
import dev.freno.server.access.Caller;
import dev.freno.server.access.Credentials;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.PlainText;
import dev.freno.server.events.Event;
import dev.freno.server.events.Events;
import dev.freno.server.http.nodes.NodeProtocol;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.wire.Rejected;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates and authorizes the sender of a request before the request is handled, and publishes events for refused
 * logins and commands. Confined to one event loop.
 */
final class RequestAuthenticator {
    /** The maximum number of characters of a client's user name or URL that are copied into an event. */
    private static final int MAX_TEXT = 500;

    private final AccessControl access;
    private final NodeProtocol nodes;
    private final Events events;

    RequestAuthenticator(AccessControl access, NodeProtocol nodes, Events events) {
        this.access = access;
        this.nodes = nodes;
        this.events = events;
    }

    /**
     * Authenticates the sender of a request. The future completes on the request's event loop, usually at once.
     *
     * @param needed the access level that the request requires
     * @return fails with {@link Rejected} if the credentials are wrong
     */
    Future<Caller> authenticate(RequestContext context, AccessLevel needed) {
        HttpServerRequest request = context.request();
        Identities identities = access.identities();
        Caller proven;
        try {
            proven = needed == AccessLevel.OPEN ? identities.anonymous() : nodes.caller(request, needed);
        } catch (Rejected clocksDiffer) {
            if (!identities.anonymous().may(needed)) {
                return Future.failedFuture(clocksDiffer);
            }
            proven = null;
        }
        if (proven != null) {
            return Future.succeededFuture(proven);
        }
        String login = access.relevant(request.getHeader(HttpHeaders.AUTHORIZATION));
        if (login == null) {
            return Future.succeededFuture(identities.certified(context.client()::certificateName));
        }
        String address = context.sender().client();
        return Future.fromCompletionStage(access.judge(login, address), ((HttpServerRequestInternal) request).context())
                .compose(result -> switch (result) {
                    case LoginResult.Known known -> Future.succeededFuture(known.caller());
                    case LoginResult.Wrong wrong ->
                        refuse(HttpResponseStatus.UNAUTHORIZED, "wrong name, password or token");
                    case LoginResult.Limited limited ->
                        refuse(
                                HttpResponseStatus.TOO_MANY_REQUESTS,
                                "too many wrong logins from " + address + ": try again in ten minutes");
                    case LoginResult.Busy busy ->
                        refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "too many logins at once: ask again");
                });
    }

    private static Future<Caller> refuse(HttpResponseStatus status, String why) {
        return Future.failedFuture(Rejected.general(status, why));
    }

    /** Rejects the request unless the caller has the required access level: 401 if anonymous, and 403 otherwise. */
    static void authorize(Caller caller, AccessLevel needed) throws Rejected {
        String name = caller.name();
        if (!caller.may(needed)) {
            throw name == null
                    ? Rejected.general(HttpResponseStatus.UNAUTHORIZED, "log in as somebody who may " + needed.text())
                    : Rejected.general(
                            HttpResponseStatus.FORBIDDEN, Rejected.quoted(name) + " may not " + needed.text());
        }
    }

    /**
     * Publishes a {@code LoginRefused} event if a client's credentials were rejected, for example for a wrong password.
     */
    void loginRefused(RequestContext context, Throwable failure) {
        if (failure instanceof Rejected rejected) {
            String name = nameIn(context.request().getHeader(HttpHeaders.AUTHORIZATION));
            events.publish(new Event.LoginRefused(
                    context.by(new Caller(name, AccessLevel.OPEN)).sender(), rejected.why()));
        }
    }

    /** Publishes an event for a command that was invalid, or that its sender was not authorized to send. */
    void requestRefused(RequestContext context, AccessLevel needed, Throwable failure) {
        if (failure instanceof Rejected rejected && needed.compareTo(AccessLevel.OPERATE) >= 0) {
            HttpServerRequest request = context.request();
            events.publish(new Event.RequestRefused(
                    context.sender(), abbreviate(request.method() + " " + request.uri()), rejected.why()));
        }
    }

    /** Returns the user name in an {@code Authorization} header, or null if the header has only a token. */
    private static @Nullable String nameIn(@Nullable String login) {
        String name = login == null ? null : AccessControl.nameIn(login);
        if (name == null) {
            return null;
        }
        // A token that was sent as the user name by mistake must not end up in the log.
        return name.startsWith(Credentials.TOKEN_PREFIX) ? Credentials.TOKEN_PREFIX + "…" : abbreviate(name);
    }

    /** Shortens client-supplied text to one line of at most {@link #MAX_TEXT} characters. */
    private static String abbreviate(String text) {
        String line = PlainText.line(text);
        return line.length() <= MAX_TEXT ? line : line.substring(0, MAX_TEXT) + "…";
    }
}
