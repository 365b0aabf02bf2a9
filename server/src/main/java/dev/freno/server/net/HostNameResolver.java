package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import io.vertx.core.dns.AddressResolverOptions;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** Resolves host names without blocking event loops or the carriers of virtual threads. */
public final class HostNameResolver {
    private static final int CACHE_SECONDS = 2;
    private static final int FAILURE_CACHE_SECONDS = 1;
    private static final int QUERY_TIMEOUT_MILLIS = 400;
    private static final int HOSTS_FILE_REFRESH_MILLIS = 5_000;

    private static final int MAX_PREFERRED = 10_000;

    /** For each server, the address that has last accepted a connection. */
    private static final Map<InstanceKey, SocketAddress> PREFERRED = new ConcurrentHashMap<>();

    private HostNameResolver() {}

    /**
     * Returns all addresses of a server. The address that has worked last comes first, so that a name whose addresses
     * rotate keeps leading to the same server, and a dead address delays only one login.
     */
    public static List<SocketAddress> resolveAll(InstanceKey server) throws UnknownHostException {
        List<SocketAddress> addresses = new ArrayList<>();
        for (InetAddress address : resolve(server.host())) {
            addresses.add(new InetSocketAddress(address, server.port()));
        }
        SocketAddress preferred = PREFERRED.get(server);
        if (preferred != null && addresses.remove(preferred)) {
            addresses.addFirst(preferred);
        }
        return addresses;
    }

    /** Makes {@link #resolveAll} return this address first, for as long as the server's name has it. */
    static void preferAddress(InstanceKey server, SocketAddress address) {
        if (PREFERRED.size() >= MAX_PREFERRED && !PREFERRED.containsKey(server)) {
            PREFERRED.clear();
        }
        PREFERRED.put(server, address);
    }

    /** Makes {@link #resolveAll} follow the resolver's order again, if this address is the preferred one. */
    static void forgetAddress(InstanceKey server, SocketAddress address) {
        PREFERRED.remove(server, address);
    }

    /**
     * Resolves a host name with the system resolver. A virtual thread delegates the look-up to a platform thread,
     * because a blocked look-up pins its carrier, and a few slow look-ups would stall all virtual threads.
     */
    static InetAddress[] resolve(String name) throws UnknownHostException {
        if (!Thread.currentThread().isVirtual()) {
            return InetAddress.getAllByName(name);
        }
        FutureTask<InetAddress[]> lookup = new FutureTask<>(() -> InetAddress.getAllByName(name));
        Thread.ofPlatform().daemon().name("freno-name " + name).start(lookup);
        try {
            return lookup.get();
        } catch (InterruptedException over) {
            Thread.currentThread().interrupt();
            throw new UnknownHostException(name + ": interrupted");
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof UnknownHostException unknown) {
                throw unknown;
            }
            throw new IllegalStateException(failed);
        }
    }

    /**
     * Returns the options for Vert.x's DNS resolver. A changed address is picked up within two seconds. Caching limits
     * the DNS queries for one name, even an unknown one, to at most one a second.
     *
     * @param hostsFile the hosts file that the JVM's resolver reads, so that both resolvers agree; null for the
     *     system's file
     */
    public static AddressResolverOptions resolverOptions(@Nullable Path hostsFile) {
        AddressResolverOptions options = new AddressResolverOptions()
                .setCacheMaxTimeToLive(CACHE_SECONDS)
                .setCacheNegativeTimeToLive(FAILURE_CACHE_SECONDS)
                .setQueryTimeout(QUERY_TIMEOUT_MILLIS)
                .setHostsRefreshPeriod(HOSTS_FILE_REFRESH_MILLIS);
        return hostsFile == null ? options : options.setHostsPath(hostsFile.toString());
    }
}
