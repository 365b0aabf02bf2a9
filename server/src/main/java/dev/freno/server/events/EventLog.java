package dev.freno.server.events;

import dev.freno.core.time.Moment;
import dev.freno.server.config.PlainText;
import dev.freno.server.events.Event.Topic;
import dev.freno.server.net.LineBudget;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes events to the log, limited to {@link #MAX_LINES} per topic in each {@link #WINDOW}, because a network outage
 * fails hundreds of hosts and stores at once. Further events are only counted. Thread-safe.
 */
public final class EventLog {
    static final Duration WINDOW = Duration.ofSeconds(10);
    static final int MAX_LINES = 50;

    private static final Logger LOG = LoggerFactory.getLogger(EventLog.class);

    private final Map<Topic, LineBudget> budgets = new ConcurrentHashMap<>();

    public void write(Event event, Moment now) {
        LineBudget budget = budgets.computeIfAbsent(event.topic(), added -> new LineBudget(MAX_LINES, WINDOW));
        tick(now);
        if (budget.tryTake()) {
            LOG.atLevel(event.level()).log(PlainText.line(event.text()));
        }
    }

    /** Logs the number of suppressed events for each topic whose rate-limit window has ended. */
    public void tick(Moment now) {
        budgets.forEach((topic, budget) -> {
            int more = budget.tick(now.nanos());
            if (more > 0) {
                LOG.warn("{} more events of {}", more, name(topic));
            }
        });
    }

    private static String name(Topic topic) {
        return switch (topic) {
            case STORES -> "stores: see /stores";
            case HOSTS -> "hosts: see /stores";
            case HOST_SOURCES -> "host sources: see /stores";
            case RULES -> "rules: see /rules";
            case CONFIGURATION -> "the configuration";
            case ACCESS -> "access";
            case GROUP -> "the group";
        };
    }
}
