package dev.freno.bench.simulation;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.FetchException;
import dev.freno.server.sources.HostList;
import dev.freno.server.sources.HostSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A proxy that names the hosts of the store, and may take out one that is in order, or not answer. */
final class HostDiscovery implements HostSource {
    /** A host in doubt leaves the store when it has been silent for three seconds. */
    private static final long SILENCE_NANOS = 4_000_000_000L;

    private final World world;
    /** Those that it does not name at present, and whether an operator has taken them out on purpose. */
    private final Map<Database, Boolean> missing = new HashMap<>();

    private final Map<Database, Told> told = new HashMap<>();
    private final Set<InstanceKey> former = new HashSet<>();
    private boolean fails;
    private long latencyNanos;

    /**
     * What the node knows of a host.
     *
     * @param atNanos since when it was named
     * @param doubtedNanos since when it is not named any more, and counts while it answers; null while it is
     */
    private record Told(
            InstanceKey address, long atNanos, @Nullable Long doubtedNanos) {}

    HostDiscovery(World world) {
        this.world = world;
    }

    void leaveOut(Database server, boolean onPurpose) {
        missing.put(server, onPurpose);
    }

    void name(Database server) {
        missing.remove(server);
    }

    void forget(InstanceKey address) {
        former.add(address);
    }

    void answer(boolean answers, long afterNanos) {
        fails = !answers;
        latencyNanos = afterNanos;
    }

    /**
     * Since when the node knows that a server belongs to the store; null if it does not, or nobody can demand that it
     * counts.
     */
    @Nullable Long knownSinceNanos(Database server) {
        Told last = told.get(server);
        if (last == null || !last.address().equals(server.address)) {
            return null;
        }
        boolean mayHaveLeft = last.doubtedNanos() != null && server.silentNanos >= last.doubtedNanos() - SILENCE_NANOS;
        return mayHaveLeft ? null : (Long) last.atNanos();
    }

    /** By which address the node knows a server. */
    InstanceKey address(Database server) {
        Told last = told.get(server);
        return last == null ? server.address : last.address();
    }

    @Override
    public HostList fetch(Duration deadline) throws FetchException {
        world.turns.await(world.turns.timeout(latencyNanos));
        if (fails) {
            throw new FetchException("the proxy does not answer");
        }
        long now = world.turns.nowNanos();
        Set<InstanceKey> hosts = new LinkedHashSet<>();
        // While all is well, the proxy knows that a server has moved. Otherwise its former address counts until it has
        // been silent for a while.
        Set<InstanceKey> removed = new HashSet<>(world.isCalm ? former : Set.of());
        world.neighbours.forEach(server -> hosts.add(server.address));
        for (Database server : world.servers) {
            Told last = told.get(server);
            Long since = knownSinceNanos(server);
            Boolean onPurpose = missing.get(server);
            if (onPurpose == null) {
                hosts.add(server.address);
                told.put(server, new Told(server.address, since == null ? now : since, null));
            } else if (onPurpose) {
                removed.add(server.address);
                told.remove(server);
            } else if (last != null && last.doubtedNanos() == null) {
                told.put(server, new Told(last.address(), last.atNanos(), now));
            }
        }
        return new HostList(hosts, Map.of(), removed, Duration.ZERO, null);
    }

    @Override
    public String describe() {
        return "a simulated proxy";
    }
}
