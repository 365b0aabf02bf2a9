package dev.freno.server.net;

import io.vertx.core.dns.AddressResolverOptions;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/** Resolves host names without blocking event loops or the carriers of virtual threads. */
public final class HostNameResolver {
    private static final int CACHE_SECONDS = 2;
    private static final int FAILURE_CACHE_SECONDS = 1;
    private static final int QUERY_TIMEOUT_MILLIS = 400;
    private static final int HOSTS_FILE_REFRESH_MILLIS = 5_000;

    private HostNameResolver() {}

    /**
     * Resolves a host name with the system resolver. A virtual thread delegates the look-up to a platform thread,
     * because a blocked look-up pins its carrier, and a few slow look-ups would stall all virtual threads.
     */
    public static InetAddress resolve(String name) throws UnknownHostException {
        if (!Thread.currentThread().isVirtual()) {
            return InetAddress.getByName(name);
        }
        FutureTask<InetAddress> lookup = new FutureTask<>(() -> InetAddress.getByName(name));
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
