package dev.freno.server.features.writers;

import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.Section;
import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import java.util.Map;

/** The feature that shows which database accounts write to each store, and which of them send no checks to freno. */
public final class WritersType implements FeatureType {
    @Override
    public Map<String, String> keys() {
        return Map.of("stores", Accounts.KEYS);
    }

    @Override
    public FeatureSettings readStore(Section store) {
        return new Accounts(store.lists("Accounts"));
    }

    @Override
    public Feature make(Node node) {
        return new WriterMonitor(
                node.running(),
                node.parts().group()::isLeading,
                node.parts().counters().recentApps()::lastSeconds,
                node.events(),
                node.parts().moments());
    }
}
