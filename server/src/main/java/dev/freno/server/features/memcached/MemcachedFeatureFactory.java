package dev.freno.server.features.memcached;

import dev.freno.server.config.ConfigSection;
import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.FeatureFactory;
import dev.freno.server.features.NodeFeature;
import java.util.Map;

/** The feature that publishes the value of each store to memcached. */
public final class MemcachedFeatureFactory implements FeatureFactory {

    @Override
    public Map<String, String> keyDescriptions() {
        return Map.of("node", MemcacheSettings.KEYS);
    }

    @Override
    public FeatureSettings readNodeSettings(ConfigSection root) {
        return MemcacheSettings.read(root);
    }

    @Override
    public String metricDefinitions() {
        return """
            freno_memcache_connected | server | memcache.<server>.connected | 1 while connected to the server, otherwise 0.
            freno_memcache_entries | server | memcache.<server>.entries | Values that this node currently keeps on \
            the memcached server.
            freno_memcache_sets_total | server | memcache.<server>.sets | Values written to the memcached server.
            freno_memcache_deletes_total | server | memcache.<server>.deletes | Delete commands sent to the memcached \
            server.
            freno_memcache_failures_total | server | memcache.<server>.failures | Attempts to connect or to write that \
            failed.
            """;
    }

    @Override
    public boolean publishesHealthOfStores(NodeConfig config) {
        return !config.featureSettings(MemcacheSettings.class).servers().isEmpty();
    }

    @Override
    public NodeFeature createFeature(FeatureContext node) {
        NodeConfig config = node.parts().config();
        MemcacheSettings settings = config.featureSettings(MemcacheSettings.class);

        return new MemcachePublisher(
                settings,
                node.parts().stores(),
                node.parts().checker(),
                node.parts().group()::isLeader,
                node.parts().moments());
    }
}
