package dev.freno.server;

import dev.freno.server.config.ConfigPlugins;
import dev.freno.server.config.FeatureConfigReader;
import dev.freno.server.features.FeatureFactory;
import dev.freno.server.features.alerts.AlertsFeatureFactory;
import dev.freno.server.features.history.HistoryFeatureFactory;
import dev.freno.server.features.journal.JournalFeatureFactory;
import dev.freno.server.features.knownservers.KnownServersFeatureFactory;
import dev.freno.server.features.live.WebPageFeatureFactory;
import dev.freno.server.features.memcached.MemcachedFeatureFactory;
import dev.freno.server.features.metrics.MetricsFeatureFactory;
import dev.freno.server.features.sharedomain.ShareDomainFeatureFactory;
import dev.freno.server.features.webhooks.WebhooksFeatureFactory;
import dev.freno.server.features.writers.AccountWritesFeatureFactory;
import java.util.List;

/**
 * Lists all features of a node other than answering checks, such as metrics, history and webhooks. Each feature can be
 * removed together with its package, and the rest of the node still works.
 */
public final class Features {
    public static final List<FeatureFactory> ALL = List.of(
            new MetricsFeatureFactory(),
            new MemcachedFeatureFactory(),
            new JournalFeatureFactory(),
            new HistoryFeatureFactory(),
            new WebhooksFeatureFactory(),
            new AlertsFeatureFactory(),
            new AccountWritesFeatureFactory(),
            new ShareDomainFeatureFactory(),
            new KnownServersFeatureFactory(),
            new WebPageFeatureFactory());

    /** All kinds of stores and all features, for the configuration loader to read their keys. */
    public static final ConfigPlugins PLUGINS =
            new ConfigPlugins(StoreKinds.ALL, List.<FeatureConfigReader>copyOf(ALL));

    private Features() {}
}
