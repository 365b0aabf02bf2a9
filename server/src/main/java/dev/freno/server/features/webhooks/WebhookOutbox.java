package dev.freno.server.features.webhooks;

import dev.freno.server.events.Entry;
import dev.freno.server.net.FetchException;
import dev.freno.server.net.HttpFetcher;
import dev.freno.server.net.Outage;
import dev.freno.server.net.Worker;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue of events for one webhook. Events that arrive within a few seconds are batched into one message, which is
 * retried until the receiver accepts it. Confined to the webhook's worker thread, except for {@link #close}.
 */
final class WebhookOutbox implements AutoCloseable {
    /**
     * Maximum number of events that wait for delivery to a webhook. Beyond that, the oldest are dropped and counted.
     */
    static final int MAX_EVENTS = 100;

    private static final Logger LOG = LoggerFactory.getLogger(WebhookOutbox.class);

    private final Worker worker;
    private final Webhooks.SharedContext context;
    private final Outage outage = new Outage();
    private final Deque<QueuedEvent> waiting = new ArrayDeque<>();
    private WebhookSettings settings;
    private long leftOut;
    /**
     * Current limit on events per webhook message. It is lowered to half the message's events when the receiver rejects
     * a message with HTTP 400 or 413.
     */
    private int batchLimit = MAX_EVENTS;

    private boolean isSendingLater;
    /**
     * Incremented on each change of the webhook's settings, which cancels any send scheduled under the old settings.
     */
    private int settingsVersion;

    private long notBeforeNanos = Long.MIN_VALUE;
    private Duration retry;
    private volatile boolean isClosed;

    /**
     * An event that waits for delivery to a webhook.
     *
     * @param text the event's sentence, followed by additions such as the problem's duration
     */
    record QueuedEvent(Entry entry, String text) {}

    /** The cause of a failed delivery, and whether the receiver rejected the message's content (HTTP 400 or 413). */
    private record DeliveryFailure(String why, boolean isOfContent) {}

    WebhookOutbox(WebhookSettings settings, Worker worker, Webhooks.SharedContext context) {
        this.settings = settings;
        this.worker = worker;
        this.context = context;
        this.retry = context.timing().firstRetry();
    }

    /**
     * Applies new webhook settings and retries queued events soon, because the new settings may have fixed a delivery
     * failure.
     */
    void apply(WebhookSettings latest) {
        settings = latest;
        settingsVersion++;
        isSendingLater = false;
        notBeforeNanos = Long.MIN_VALUE;
        retry = context.timing().firstRetry();
        if (!waiting.isEmpty()) {
            sendLater(context.timing().collect());
        }
    }

    /**
     * Queues an event for the next webhook message, and drops the oldest event if the queue is full.
     *
     * @param more text to append to the event's sentence
     */
    void add(Entry entry, String more) {
        waiting.addLast(new QueuedEvent(entry, entry.text() + more));
        if (waiting.size() > MAX_EVENTS) {
            waiting.removeFirst();
            leftOut++;
        }
        sendLater(context.timing().collect());
    }

    private void sendLater(Duration delay) {
        if (!isSendingLater) {
            isSendingLater = true;
            long rest = notBeforeNanos == Long.MIN_VALUE
                    ? 0
                    : notBeforeNanos - context.moments().now().nanos();
            int scheduledVersion = settingsVersion;
            worker.executeAfter(Duration.ofNanos(Math.max(delay.toNanos(), rest)), () -> {
                if (scheduledVersion == settingsVersion) {
                    send();
                }
            });
        }
    }

    private void send() {
        isSendingLater = false;
        List<QueuedEvent> sent = waiting.stream().limit(batchLimit).toList();
        if (sent.isEmpty()) {
            // Nothing is left to send, because the webhook's receiver rejected the last queued event, which was then
            // dropped.
            return;
        }
        DeliveryFailure failure = post(sent);
        notBeforeNanos =
                context.moments().now().nanos() + context.timing().between().toNanos();
        if (failure == null) {
            sent.forEach(_ -> waiting.removeFirst());
            leftOut = 0;
            retry = context.timing().firstRetry();
            if (outage.ends()) {
                LOG.info("the webhook {} takes messages again", settings.name());
            }
            if (waiting.isEmpty()) {
                batchLimit = MAX_EVENTS;
            } else {
                sendLater(context.timing().collect());
            }
            return;
        }
        if (isClosed) {
            return;
        }
        if (outage.begins()) {
            LOG.warn(
                    "the webhook {} takes no messages: {}. freno tries again and again, and keeps the last {} events",
                    settings.name(),
                    failure.why(),
                    MAX_EVENTS);
        }
        if (failure.isOfContent()) {
            // The webhook's receiver rejected the message's content. Retrying the same message would fail forever and
            // block later events, so retry with half as many events, or drop the event if there was only one.
            batchLimit = Math.max(1, sent.size() / 2);
            if (sent.size() == 1) {
                waiting.removeFirst();
                leftOut++;
            }
        }
        notBeforeNanos = Long.MIN_VALUE;
        sendLater(retry);
        retry = Collections.min(List.of(retry.multipliedBy(2), context.timing().longestRetry()));
    }

    /** Posts one message to the webhook, and returns the failure, or null on success. */
    private @Nullable DeliveryFailure post(List<QueuedEvent> lines) {
        Map<String, String> headers = new HashMap<>();
        settings.headers().forEach((name, value) -> headers.put(name, value.reveal()));
        Buffer message = Buffer.buffer(ChatMessage.of(lines, leftOut));
        try {
            int status = HttpFetcher.await(context.http()
                    .post(settings.address(), headers, message, context.timing().deadline())
                    .toCompletionStage()
                    .toCompletableFuture());
            return status / 100 == 2
                    ? null
                    : new DeliveryFailure(
                            "it answers " + status + (status / 100 == 3 ? ", and freno follows no redirects" : ""),
                            status == 400 || status == 413);
        } catch (FetchException failed) {
            return new DeliveryFailure(String.valueOf(failed.getMessage()), false);
        }
    }

    /**
     * Stops the retries and the logging of failed webhook deliveries, when the webhook is removed or the node stops.
     */
    @Override
    public void close() {
        isClosed = true;
    }
}
