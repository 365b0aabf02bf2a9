package dev.freno.server.features;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.store.StoreKey;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.counters.MetricWriter;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.RequestSender;
import dev.freno.server.events.EventBus;
import dev.freno.server.events.EventEntry;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreReportNote;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards each call to all features of a node. If one feature throws while it handles an event, a reload, a scrape or
 * the shutdown, the exception is logged and the other features still run. Thread-safe.
 */
public final class RunningFeatures implements EventBus.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RunningFeatures.class);

    private volatile List<NodeFeature> all = List.of();

    /** Sets the features that this node runs. Called once, at startup. */
    public void setFeatures(List<NodeFeature> features) {
        all = List.copyOf(features);
    }

    private void forEachFeature(Consumer<NodeFeature> call) {
        for (NodeFeature feature : all) {
            try {
                call.accept(feature);
            } catch (RuntimeException bug) {
                LOG.error("{} failed", feature.getClass().getSimpleName(), bug);
            }
        }
    }

    public void start() {
        all.forEach(NodeFeature::start);
    }

    @Override
    public void onEvent(Event event, EventEntry entry) {
        forEachFeature(feature -> feature.onEvent(event, entry));
    }

    @Override
    public void onCommand(RuleCommand command, RequestSender sender) throws IOException {
        for (NodeFeature feature : all) {
            feature.beforeCommand(command, sender);
        }
    }

    @Override
    public void onCommandWithoutEffect(Event.RuleCommandHandled command) {
        forEachFeature(feature -> feature.onCommandWithoutEffect(command));
    }

    public void onReload(NodeConfig latest) {
        forEachFeature(feature -> feature.onReload(latest));
    }

    public void addRoutes(RouteTable routes) {
        all.forEach(feature -> feature.addRoutes(routes));
    }

    public void addMetrics(MetricWriter metrics) {
        forEachFeature(feature -> feature.addMetrics(metrics));
    }

    /** Collects the extra information that the features show in a store's status report. */
    public List<StoreReportNote> collectExtraStoreStatusInfo(StoreKey store) {
        return all.stream()
                .map(feature -> feature.extraStoreStatusInfo(store))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns a listener that forwards a store's probe results to all features that listen to that store. */
    public StoreListener createStoreListener(LiveStore store) {
        return StoreListener.combine(all.stream()
                .map(feature -> feature.createStoreListener(store))
                .filter(Objects::nonNull)
                .toList());
    }

    public void stop() {
        forEachFeature(NodeFeature::stop);
    }

    /** Closes the features in the reverse order of their start. */
    @Override
    public void close() {
        for (NodeFeature feature : all.reversed()) {
            try {
                feature.close();
            } catch (RuntimeException e) {
                LOG.warn("{} did not stop in order", feature.getClass().getSimpleName(), e);
            }
        }
    }
}
