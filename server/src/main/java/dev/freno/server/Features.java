package dev.freno.server;

import dev.freno.server.config.FeatureKeys;
import dev.freno.server.config.Plugins;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.alerts.AlertsType;
import dev.freno.server.features.history.HistoryType;
import dev.freno.server.features.journal.JournalType;
import dev.freno.server.features.live.LiveType;
import dev.freno.server.features.memcached.MemcachedType;
import dev.freno.server.features.metrics.MetricsType;
import dev.freno.server.features.sharedomain.ShareDomainType;
import dev.freno.server.features.webhooks.WebhooksType;
import dev.freno.server.features.writers.WritersType;
import java.util.List;

/**
 * Lists all features of a node other than answering checks, such as metrics, history and webhooks. Each feature can be
 * removed together with its package, and the rest of the node still works.
 */
public final class Features {
    public static final List<FeatureType> ALL = List.of(
            new MetricsType(),
            new MemcachedType(),
            new JournalType(),
            new HistoryType(),
            new WebhooksType(),
            new AlertsType(),
            new WritersType(),
            new ShareDomainType(),
            new LiveType());

    /** All kinds of stores and all features, for the configuration loader to read their keys. */
    public static final Plugins PLUGINS = new Plugins(StoreKinds.ALL, List.<FeatureKeys>copyOf(ALL));

    private Features() {}
}
