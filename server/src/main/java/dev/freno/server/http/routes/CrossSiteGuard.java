package dev.freno.server.http.routes;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.http.wire.RequestRejectedException;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.NetUtil;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import java.net.URI;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Protects against cross-site request forgery and DNS rebinding, in which a page of another site makes a browser send
 * requests to freno. Requests to {@code /check} are not inspected, because they change nothing and reveal little.
 */
final class CrossSiteGuard {
    private static final CharSequence FETCH_SITE = HttpHeaders.createOptimized("sec-fetch-site");
    private static final Set<String> ALLOWED_FETCH_SITES = Set.of("same-origin", "none");
    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;

    private CrossSiteGuard() {}

    /**
     * Rejects a request that a page of another web site has made a browser send. The {@code Host} header is verified
     * from the access level {@code OBSERVE} upwards, and the origin of the page from {@code OPERATE} upwards.
     */
    static void rejectCrossSiteRequest(NodeComponents node, HttpServerRequest request, AccessLevel access)
            throws RequestRejectedException {
        if (access.compareTo(AccessLevel.OBSERVE) >= 0) {
            rejectUnknownHost(node, request);
        }
        if (access.compareTo(AccessLevel.OPERATE) >= 0) {
            rejectForeignOrigin(request);
        }
    }

    /**
     * Rejects a request whose {@code Host} header is not an allowed name, if {@code Hosts} is configured. This stops
     * DNS rebinding, in which an attacker's domain resolves to this node. IP addresses and {@code localhost} are always
     * allowed. Names that cannot be parsed are rejected, because some browsers accept more than RFC 3986 does.
     */
    private static void rejectUnknownHost(NodeComponents node, HttpServerRequest request)
            throws RequestRejectedException {
        HostAndPort authority = request.authority();
        String hostHeader = request.getHeader(HttpHeaders.HOST);
        Set<String> hosts = node.config().browsers().hosts();
        if (hosts.isEmpty() || (authority == null && hostHeader == null)) {
            return;
        }
        String name = authority == null
                ? String.valueOf(hostHeader)
                : authority.host().toLowerCase(Locale.ROOT);
        GroupStatus status = node.group().status();
        boolean isKnown = hosts.contains(name)
                || name.equals("localhost")
                || NetUtil.isValidIpV4Address(name)
                || NetUtil.isValidIpV6Address(name)
                || name.equalsIgnoreCase(node.hostName())
                || matchesHostName(node.config().httpAdvertise(), name)
                || matchesHostName(status.leaderHttp(), name)
                || status.serviceId().toLowerCase(Locale.ROOT).startsWith(name + ":");
        if (!isKnown) {
            throw forbiddenException("the key Hosts in the configuration does not list "
                    + RequestRejectedException.quoteAndTruncate(name));
        }
    }

    private static boolean matchesHostName(@Nullable InstanceKey address, String name) {
        return address != null && name.equalsIgnoreCase(address.host());
    }

    /**
     * Rejects a command from a page of another site, according to {@code Sec-Fetch-Site}. Older browsers, and all
     * browsers without TLS, send only {@code Origin} or {@code Referer}.
     */
    private static void rejectForeignOrigin(HttpServerRequest request) throws RequestRejectedException {
        String site = request.getHeader(FETCH_SITE);
        String origin = request.getHeader(HttpHeaders.ORIGIN);
        String page = origin == null ? request.getHeader(HttpHeaders.REFERER) : origin;
        boolean isCrossSite = site == null
                ? page != null && !hasSameHostAndPort(page, request.authority())
                : !ALLOWED_FETCH_SITES.contains(site);
        if (isCrossSite) {
            throw forbiddenException("a page of another web site sends this command"
                    + (page == null ? "" : ": " + RequestRejectedException.quoteAndTruncate(page)));
        }
    }

    private static boolean hasSameHostAndPort(String page, @Nullable HostAndPort authority) {
        try {
            URI uri = URI.create(page);
            int defaultPort = "https".equalsIgnoreCase(uri.getScheme()) ? HTTPS_PORT : HTTP_PORT;
            return authority != null
                    && authority.host().equalsIgnoreCase(uri.getHost())
                    && (authority.port() < 0 ? defaultPort : authority.port())
                            == (uri.getPort() < 0 ? defaultPort : uri.getPort());
        } catch (IllegalArgumentException none) {
            return false;
        }
    }

    private static RequestRejectedException forbiddenException(String why) {
        return RequestRejectedException.withStatus(HttpResponseStatus.FORBIDDEN, why + ": nothing has changed");
    }
}
