package dev.freno.server.features.webhooks;

import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.events.Entry;
import dev.freno.server.events.Event;
import dev.freno.server.features.Feature;
import dev.freno.server.net.HttpFetcher;
import dev.freno.server.stores.report.StoreReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports what happens to chats, pagers and other programs. Thread-safe; each {@link Webhook} has a thread of its own, so that none waits for
 * another, and nothing else for any of them.
 */
final class Webhooks implements Feature {
    private final Parts parts;
    private final List<WebhookSettings> first;
    private volatile Map<String, Webhook> byName = Map.of();

    /** Who leads the group. */
    enum Leader {
        HERE,
        ELSEWHERE,
        NOBODY
    }

    /**
     * What all webhooks share.
     *
     * @param node how the group names this node
     * @param leader who leads at present
     * @param reports how a store is at present; null if it is not served
     */
    record Parts(
            HttpFetcher http,
            String node,
            Moments moments,
            Pace pace,
            Supplier<Leader> leader,
            Function<StoreKey, @Nullable StoreReport> reports) {}

    /**
     * When messages are sent.
     *
     * @param look how often it is looked whether a problem has lasted for long enough
     * @param collect how long the first event waits for others, to go with them
     * @param between the least time from one message to the next
     * @param deadline how long a message may take
     * @param firstRetry after a failure; each one after that waits for twice as long
     * @param longestRetry the longest of these
     */
    record Pace(
            Duration look,
            Duration collect,
            Duration between,
            Duration deadline,
            Duration firstRetry,
            Duration longestRetry) {
        static final Pace USUAL = new Pace(
                Duration.ofSeconds(1),
                Duration.ofSeconds(5),
                Duration.ofSeconds(30),
                Duration.ofSeconds(10),
                Duration.ofSeconds(5),
                Duration.ofMinutes(5));
    }

    /** Sends nothing before {@link #start}. */
    Webhooks(Parts parts, List<WebhookSettings> first) {
        this.parts = parts;
        this.first = first;
    }

    @Override
    public void start() {
        apply(first);
    }

    /** Has exactly these webhooks from now on. One that had other settings keeps what it knows and what it still has to send. */
    synchronized void apply(List<WebhookSettings> latest) {
        Map<String, Webhook> before = byName;
        Map<String, Webhook> after = new HashMap<>();
        for (WebhookSettings settings : latest) {
            Webhook known = before.get(settings.name());
            if (known != null) {
                known.apply(settings);
            }
            after.put(settings.name(), known == null ? new Webhook(settings, parts) : known);
        }
        byName = Map.copyOf(after);
        before.forEach((name, webhook) -> {
            if (!after.containsKey(name)) {
                webhook.close();
            }
        });
    }

    @Override
    public void onEvent(Event event, Entry entry) {
        byName.values().forEach(webhook -> webhook.publish(event, entry));
    }

    @Override
    public void onReload(NodeConfig latest) {
        apply(latest.settings(WebhookSettings.All.class).webhooks());
    }

    @Override
    public void close() {
        apply(List.of());
        parts.http().close();
    }
}
