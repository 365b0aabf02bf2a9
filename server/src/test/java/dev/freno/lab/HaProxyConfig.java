package dev.freno.lab;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of an {@link HaProxy}. Immutable.
 *
 * @param pools the servers of each pool, in their order
 * @param account the login that the statistics page requires; null for none
 * @param tls whether the statistics page is served over TLS, with a certificate for {@code localhost} and 127.0.0.1
 *     that {@link HaProxy#authority()} has signed. The page is also served on 127.0.0.2, for which the certificate is
 *     not valid
 */
public record HaProxyConfig(
        Map<String, List<Server>> pools, @Nullable DatabaseAccount account, boolean tls) {
    /** The URL path of the statistics page. */
    static final String PATH = "/stats";

    /**
     * A server of a pool. Immutable.
     *
     * @param name the server's name in HAProxy, of letters, digits and {@code . : - _}
     * @param address the {@code host:port} to which HAProxy connects
     * @param options the rest of the {@code server} line, for example {@link #CHECKED}; empty for none
     */
    public record Server(String name, String address, String options) {
        /** The options for a TCP health check of the server, ten times a second. */
        public static final String CHECKED = "check inter 100ms";
    }

    public HaProxyConfig {
        Map<String, List<Server>> copy = new LinkedHashMap<>();
        pools.forEach((pool, servers) -> copy.put(pool, List.copyOf(servers)));
        pools = copy;
    }

    /** Returns a configuration with one pool. {@link #withPool} adds further pools. */
    public static HaProxyConfig of(String pool, Server... servers) {
        return new HaProxyConfig(Map.of(pool, List.of(servers)), null, false);
    }

    public HaProxyConfig withPool(String pool, List<Server> servers) {
        Map<String, List<Server>> more = new LinkedHashMap<>(pools);
        more.put(pool, servers);
        return new HaProxyConfig(more, account, tls);
    }

    public HaProxyConfig withAccount(DatabaseAccount user) {
        return new HaProxyConfig(pools, user, tls);
    }

    public HaProxyConfig withTls() {
        return new HaProxyConfig(pools, account, true);
    }

    /** Returns the text of the configuration file. */
    String text(int statsPort, int adminPort, Optional<Path> certificate) {
        StringBuilder text = new StringBuilder("""
                global
                  maxconn 200
                  nbthread 1
                  stats socket ipv4@127.0.0.1:%d level admin
                defaults
                  mode tcp
                  timeout connect 1s
                  timeout client 30s
                  timeout server 30s
                frontend statistics
                  mode http
                  bind %s
                  stats enable
                  stats uri %s
                """.formatted(adminPort, bind(statsPort, certificate), PATH));
        if (account != null) {
            text.append("  stats auth %s:%s\n".formatted(account.name(), account.password()));
        }
        pools.forEach((pool, servers) -> {
            text.append("backend ").append(pool).append('\n');
            for (Server server : servers) {
                text.append("  server %s %s %s\n".formatted(server.name(), server.address(), server.options()));
            }
        });
        return text.toString();
    }

    private static String bind(int port, Optional<Path> certificate) {
        return certificate
                .map(file -> "127.0.0.1:%d,127.0.0.2:%d ssl crt %s".formatted(port, port, file))
                .orElse("127.0.0.1:" + port);
    }
}
