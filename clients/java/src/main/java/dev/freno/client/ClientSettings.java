package dev.freno.client;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The client's connection settings, and its behavior when freno does not respond.
 *
 * <p>Immutable.
 *
 * @param servers the URLs of the nodes of one freno group, without a trailing slash
 * @param login the value of the {@code Authorization} header, or null for no login
 * @param tls the TLS context, or null for the JVM's default
 * @param timeout the timeout for a response, not counting the time for which the server may hold the request
 * @param failOpenAfter the outage duration after which apps may write anyway, or null for never
 * @param listeners the listeners, in the order in which they are notified
 * @param local the in-process node that handles checks instead of the servers, or null
 */
record ClientSettings(
        List<URI> servers,
        @Nullable String login,
        @Nullable SSLContext tls,
        Duration timeout,
        @Nullable Duration failOpenAfter,
        List<ThrottleListener> listeners,
        @Nullable CheckService local) {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * Creates default settings for these node addresses. The first credentials in an address are used for all nodes.
     */
    static ClientSettings of(List<String> addresses) {
        if (addresses.isEmpty()) {
            throw new IllegalArgumentException("freno's address is missing, such as http://freno.example.com:9777");
        }
        boolean isOff = addresses.size() == 1 && addresses.get(0).strip().equals("off");
        List<URI> uris = isOff
                ? List.of()
                : addresses.stream().map(ClientSettings::parseAddress).toList();
        String login = uris.stream()
                .map(URI::getUserInfo)
                .filter(user -> user != null)
                .map(ClientSettings::basicAuthHeader)
                .findFirst()
                .orElse(null);
        return new ClientSettings(
                uris.stream().map(ClientSettings::withoutCredentials).toList(),
                login,
                null,
                TIMEOUT,
                null,
                List.of(),
                null);
    }

    static ClientSettings of(CheckService local) {
        return new ClientSettings(List.of(), null, null, TIMEOUT, null, List.of(), local);
    }

    /** Returns whether the address is {@code off}, so that all checks are allowed without a node. */
    boolean isOff() {
        return local == null && servers.isEmpty();
    }

    private static URI parseAddress(String address) {
        URI uri;
        try {
            uri = URI.create(address.strip());
        } catch (IllegalArgumentException e) {
            throw invalidAddressException(address);
        }
        String scheme = String.valueOf(uri.getScheme());
        if (!Set.of("http", "https").contains(scheme) || uri.getHost() == null || uri.getQuery() != null) {
            throw invalidAddressException(address);
        }
        return uri;
    }

    private static IllegalArgumentException invalidAddressException(String address) {
        String withoutLogin = address.replaceFirst(".*@", "");
        return new IllegalArgumentException("no address such as http://freno.example.com:9777: '" + withoutLogin + "'");
    }

    private static URI withoutCredentials(URI uri) {
        String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
        return URI.create(uri.getScheme() + "://" + uri.getHost() + port
                + uri.getRawPath().replaceFirst("/+$", ""));
    }

    /** Builds the HTTP basic {@code Authorization} value from "user:password". */
    static String basicAuthHeader(String user) {
        return "Basic " + Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8));
    }

    ClientSettings withLogin(String other) {
        return new ClientSettings(servers, other, tls, timeout, failOpenAfter, listeners, local);
    }

    ClientSettings withTls(SSLContext other) {
        return new ClientSettings(servers, login, other, timeout, failOpenAfter, listeners, local);
    }

    ClientSettings withTimeout(Duration other) {
        return new ClientSettings(servers, login, tls, other, failOpenAfter, listeners, local);
    }

    ClientSettings withFailOpenAfter(Duration other) {
        return new ClientSettings(servers, login, tls, timeout, other, listeners, local);
    }

    ClientSettings withListener(ThrottleListener another) {
        List<ThrottleListener> all = new ArrayList<>(listeners);
        all.add(another);
        return new ClientSettings(servers, login, tls, timeout, failOpenAfter, List.copyOf(all), local);
    }

    /** Describes the addresses of the freno nodes, without credentials. */
    @Override
    public String toString() {
        if (isOff()) {
            return "freno is off";
        }
        return local == null ? "freno at " + servers : "freno in this process";
    }
}
