package dev.freno.server.features.writers;

import dev.freno.server.config.ConfigSection;
import dev.freno.server.config.FeatureSettings;
import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.FeatureFactory;
import dev.freno.server.features.NodeFeature;
import java.util.Map;

/** The feature that shows which database accounts write to each store, and which of them send no checks to freno. */
public final class AccountWritesFeatureFactory implements FeatureFactory {
    @Override
    public Map<String, String> keyDescriptions() {
        return Map.of("stores", AccountAppMapping.KEYS);
    }

    @Override
    public FeatureSettings readStoreSettings(ConfigSection store) {
        return new AccountAppMapping(store.readMapOfStringLists("Accounts"));
    }

    @Override
    public NodeFeature createFeature(FeatureContext node) {
        return new AccountWriteMonitor(
                node.runningStores(),
                node.parts().group()::isLeader,
                node.parts().counters().recentApps()::lastCheckSecondsByApp,
                node.events(),
                node.parts().moments());
    }
}
