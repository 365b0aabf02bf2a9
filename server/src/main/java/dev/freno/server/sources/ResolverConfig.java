package dev.freno.server.sources;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The system's DNS resolver settings from {@code /etc/resolv.conf}.
 *
 * @param addresses the name servers in query order, at least one
 * @param searchDomains the domains that are appended to a short name, without trailing dots
 * @param ndots a name with at least this many dots (0 to 15) is tried unchanged before the search domains are appended
 */
record ResolverConfig(List<InetSocketAddress> addresses, List<String> searchDomains, int ndots) {
    /** The maximum number of name servers taken from resolv.conf, as in the C library. */
    static final int MAX_SERVERS = 3;

    /** The maximum number of search domains taken from resolv.conf. */
    static final int MAX_SEARCH_DOMAINS = 32;

    /** The maximum number of bytes read from resolv.conf. */
    static final int MAX_BYTES = 64 << 10;

    private static final Path SYSTEM = Path.of("/etc/resolv.conf");
    private static final int PORT = 53;
    private static final int MAX_NAME = 253;
    private static final int MAX_NDOTS = 15;
    private static final String LABEL = "[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?";
    private static final Pattern NAME = Pattern.compile(LABEL + "(\\." + LABEL + ")*");
    private static final Pattern NDOTS = Pattern.compile("ndots:([0-9]{1,4})");

    public ResolverConfig {
        addresses = List.copyOf(addresses);
        searchDomains = List.copyOf(searchDomains);
        if (addresses.isEmpty()) {
            throw new IllegalArgumentException("no name server");
        }
    }

    /** Reads the current /etc/resolv.conf, or uses the defaults if the file is missing. Blocks on file I/O. */
    static ResolverConfig readResolvConf() throws IOException {
        try (InputStream file = Files.newInputStream(SYSTEM)) {
            return parse(new String(file.readNBytes(MAX_BYTES), StandardCharsets.UTF_8));
        } catch (NoSuchFileException none) {
            return parse("");
        }
    }

    /** Parses the text of resolv.conf. Unknown and invalid lines are ignored, as in the C library. */
    static ResolverConfig parse(String text) {
        List<InetSocketAddress> addresses = new ArrayList<>();
        List<String> search = List.of();
        int ndots = 1;
        for (String line : text.lines().toList()) {
            String[] words = line.strip().split("\\s+");
            switch (words[0]) {
                case "nameserver" -> directiveArguments(words).limit(1).forEach(word -> addAddress(addresses, word));
                case "search", "domain" -> search = parseSearchDomains(words);
                case "options" -> ndots = parseNdots(words, ndots);
                default -> {}
            }
        }
        if (addresses.isEmpty()) {
            addAddress(addresses, "127.0.0.1");
        }
        return new ResolverConfig(addresses.subList(0, Math.min(MAX_SERVERS, addresses.size())), search, ndots);
    }

    private static Stream<String> directiveArguments(String... words) {
        return Stream.of(words).skip(1);
    }

    private static void addAddress(List<InetSocketAddress> addresses, String text) {
        try {
            addresses.add(new InetSocketAddress(InetAddress.ofLiteral(text), PORT));
        } catch (IllegalArgumentException noAddress) {
            // Ignore an invalid nameserver line, as the C library does. Another line may have a valid address.
        }
    }

    private static List<String> parseSearchDomains(String... words) {
        return directiveArguments(words)
                .map(word -> word.replaceFirst("\\.$", ""))
                .filter(word -> NAME.matcher(word).matches())
                .limit(MAX_SEARCH_DOMAINS)
                .toList();
    }

    private static int parseNdots(String[] words, int before) {
        return directiveArguments(words)
                .map(NDOTS::matcher)
                .filter(option -> option.matches())
                .map(option -> Math.min(MAX_NDOTS, Integer.parseInt(option.group(1))))
                .reduce(before, (one, next) -> next);
    }

    /** Lists the addresses of all name servers, for error messages. */
    String describe() {
        return "name server "
                + String.join(
                        ", ",
                        addresses.stream().map(ResolverConfig::formatAddress).toList());
    }

    /** Formats the address of a name server as host:port, with brackets around an IPv6 address. */
    static String formatAddress(InetSocketAddress server) {
        String host = server.getAddress().getHostAddress();
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + server.getPort();
    }

    /** Returns the fully qualified names to try for a name, in order, using the search domains and ndots. */
    List<String> candidateNames(String name) {
        if (name.endsWith(".")) {
            return List.of(name);
        }
        Stream<String> asItIs = Stream.of(name + ".");
        Stream<String> completed = searchDomains.stream()
                .map(domain -> name + "." + domain + ".")
                .filter(full -> full.length() <= MAX_NAME + 1);
        long dots = name.chars().filter(character -> character == '.').count();
        return (dots >= ndots ? Stream.concat(asItIs, completed) : Stream.concat(completed, asItIs)).toList();
    }
}
