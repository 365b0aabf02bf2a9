package dev.freno.server.http;

import dev.freno.server.access.AccessControl;
import dev.freno.server.access.AccessControl.ConfiguredLogins;
import dev.freno.server.access.AccessControl.LoginResult;
import dev.freno.server.access.Caller;
import dev.freno.server.access.Credentials;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.TextSanitizer;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventPublisher;
import dev.freno.server.http.nodes.ForwardingProtocol;
import dev.freno.server.http.nodes.RequestContext;
import dev.freno.server.http.wire.RequestRejectedException;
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
    private final ForwardingProtocol nodes;
    private final EventPublisher events;

    RequestAuthenticator(AccessControl access, ForwardingProtocol nodes, EventPublisher events) {
        this.access = access;
        this.nodes = nodes;
        this.events = events;
    }

    /**
     * Authenticates the sender of a request. The future completes on the request's event loop, usually at once.
     *
     * @param requiredLevel the access level that the request requires
     * @return fails with {@link RequestRejectedException} if the credentials are wrong
     */
    Future<Caller> authenticate(RequestContext context, AccessLevel requiredLevel) {
        HttpServerRequest request = context.request();
        ConfiguredLogins identities = access.configuredLogins();
        Caller verifiedCaller;
        try {
            verifiedCaller = requiredLevel == AccessLevel.OPEN
                    ? identities.anonymousCaller()
                    : nodes.readOriginalCaller(request, requiredLevel);
        } catch (RequestRejectedException clocksDiffer) {
            if (!identities.anonymousCaller().hasAccessLevel(requiredLevel)) {
                return Future.failedFuture(clocksDiffer);
            }
            verifiedCaller = null;
        }
        if (verifiedCaller != null) {
            return Future.succeededFuture(verifiedCaller);
        }
        String login = access.authHeaderIfVerificationNeeded(request.getHeader(HttpHeaders.AUTHORIZATION));
        if (login == null) {
            return Future.succeededFuture(identities.authenticateByCertificate(context.client()::certificateName));
        }
        String address = context.sender().client();
        return Future.fromCompletionStage(
                        access.authenticate(login, address), ((HttpServerRequestInternal) request).context())
                .compose(result -> switch (result) {
                    case LoginResult.Authenticated known -> Future.succeededFuture(known.caller());
                    case LoginResult.WrongCredentials wrong ->
                        failAuthentication(HttpResponseStatus.UNAUTHORIZED, "wrong name, password or token");
                    case LoginResult.RateLimited limited ->
                        failAuthentication(
                                HttpResponseStatus.TOO_MANY_REQUESTS,
                                "too many wrong logins from " + address + ": try again in ten minutes");
                    case LoginResult.PasswordVerifierBusy busy ->
                        failAuthentication(
                                HttpResponseStatus.SERVICE_UNAVAILABLE, "too many logins at once: ask again");
                });
    }

    private static Future<Caller> failAuthentication(HttpResponseStatus status, String why) {
        return Future.failedFuture(RequestRejectedException.withStatus(status, why));
    }

    /** Rejects the request unless the caller has the required access level: 401 if anonymous, and 403 otherwise. */
    static void authorize(Caller caller, AccessLevel requiredLevel) throws RequestRejectedException {
        String name = caller.name();
        if (!caller.hasAccessLevel(requiredLevel)) {
            throw name == null
                    ? RequestRejectedException.withStatus(
                            HttpResponseStatus.UNAUTHORIZED,
                            // The command line parses this text: keep "log in" first, and the access level last.
                            "log in with a user or token that has the access level " + requiredLevel.text())
                    : RequestRejectedException.withStatus(
                            HttpResponseStatus.FORBIDDEN,
                            RequestRejectedException.quoteAndTruncate(name) + " may not " + requiredLevel.text());
        }
    }

    /**
     * Publishes a {@code LoginRefused} event if a client's credentials were rejected, for example for a wrong password.
     */
    void publishLoginRefused(RequestContext context, Throwable failure) {
        if (failure instanceof RequestRejectedException rejected) {
            String name = parseUserName(context.request().getHeader(HttpHeaders.AUTHORIZATION));
            events.publish(new Event.LoginRefused(
                    context.withCaller(new Caller(name, AccessLevel.OPEN)).sender(), rejected.reason()));
        }
    }

    /** Publishes an event for a command that was invalid, or that its sender was not authorized to send. */
    void publishRequestRefused(RequestContext context, AccessLevel requiredLevel, Throwable failure) {
        if (failure instanceof RequestRejectedException rejected && requiredLevel.compareTo(AccessLevel.OPERATE) >= 0) {
            HttpServerRequest request = context.request();
            events.publish(new Event.RequestRefused(
                    context.sender(), abbreviate(request.method() + " " + request.uri()), rejected.reason()));
        }
    }

    /** Returns the user name in an {@code Authorization} header, or null if the header has only a token. */
    private static @Nullable String parseUserName(@Nullable String login) {
        String name = login == null ? null : AccessControl.userNameFromAuthHeader(login);
        if (name == null) {
            return null;
        }
        // A token that was sent as the user name by mistake must not end up in the log.
        return name.startsWith(Credentials.TOKEN_PREFIX) ? Credentials.TOKEN_PREFIX + "…" : abbreviate(name);
    }

    /** Shortens client-supplied text to one line of at most {@link #MAX_TEXT} characters. */
    private static String abbreviate(String text) {
        String line = TextSanitizer.sanitizeLine(text);
        return line.length() <= MAX_TEXT ? line : line.substring(0, MAX_TEXT) + "…";
    }
}
