package dev.freno.server.features;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.store.StoreKey;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.counters.MetricWriter;
import dev.freno.server.events.Entry;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.Sender;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreNote;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Something that a node does besides answering checks. Each method does nothing unless a feature needs it. What one throws is logged, and
 * hinders nobody else.
 *
 * <p>Features do not know each other. What they tell each other goes through the core: events, metrics, and notes on stores.
 */
public interface Feature extends AutoCloseable {
    /** Begins to work: all that the node is made of is there. Called once. */
    default void start() {}

    /**
     * Something has happened. Called on many threads, some of which hold a lock: quick.
     *
     * @param entry the same in words
     */
    default void onEvent(Event event, Entry entry) {}

    /**
     * Somebody asks for a command, which is carried out when this returns. May block.
     *
     * @throws IOException if it must not be carried out
     */
    default void onCommand(RuleCommand command, Sender sender) throws IOException {}

    /** Whether it is to hear of the outcome of each command, also of those that change nothing. */
    default boolean wantsAllCommands() {
        return false;
    }

    /** The configuration was read again. It is in force from now on, except for keys that need a restart. */
    default void onReload(NodeConfig latest) {}

    /** Adds the paths that it answers. Called once, before the node listens. */
    default void addRoutes(RouteTable routes) {}

    /** Adds its numbers. Called by each reader, on any thread; must not block. */
    default void addMetrics(MetricWriter metrics) {}

    /** What it knows of a store, for reports and for the page; null for nothing. Any thread. */
    default @Nullable StoreNote note(StoreKey store) {
        return null;
    }

    /** Hears from now on what the hosts of a store tell; null for who does not want to. */
    default @Nullable StoreListener listen(LiveStore store) {
        return null;
    }

    /** The node stops: ends background work and streamed answers. Events still arrive. Returns at once. */
    default void stop() {}

    /** Ends it. Called last of all, when nothing more happens; may take a second or two. */
    @Override
    default void close() {}
}
