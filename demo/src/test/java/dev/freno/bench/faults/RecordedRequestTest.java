package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.TimedResponse;
import dev.freno.bench.faults.FaultInjector.StallPeriod;
import dev.freno.bench.faults.RecordedRequest.Outcome;
import org.junit.jupiter.api.Test;

class RecordedRequestTest {
    private static Outcome command(int status, String body) {
        return RecordedRequest.of(1, "app", RequestKind.DENY, new TimedResponse(status, body, true, 0, 1))
                .outcome();
    }

    private static Outcome check(int status, String reason) {
        String body = "{\"StatusCode\":" + status + ",\"Reason\":\"" + reason + "\"}";
        return RecordedRequest.of(1, "app", RequestKind.CHECK_STEADY, new TimedResponse(status, body, true, 0, 1))
                .outcome();
    }

    @Test
    void ofCommand_isSureOnlyWhereTheAnswerSaysSo() {
        assertThat(command(200, "")).isEqualTo(Outcome.ACKNOWLEDGED);
        assertThat(command(503, "No leader: nothing has changed")).isEqualTo(Outcome.NOTHING);
        assertThat(command(503, "Outcome unknown, the command may or may not have been applied: …"))
                .isEqualTo(Outcome.UNKNOWN);
        assertThat(command(400, "10000 throttles are the most")).isEqualTo(Outcome.NOTHING);
        assertThat(command(500, "nothing has changed")).isEqualTo(Outcome.UNKNOWN);
        assertThat(command(0, "closed")).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void ofCommand_whenItWasNeverSent_isNothing() {
        assertThat(RecordedRequest.of(1, "app", RequestKind.DENY, new TimedResponse(0, "refused", false, 0, 1))
                        .outcome())
                .isEqualTo(Outcome.NOTHING);
    }

    @Test
    void ofCheck_tellsRulesFromStores() {
        assertThat(check(200, "OK")).isEqualTo(Outcome.ALLOWED);
        assertThat(check(417, "APP_DENIED")).isEqualTo(Outcome.DENIED);
        assertThat(check(429, "THRESHOLD_EXCEEDED")).isEqualTo(Outcome.HELD_BY_STORE);
        assertThat(check(500, "STALE")).isEqualTo(Outcome.HELD_BY_STORE);
        assertThat(check(404, "NO_LEADER")).isEqualTo(Outcome.NOTHING_LEARNED);
        assertThat(check(0, "")).isEqualTo(Outcome.NOTHING_LEARNED);
    }

    @Test
    void badPeriod_forbidsAllowedChecksFromTheThresholdOnUntilItIsHealed() {
        long threshold = FaultSuite.THRESHOLD.toNanos();
        StallPeriod period = new StallPeriod(100, threshold + 200);
        assertThat(period.wasWronglyAllowed(shaky(threshold + 101, Outcome.ALLOWED)))
                .isTrue();
        assertThat(period.wasWronglyAllowed(shaky(threshold + 101, Outcome.HELD_BY_STORE)))
                .isFalse();
        assertThat(period.wasWronglyAllowed(shaky(threshold + 100, Outcome.ALLOWED)))
                .isFalse();
        assertThat(period.wasWronglyAllowed(shaky(threshold + 199, Outcome.ALLOWED)))
                .isFalse();
        assertThat(period.wasWronglyAllowed(Calls.allowed(threshold + 101, threshold + 102)))
                .isFalse();
    }

    private static RecordedRequest shaky(long start, Outcome outcome) {
        return Calls.call(RequestKind.CHECK_SHAKY, start, start + 1, outcome);
    }
}
