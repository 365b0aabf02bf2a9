package dev.freno.server.stores.check;

import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.StoreConfig;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's settings for dormant stores, whose hosts are probed slowly because no client sends checks.
 *
 * @param idleTimeout the time without checks after which a store becomes dormant
 * @param wakeLimit the longest wait of a check that wakes a store
 * @param sharesHealth whether the leaders of a share domain read this node's store health. Then no store becomes
 *     dormant, because it would appear unhealthy between two slow probes
 */
public record IdleStoreSettings(Duration idleTimeout, Duration wakeLimit, boolean sharesHealth) {
    /** The time without checks after which a store becomes dormant. */
    public static final Duration DEFAULT_IDLE_TIMEOUT = Duration.ofSeconds(60);

    /**
     * The longest time for which a check waits while it wakes a dormant store. The time is enough for a new database
     * connection, and is below the timeouts of clients (half a second or more) and of forwarding nodes (one second).
     */
    public static final Duration WAKE_LIMIT = Duration.ofMillis(400);

    private static final Logger LOG = LoggerFactory.getLogger(IdleStoreSettings.class);

    /** The default settings for dormant stores, on a node without a {@code ShareDomain}. */
    public static final IdleStoreSettings DEFAULT = new IdleStoreSettings(DEFAULT_IDLE_TIMEOUT, WAKE_LIMIT, false);

    /** Returns a copy of these settings that records whether the node belongs to a {@code ShareDomain}. */
    public IdleStoreSettings withShareDomainEnabled(boolean shares) {
        return new IdleStoreSettings(idleTimeout, wakeLimit, shares);
    }

    /** Creates, for a new store, the object that records its checks and decides when the store becomes dormant. */
    public OnDemandProbing newOnDemandProbing(StoreConfig store, long nowNanos) {
        if (sharesHealth || !canBecomeDormant(store)) {
            return new OnDemandProbing();
        }
        // Limit the wait of a check to the time for which a reading stays valid. Otherwise the first host's reading
        // could expire before the last host's reading arrives.
        long freshnessNanos = store.spec().metrics().stream()
                .mapToLong(MetricSpec::freshnessNanos)
                .min()
                .orElseThrow();
        Duration limit = Duration.ofNanos(Math.min(freshnessNanos, wakeLimit.toNanos()));
        return new OnDemandProbing(idleTimeout, limit, nowNanos);
    }

    /**
     * Returns whether a store is probed less often while no client checks it, which is the case if
     * {@code DormantProbeMillis} is longer than the normal probe interval.
     */
    public static boolean canBecomeDormant(StoreConfig store) {
        return store.probe().dormantInterval().compareTo(store.probe().interval()) > 0;
    }

    /** Logs a warning if {@code DormantProbeMillis} is set but has no effect because of a share domain. */
    public void warnIfSettingHasNoEffect(NodeConfig config) {
        if (config.stores().stream().noneMatch(IdleStoreSettings::canBecomeDormant)) {
            return;
        }
        if (sharesHealth) {
            LOG.warn("DormantProbeMillis has no effect with a ShareDomain: the other leaders poll every store");
        }
    }
}
