package dev.freno.server.features;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.store.StoreKey;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.counters.MetricWriter;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.RequestSender;
import dev.freno.server.events.EventEntry;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreReportNote;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An optional part of a freno node that is not needed to answer checks, such as webhooks or the metrics history. Every
 * method does nothing by default. A RuntimeException from {@link #onEvent}, {@link #onReload}, {@link #addMetrics},
 * {@link #stop} or {@link #close} is logged and does not affect the other features.
 *
 * <p>Features do not import each other. They communicate only through the base packages, by publishing events and
 * metrics and by adding notes to a store's status report.
 */
public interface NodeFeature extends AutoCloseable {
    /** Starts the feature's background work. Called once, after all components of the node have been created. */
    default void start() {}

    /**
     * Receives each event that this node publishes, such as a failed probe or a new throttle rule. Called on many
     * threads, some of which hold a lock, so this method must return quickly.
     *
     * @param entry the event as a readable sentence, as {@code /events} lists it
     */
    default void onEvent(Event event, EventEntry entry) {}

    /**
     * Called before a rule command, such as throttle-app, is executed. May block.
     *
     * @throws IOException to prevent the command from being executed
     */
    default void beforeCommand(RuleCommand command, RequestSender sender) throws IOException {}

    /**
     * Called instead of {@link #onEvent} for a command that has changed nothing, as when an operator ends a pause that
     * does not exist, or Alertmanager repeats a notification.
     */
    default void onCommandWithoutEffect(Event.RuleCommandHandled command) {}

    /**
     * Called after the configuration was reloaded. The new values are in force, except for keys that need a restart.
     */
    default void onReload(NodeConfig latest) {}

    /** Registers the feature's HTTP routes. Called once, before the node starts to listen. */
    default void addRoutes(RouteTable routes) {}

    /** Writes the feature's current metrics. Called for each scrape, on any thread; must not block. */
    default void addMetrics(MetricWriter metrics) {}

    /**
     * Returns extra information that this feature shows in a store's status report and on the web page, such as which
     * database accounts write to the store, or null for none. Called on any thread.
     */
    default @Nullable StoreReportNote extraStoreStatusInfo(StoreKey store) {
        return null;
    }

    /** Returns a listener for the probe results of a store's hosts, or null if the feature needs none. */
    default @Nullable StoreListener createStoreListener(LiveStore store) {
        return null;
    }

    /**
     * Stops the feature's background work and streamed HTTP responses when the node begins to shut down. Must not
     * block. The feature may still receive events afterwards.
     */
    default void stop() {}

    /**
     * Releases the feature's resources. Called at the very end of shutdown, after the last event; may take a second or
     * two.
     */
    @Override
    default void close() {}
}
