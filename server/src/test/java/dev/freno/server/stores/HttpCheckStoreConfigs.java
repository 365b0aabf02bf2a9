package dev.freno.server.stores;

import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.config.StoreKind.DatabaseSettings;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates store configurations that ignore hosts with {@code backup} in their names. */
final class HttpCheckStoreConfigs {
    private HttpCheckStoreConfigs() {}

    static StoreConfig of(StoreConfig.@Nullable HttpCheck check) {
        StoreSpec spec = new StoreSpec(
                new StoreKey("mysql", "main"), List.of(new MetricSpec("default", 1, 1)), HostIgnoreRules.NONE);
        ProbeSettings settings = new ProbeSettings(Duration.ofMillis(50), Duration.ZERO, Duration.ofSeconds(1));
        return new StoreConfig(
                spec,
                new DatabaseSettings() {},
                settings,
                new HostDiscoverySettings.StaticList(List.of()),
                List.of("backup"),
                check);
    }
}
