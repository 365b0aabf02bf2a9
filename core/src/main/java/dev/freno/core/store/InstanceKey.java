package dev.freno.core.store;

import java.util.regex.Pattern;

/**
 * Identifies a host of a store: the address of a server, or the name of another consumer of the primary's log, such as
 * {@code slot.orders}. Keys are ordered by host and then port, which breaks ties between equally lagging hosts.
 *
 * @param host a name, an IPv4 address, or an IPv6 address without brackets
 * @param port 1 to 65535; {@link #NO_PORT} for a consumer without an address
 */
public record InstanceKey(String host, int port) implements Comparable<InstanceKey> {
    /**
     * The placeholder port for something that has a name but no network address, such as a replication slot. The value
     * is not −1, so that a port of −1 from faulty host discovery is rejected.
     */
    public static final int NO_PORT = Integer.MIN_VALUE;

    private static final int MAX_HOST_LENGTH = 253;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_]([A-Za-z0-9._-]*[A-Za-z0-9_.])?");

    public InstanceKey {
        if (host.length() > MAX_HOST_LENGTH || !isValidHostName(host)) {
            throw new IllegalArgumentException("'" + redactCredentials(host) + "' is not a host name or address");
        }
        if ((port < 1 || port > 65535) && port != NO_PORT) {
            throw new IllegalArgumentException(
                    "port " + port + " of host '" + redactCredentials(host) + "' is not within 1 to 65535");
        }
    }

    /**
     * Parses {@code name}, {@code name:port}, {@code address:port}, {@code [::1]:port}, {@code [::1]} or {@code ::1}.
     *
     * @param defaultPort used if the text has no port
     * @throws IllegalArgumentException if the text has none of these forms
     */
    public static InstanceKey parse(String text, int defaultPort) {
        String trimmed = text.strip();
        if (trimmed.startsWith("[")) {
            return parseBracketedIpv6(text, trimmed, defaultPort);
        }
        int colon = trimmed.indexOf(':');
        if (colon < 0 || colon != trimmed.lastIndexOf(':')) {
            return new InstanceKey(trimmed, defaultPort);
        }
        return new InstanceKey(trimmed.substring(0, colon), parsePort(text, trimmed.substring(colon + 1)));
    }

    private static InstanceKey parseBracketedIpv6(String text, String trimmed, int defaultPort) {
        int end = trimmed.indexOf(']');
        String rest = end < 0 ? "?" : trimmed.substring(end + 1);
        String host = end < 0 ? "" : trimmed.substring(1, end);
        if (!Ipv6.isAddress(host) || !(rest.isEmpty() || rest.startsWith(":"))) {
            throw new IllegalArgumentException(
                    "'" + redactCredentials(text) + "' is not a host, host:port or [IPv6]:port");
        }
        return new InstanceKey(host, rest.isEmpty() ? defaultPort : parsePort(text, rest.substring(1)));
    }

    /** Removes {@code user:password@} from a mistyped host, so that error messages do not reveal the password. */
    private static String redactCredentials(String text) {
        int account = text.lastIndexOf('@');
        return account < 0 ? text : "…" + text.substring(account);
    }

    private static int parsePort(String text, String port) {
        if (!port.matches("[0-9]{1,5}")) {
            throw new IllegalArgumentException("'" + redactCredentials(text) + "' has no valid port after its colon");
        }
        return Integer.parseInt(port);
    }

    private static boolean isValidHostName(String host) {
        return NAME.matcher(host).matches() || Ipv6.isAddress(host);
    }

    @Override
    public int compareTo(InstanceKey other) {
        int byHost = host.compareTo(other.host);
        return byHost != 0 ? byHost : Integer.compare(port, other.port);
    }

    /** Returns {@code host:port} with an IPv6 address in brackets, or only the name if there is no port. */
    @Override
    public String toString() {
        if (port == NO_PORT) {
            return host;
        }
        return host.indexOf(':') < 0 ? host + ":" + port : "[" + host + "]:" + port;
    }
}
