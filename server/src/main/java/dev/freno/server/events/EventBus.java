package dev.freno.server.events;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.events.Event.RequestSender;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes each event to the log, passes it to a listener, and keeps the latest events in memory. Thread-safe. */
public final class EventBus implements EventPublisher {
    /** The number of latest events that are kept in memory. */
    public static final int MAX_KEPT = 50;

    private static final Logger LOG = LoggerFactory.getLogger(EventBus.class);

    private final EventLog log = new EventLog();
    private final String node;
    private final TimeSource moments;
    private final String idPrefix;
    private final AtomicLong ids = new AtomicLong();
    private final NavigableSet<EventEntry> newest =
            new TreeSet<>(EventEntry.NEWEST_FIRST.thenComparing(EventEntry::id));
    /** The events that were published before the listener was set. */
    private final List<EventAwaitingListener> early = new ArrayList<>();

    private volatile @Nullable Listener listener;

    /** Receives each event, and each command before the command is carried out. */
    public interface Listener {
        void onEvent(Event event, EventEntry entry);

        /** Receives a command before it is carried out, and can veto it by throwing. See {@link EventPublisher#recordCommandBeforeExecution}. */
        void onCommand(RuleCommand command, RequestSender sender) throws IOException;

        void onCommandWithoutEffect(Event.RuleCommandHandled command);
    }

    private record EventAwaitingListener(Event event, EventEntry entry) {}

    /** Creates an event bus that labels each event with {@code node}, this node's name in its group. */
    public EventBus(String node, TimeSource moments) {
        this.node = node;
        this.moments = moments;
        this.idPrefix = Long.toString(moments.now().epochMillis(), Character.MAX_RADIX) + "-";
    }

    /** Sets the listener, which receives all earlier events and then each new event. Call this method once. */
    public void setListener(Listener first) {
        synchronized (early) {
            early.forEach(earlyEvent -> first.onEvent(earlyEvent.event, earlyEvent.entry));
            early.clear();
            listener = first;
        }
    }

    @Override
    public void publish(Event event) {
        Moment now = moments.now();
        EventEntry entry = EventEntry.of(event, idPrefix + ids.incrementAndGet(), now.epochMillis(), node);
        addToRecentEvents(List.of(entry));
        try {
            log.write(event, now);
        } catch (RuntimeException e) {
            LOG.error("an event could not be logged", e);
        }
        Listener current = listener;
        if (current == null) {
            synchronized (early) {
                current = listener;
                if (current == null) {
                    early.add(new EventAwaitingListener(event, entry));
                    return;
                }
            }
        }
        current.onEvent(event, entry);
    }

    @Override
    public void recordCommandBeforeExecution(RuleCommand command, RequestSender sender) throws IOException {
        Listener current = listener;
        if (current != null) {
            current.onCommand(command, sender);
        }
    }

    @Override
    public void recordCommandWithoutEffect(Event.RuleCommandHandled command) {
        Listener current = listener;
        if (current != null) {
            current.onCommandWithoutEffect(command);
        }
    }

    /** Adds entries, for example from before a restart, to the events in memory, and keeps only the latest. */
    public void addToRecentEvents(Collection<EventEntry> entries) {
        synchronized (newest) {
            newest.addAll(entries);
            while (newest.size() > MAX_KEPT) {
                newest.pollLast();
            }
        }
    }

    /** Returns the latest events that are kept in memory, the newest first. */
    public List<EventEntry> recentEvents() {
        synchronized (newest) {
            return List.copyOf(newest);
        }
    }

    /** Logs how many events the log's rate limit has suppressed. Call this method every few seconds. */
    public void logSuppressedEvents() {
        log.logSuppressedEvents(moments.now());
    }
}
