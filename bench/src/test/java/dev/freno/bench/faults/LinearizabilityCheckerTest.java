package dev.freno.bench.faults;

import static dev.freno.bench.faults.RecordedRequests.acknowledgedThrottle;
import static dev.freno.bench.faults.RecordedRequests.acknowledgedUnthrottle;
import static dev.freno.bench.faults.RecordedRequests.allowedCheck;
import static dev.freno.bench.faults.RecordedRequests.deniedCheck;
import static dev.freno.bench.faults.RecordedRequests.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.faults.RecordedRequest.RequestOutcome;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LinearizabilityCheckerTest {
    private static Set<RequestKind> ends(RecordedRequest... calls) {
        return LinearizabilityChecker.possibleFinalStates(List.of(calls));
    }

    @Test
    void emptyHistoryLeavesTheAppUnthrottled() {
        assertThat(ends()).containsExactly(RequestKind.LIFT);
    }

    @Test
    void sequentialHistoryEndsInTheStateOfItsLastCommand() {
        assertThat(ends(
                        allowedCheck(0, 1),
                        acknowledgedThrottle(2, 3),
                        deniedCheck(4, 5),
                        acknowledgedUnthrottle(6, 7),
                        allowedCheck(8, 9)))
                .containsExactly(RequestKind.LIFT);
        assertThat(ends(
                        acknowledgedThrottle(0, 1),
                        deniedCheck(2, 3),
                        request(RequestKind.ALLOW, 4, 5, RequestOutcome.ACKNOWLEDGED),
                        allowedCheck(6, 7)))
                .containsExactly(RequestKind.ALLOW);
    }

    @Test
    void checkThatIgnoresAnAcknowledgedThrottleIsAViolation() {
        assertThat(ends(acknowledgedThrottle(0, 1), allowedCheck(2, 3))).isEmpty();
        assertThat(ends(acknowledgedThrottle(0, 1), deniedCheck(2, 3), allowedCheck(4, 5)))
                .isEmpty();
        assertThat(ends(
                        acknowledgedThrottle(0, 1),
                        request(RequestKind.CHECK_STEADY, 2, 3, RequestOutcome.HELD_BY_STORE)))
                .isEmpty();
    }

    @Test
    void throttleThatReappearsAfterItsRemovalIsAViolation() {
        assertThat(ends(acknowledgedThrottle(0, 1), acknowledgedUnthrottle(2, 3), deniedCheck(4, 5)))
                .isEmpty();
        assertThat(ends(
                        acknowledgedThrottle(0, 1),
                        acknowledgedUnthrottle(2, 3),
                        allowedCheck(4, 5),
                        deniedCheck(6, 7)))
                .isEmpty();
    }

    @Test
    void deniedCheckWithoutAnyThrottleIsAViolation() {
        assertThat(ends(deniedCheck(0, 1))).isEmpty();
        assertThat(ends(request(RequestKind.DENY, 0, 1, RequestOutcome.NOTHING), deniedCheck(2, 3)))
                .isEmpty();
    }

    @Test
    void concurrentRequestsMayApplyInAnySingleOrder() {
        assertThat(ends(acknowledgedThrottle(0, 10), allowedCheck(1, 2), deniedCheck(3, 4)))
                .containsExactly(RequestKind.DENY);
        assertThat(ends(acknowledgedThrottle(0, 10), deniedCheck(1, 2), allowedCheck(3, 4)))
                .isEmpty();
        assertThat(ends(acknowledgedThrottle(0, 10), acknowledgedUnthrottle(0, 10)))
                .containsExactlyInAnyOrder(RequestKind.DENY, RequestKind.LIFT);
    }

    @Test
    void commandWithUnknownOutcomeMayApplyLateOrNeverButNotTwice() {
        RecordedRequest lost = request(RequestKind.LIFT, 2, 3, RequestOutcome.UNKNOWN);
        assertThat(ends(acknowledgedThrottle(0, 1), lost))
                .containsExactlyInAnyOrder(RequestKind.DENY, RequestKind.LIFT);
        assertThat(ends(acknowledgedThrottle(0, 1), lost, deniedCheck(4, 5), allowedCheck(6, 7)))
                .containsExactly(RequestKind.LIFT);
        assertThat(ends(
                        acknowledgedThrottle(0, 1),
                        lost,
                        acknowledgedThrottle(4, 5),
                        deniedCheck(6, 7),
                        allowedCheck(8, 9)))
                .containsExactly(RequestKind.LIFT);
        assertThat(ends(
                        acknowledgedThrottle(0, 1),
                        lost,
                        allowedCheck(4, 5),
                        acknowledgedThrottle(6, 7),
                        allowedCheck(8, 9)))
                .isEmpty();
        assertThat(ends(
                        acknowledgedThrottle(0, 1),
                        allowedCheck(2, 3),
                        request(RequestKind.LIFT, 4, 5, RequestOutcome.UNKNOWN)))
                .isEmpty();
    }

    @Test
    void failedRequestsWithoutEffectAreIgnored() {
        assertThat(ends(
                        acknowledgedThrottle(0, 1),
                        request(RequestKind.CHECK_STEADY, 2, 3, RequestOutcome.NOTHING_LEARNED),
                        request(RequestKind.LIFT, 4, 5, RequestOutcome.NOTHING),
                        deniedCheck(6, 7)))
                .containsExactly(RequestKind.DENY);
    }
}
