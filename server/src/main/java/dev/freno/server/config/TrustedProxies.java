package dev.freno.server.config;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The networks of the reverse proxies whose {@code X-Forwarded-For} header freno trusts. */
public record TrustedProxies(List<Network> networks) {
    public static final TrustedProxies NONE = new TrustedProxies(List.of());

    /** Matches an address with an optional port, which some proxies append in {@code X-Forwarded-For}. */
    private static final Pattern WITH_PORT = Pattern.compile("(?:\\[(.+)]|([\\d.]+))(?::\\d+)?");

    public TrustedProxies {
        networks = List.copyOf(networks);
    }

    /**
     * Returns the client's address: the nearest hop, starting at the TCP peer, that is not a trusted proxy.
     *
     * @param peer the address at the other end of the connection
     * @param peerIsTrusted true to trust the peer whatever its address
     * @param forwardedFor the values of {@code X-Forwarded-For}, the farthest hop first
     */
    public String findClientAddress(String peer, boolean peerIsTrusted, List<String> forwardedFor) {
        String client = peer;
        boolean isTrusted = peerIsTrusted || isTrustedProxy(peer);
        List<String> named = forwardedFor.stream()
                .flatMap(value -> Stream.of(value.split(",")))
                .map(text -> withoutPort(text.strip()))
                .toList();
        for (String next : named.reversed()) {
            if (!isTrusted || parseAddress(next) == null) {
                return client;
            }
            client = next;
            isTrusted = isTrustedProxy(client);
        }
        return client;
    }

    private static String withoutPort(String address) {
        Matcher parts = WITH_PORT.matcher(address);
        return !parts.matches() ? address : parts.group(1) == null ? parts.group(2) : parts.group(1);
    }

    private boolean isTrustedProxy(String text) {
        InetAddress address = parseAddress(text);
        return address != null && networks.stream().anyMatch(network -> network.contains(address));
    }

    private static @Nullable InetAddress parseAddress(String text) {
        try {
            return InetAddress.ofLiteral(text);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** An IP network in CIDR notation: an address and a prefix length in bits. */
    public record Network(InetAddress first, int bits) {
        /**
         * Reads {@code 10.0.0.0/8}, {@code fd00::/8} or a single address.
         *
         * @throws IllegalArgumentException if it is anything else
         */
        public static Network parse(String text) {
            int slash = text.indexOf('/');
            InetAddress first = parseAddress(slash < 0 ? text : text.substring(0, slash));
            int all = first == null ? 0 : first.getAddress().length * Byte.SIZE;
            String bits = slash < 0 ? "" + all : text.substring(slash + 1);
            if (first == null || !bits.matches("\\d{1,3}") || Integer.parseInt(bits) > all) {
                throw new IllegalArgumentException("'" + text + "' is no address, and no network such as 10.0.0.0/8");
            }
            return new Network(first, Integer.parseInt(bits));
        }

        private boolean contains(InetAddress address) {
            byte[] one = first.getAddress();
            byte[] other = address.getAddress();
            int rest = one.length * Byte.SIZE - bits;
            return one.length == other.length
                    && new BigInteger(1, one).shiftRight(rest).equals(new BigInteger(1, other).shiftRight(rest));
        }
    }
}
