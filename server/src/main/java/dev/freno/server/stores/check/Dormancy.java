package dev.freno.server.stores.check;

import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.StoreConfig;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which stores of a node may become dormant, that is, have their hosts asked slowly while nobody asks about them.
 *
 * @param after for how long nobody has asked
 * @param wakeLimit how long the checks that wake a store wait at most
 * @param sharesHealth whether other leaders look at the health of the stores: then none is dormant, since between two slow probes
 *     they would take it for unhealthy
 */
public record Dormancy(Duration after, Duration wakeLimit, boolean sharesHealth) {
    /** For how long nobody asks about a store that is dormant. */
    public static final Duration AFTER = Duration.ofSeconds(60);

    /**
     * How long a check waits at most. Hosts answer within milliseconds, and a new connection takes a few round trips; clients
     * give up after half a second or more, and a node that passes a check on after a second.
     */
    public static final Duration WAKE_LIMIT = Duration.ofMillis(400);

    private static final Logger LOG = LoggerFactory.getLogger(Dormancy.class);

    /** Of a running node that does not share the health of its stores. */
    public static final Dormancy DEFAULT = new Dormancy(AFTER, WAKE_LIMIT, false);

    /** The same on a node that does, or does not. */
    public Dormancy sharingHealth(boolean shares) {
        return new Dormancy(after, wakeLimit, shares);
    }

    /** For a store of which nothing is known yet. */
    public FreshReadings of(StoreConfig store, long nowNanos) {
        if (sharesHealth || !sleeps(store)) {
            return new FreshReadings();
        }
        // A check that waited for longer than values are fresh would find the first ones stale when the last one comes.
        long fresh = store.spec().metrics().stream()
                .mapToLong(MetricSpec::freshnessNanos)
                .min()
                .orElseThrow();
        Duration limit = Duration.ofNanos(Math.min(fresh, wakeLimit.toNanos()));
        return new FreshReadings(after, limit, nowNanos);
    }

    /** Whether the hosts of a store may be asked rarely while nobody asks about it. */
    public static boolean sleeps(StoreConfig store) {
        return store.probe().dormant().compareTo(store.probe().interval()) > 0;
    }

    /** Says what an operator may not expect of dormant stores. */
    public void warn(NodeConfig config) {
        if (config.stores().stream().noneMatch(Dormancy::sleeps)) {
            return;
        }
        if (sharesHealth) {
            LOG.warn("DormantProbeMillis has no effect with a ShareDomain: its leaders ask about every store");
        }
    }
}
