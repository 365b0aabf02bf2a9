package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FaultSuiteTest {
    @Test
    void rulesThatTheRequestHistoryAllowsAreNotReported() {
        assertThat(FaultSuite.findUnexpectedThrottleRules(
                        Map.of("a", 1.0, "c", 0.0),
                        Map.of(
                                "a",
                                Set.of(RequestKind.DENY),
                                "b",
                                Set.of(RequestKind.DENY, RequestKind.LIFT),
                                "c",
                                Set.of(RequestKind.ALLOW))))
                .isEmpty();
    }

    @Test
    void lostAndReappearedThrottleRulesAreReported() {
        assertThat(FaultSuite.findUnexpectedThrottleRules(
                        Map.of("back", 1.0), Map.of("lost", Set.of(RequestKind.DENY))))
                .containsExactly("back", "lost");
    }
}
