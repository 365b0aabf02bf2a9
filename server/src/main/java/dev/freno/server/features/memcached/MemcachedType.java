package dev.freno.server.features.memcached;

import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.Section;
import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import dev.freno.server.stores.check.Dormancy;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The feature that publishes the value of each store to memcached. */
public final class MemcachedType implements FeatureType {
    private static final Logger LOG = LoggerFactory.getLogger(MemcachedType.class);

    @Override
    public Map<String, String> keys() {
        return Map.of("node", MemcacheSettings.KEYS);
    }

    @Override
    public FeatureSettings read(Section root) {
        return MemcacheSettings.read(root);
    }

    @Override
    public String metrics() {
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
    public Feature make(Node node) {
        NodeConfig config = node.parts().config();
        MemcacheSettings settings = config.settings(MemcacheSettings.class);
        if (!settings.servers().isEmpty() && config.stores().stream().anyMatch(Dormancy::sleeps)) {
            LOG.warn("DormantProbeMillis: who reads from memcached does not ask freno, and finds no fresh value of a"
                    + " store that nobody else asks about");
        }
        return new MemcachePublisher(
                settings,
                node.parts().stores(),
                node.parts().checker(),
                node.parts().group()::isLeading,
                node.parts().moments());
    }
}
