package dev.freno.server.http;

import static dev.freno.server.http.StoreWithTurns.CHECK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.events.Event;
import dev.freno.server.responses.AppAtWork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the event, the alert and the list of apps during an overload, on a clock that only the test advances. */
class OverloadReportsTest {
    private final TestNode node = new TestNode();
    private final StoreWithTurns store = new StoreWithTurns(node);
    private final List<Event> events = new ArrayList<>();

    @AfterEach
    void stop() {
        node.close();
    }

    private void sampleSessions(int sessions, int seconds) {
        for (int second = 0; second < seconds; second++) {
            store.keepSessionsActive(sessions, 1);
            node.counters.waitMeter().takeSample(node.moments.now());
            node.counters.primaryMonitor().takeSample(events::add, node.moments.now());
        }
    }

    private void sendAllowedCheck() throws IOException {
        store.recordLag(0);
        assertThat(node.get(CHECK).status()).isEqualTo(200);
    }

    private List<AppAtWork> listApps() {
        return node.counters.waitMeter().listAppsAtWork().values().stream()
                .flatMap(List::stream)
                .toList();
    }

    private boolean isAlerting() {
        return node.metricValue("freno_primary_overloaded.mysql/main1") == 1;
    }

    /** Regression: a job that waited for a lock caused no event and no alert, and vanished from the list of apps. */
    @Test
    void blockedJobIsReportedUntilTheOverloadEnds() throws IOException {
        sampleSessions(2, 60);
        sendAllowedCheck();
        sampleSessions(2, 10);
        sampleSessions(17, 200);

        assertThat(events).map(Event::text).singleElement().asString().contains("purge");
        assertThat(isAlerting()).isTrue();
        assertThat(listApps()).map(AppAtWork::slowedBy).containsExactly("may be blocked on the primary, or has ended");

        sampleSessions(2, 10);
        assertThat(isAlerting()).isFalse();
        assertThat(listApps()).isEmpty();
    }

    @Test
    void jobThatEndedWellBeforeAnOverloadCausesNoAlert() throws IOException {
        sampleSessions(2, 60);
        sendAllowedCheck();
        sampleSessions(2, 35);
        sampleSessions(17, 100);

        assertThat(events).isEmpty();
        assertThat(isAlerting()).isFalse();
        assertThat(listApps()).isEmpty();
    }

    @Test
    void silentAppLeavesTheListOfAnOverloadThatNeverEnds() throws IOException {
        sampleSessions(2, 60);
        sendAllowedCheck();
        sampleSessions(17, 3_590);
        assertThat(listApps()).hasSize(1);
        sampleSessions(17, 12);

        assertThat(listApps()).isEmpty();
    }

    /** Regression: the event named only the first three apps of the alphabet. */
    @ParameterizedTest
    @CsvSource({"4, 'app0, app1, app2, app3'", "9, 9"})
    void eventNamesAllAppsOrOnlyTheirNumber(int apps, String expected) throws IOException {
        sampleSessions(2, 60);
        store.recordLag(0);
        for (int i = 0; i < apps; i++) {
            node.get("/check/app" + i + "/mysql/main1");
        }
        sampleSessions(17, 40);

        assertThat(events).map(Event::text).singleElement().asString().endsWith("apps at work: " + expected);
    }

    @Test
    void blockedWorkerWithATurnIsNotTakenForOneWithout() throws IOException {
        sampleSessions(2, 60);
        store.recordLag(0);
        assertThat(node.get(CHECK + "?worker=w1").status()).isEqualTo(200);
        sampleSessions(17, 200);

        assertThat(listApps())
                .singleElement()
                .satisfies(app -> assertThat(app.turnShare()).isZero());
    }
}
