package dev.freno.server.features.history;

import static dev.freno.server.config.AccessLevel.OBSERVE;

import dev.freno.core.store.StoreKey;
import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.net.Worker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.StoreListener;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The feature that records the history of stores, hosts and apps, and serves it over HTTP. */
public final class HistoryType implements FeatureType {
    @Override
    public Feature make(Node node) {
        return new HistoryFeature(node.parts());
    }

    private static final class HistoryFeature implements Feature {
        private static final Logger LOG = LoggerFactory.getLogger(HistoryFeature.class);

        /** Time limit for the final writes at shutdown, so that a hung disk cannot keep the node from exiting. */
        private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

        private final NodeParts node;
        private final Worker writer;
        private final boolean isKept;
        /**
         * The samplers that collect each store's worst values for the history. Includes stores that a configuration
         * reload has created but that are not served yet.
         */
        private final Map<LiveStore, StoreSampler> samplers = Collections.synchronizedMap(new WeakHashMap<>());

        private @Nullable History history;

        HistoryFeature(NodeParts node) {
            this.node = node;
            this.writer = new Worker("freno-history", node.moments());
            this.isKept = !node.config().keptPast().isZero();
        }

        @Override
        public @Nullable StoreListener listen(LiveStore store) {
            return isKept
                    ? samplers.computeIfAbsent(
                            store, added -> new StoreSampler(added.state().spec()))
                    : null;
        }

        private Map<StoreKey, StoreSeries> takeSamples() {
            Map<StoreKey, StoreSeries> samples = new HashMap<>();
            for (LiveStore store : node.stores().all()) {
                StoreSampler sampler = samplers.get(store);
                if (sampler != null) {
                    samples.put(store.key(), sampler.takeSample());
                }
            }
            return samples;
        }

        /**
         * Starts recording the history and registers its HTTP routes. The routes are registered even if the history is
         * disabled, so that requests get an explanatory error.
         */
        @Override
        public void addRoutes(RouteTable routes) {
            Path state = node.config().stateDirectory();
            if (isKept) {
                history = History.start(
                        writer,
                        new History.SampleSources(
                                this::takeSamples, node.counters().checks().reader(), node.group()::isLeading),
                        node.moments(),
                        state == null ? null : state.resolve("history"),
                        node.config().keptPast());
            }
            HistoryRoutes historyRoutes = new HistoryRoutes(node, history, routes);
            ThrottledTimeRoutes held = new ThrottledTimeRoutes(historyRoutes, routes);
            routes.waiting("/history/stores/:storeType/:storeName", OBSERVE, historyRoutes::storeHistory);
            routes.waiting("/history/apps", OBSERVE, held::listThrottledApps);
            routes.waiting("/history/apps/:app", OBSERVE, historyRoutes::appHistory);
            routes.waiting("/what-if/:storeType/:storeName", OBSERVE, held::whatIf);
        }

        /**
         * Stops recording the history at the beginning of the shutdown. Stores are no longer probed during the
         * shutdown, and would otherwise be recorded as unhealthy.
         */
        @Override
        public void stop() {
            if (history != null) {
                history.close();
            }
        }

        @Override
        public void close() {
            stop();
            if (!writer.close(CLOSE_TIMEOUT)) {
                LOG.warn("the last of the history could not be written");
            }
        }
    }
}
