package dev.freno.server.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.server.CapturedLog;
import dev.freno.server.events.Event.RequestSender;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("what others log as events would be among the lines")
class EventLogTest {
    private static final Event LEADS = new Event.LeadershipChanged(true);
    private static final Event OUT = new Event.HostHealthCheckFailed(
            new StoreKey("mysql", "main1"), new InstanceKey("r1", 3306), "answered 503");

    private final EventLog log = new EventLog();
    private Moment now = new Moment(0, 0);

    private void read(Event event) {
        log.write(event, now);
    }

    @Test
    void eventsBeyondTheRateLimitOfATopicAreLoggedAsACount() {
        try (CapturedLog lines = new CapturedLog(EventLog.class)) {
            for (int i = 0; i < EventLog.MAX_LINES + 3; i++) {
                read(OUT);
            }
            read(LEADS);
            now = now.plusNanos(EventLog.WINDOW.toNanos());
            log.logSuppressedEvents(now);

            assertThat(lines.lines()).hasSize(EventLog.MAX_LINES + 2);
            assertThat(lines.lines()).endsWith("INFO this node leads", "WARN 3 more events of hosts: see /stores");
        }
    }

    @Test
    void eventsAreLoggedAgainAfterTheRateLimitWindowEnds() {
        try (CapturedLog lines = new CapturedLog(EventLog.class)) {
            for (int i = 0; i < EventLog.MAX_LINES; i++) {
                read(OUT);
            }
            now = now.plusNanos(EventLog.WINDOW.toNanos());
            log.logSuppressedEvents(now);
            read(OUT);

            assertThat(lines.lines())
                    .hasSize(EventLog.MAX_LINES + 1)
                    .containsOnly("WARN mysql/main1: r1:3306 counts, though its HTTP check fails: answered 503");
        }
    }

    /** Regression: a JSON key with a line break in the body of a command could forge a log line. */
    @Test
    void eventWithLineBreaksIsLoggedAsOneLine() {
        try (CapturedLog lines = new CapturedLog(EventLog.class)) {
            read(new Event.RequestRefused(
                    new RequestSender(null, "::1", "::1"),
                    "POST /throttle-app/a",
                    "'x\r\nINFO\u0085\u2028y' is no key here"));

            assertThat(lines.lines())
                    .containsExactly("WARN POST /throttle-app/a from ::1 is refused: 'x??INFO??y' is no key here");
        }
    }
}
