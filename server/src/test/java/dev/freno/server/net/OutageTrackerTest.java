package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OutageTrackerTest {
    private final OutageTracker outage = new OutageTracker();

    @Test
    void begins_whileItFails_isNewsOnce() {
        assertThat(outage.recordFailure()).isTrue();
        assertThat(outage.recordFailure()).isFalse();
    }

    @Test
    void begins_forAnotherReason_isNews() {
        outage.recordFailure("refused");
        assertThat(outage.recordFailure("no answer")).isTrue();
        assertThat(outage.recordFailure("no answer")).isFalse();
    }

    @Test
    void ends_onlyAfterAFailure_isNews() {
        assertThat(outage.recordSuccess()).isFalse();
        outage.recordFailure();
        assertThat(outage.recordSuccess()).isTrue();
        assertThat(outage.recordSuccess()).isFalse();
        assertThat(outage.recordFailure()).isTrue();
    }
}
