package dev.freno.bench.faults;

import static dev.freno.bench.faults.Calls.allowed;
import static dev.freno.bench.faults.Calls.call;
import static dev.freno.bench.faults.Calls.denied;
import static dev.freno.bench.faults.Calls.throttle;
import static dev.freno.bench.faults.Calls.unthrottle;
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
    void history_whenEmpty_leavesNothingInForce() {
        assertThat(ends()).containsExactly(RequestKind.LIFT);
    }

    @Test
    void history_whenInOrder_endsAsTheLastCommandSays() {
        assertThat(ends(allowed(0, 1), throttle(2, 3), denied(4, 5), unthrottle(6, 7), allowed(8, 9)))
                .containsExactly(RequestKind.LIFT);
        assertThat(ends(
                        throttle(0, 1),
                        denied(2, 3),
                        call(RequestKind.ALLOW, 4, 5, RequestOutcome.ACKNOWLEDGED),
                        allowed(6, 7)))
                .containsExactly(RequestKind.ALLOW);
    }

    @Test
    void acknowledgedRule_whenLaterNotSeen_isAViolation() {
        assertThat(ends(throttle(0, 1), allowed(2, 3))).isEmpty();
        assertThat(ends(throttle(0, 1), denied(2, 3), allowed(4, 5))).isEmpty();
        assertThat(ends(throttle(0, 1), call(RequestKind.CHECK_STEADY, 2, 3, RequestOutcome.HELD_BY_STORE)))
                .isEmpty();
    }

    @Test
    void liftedRule_whenItComesBack_isAViolation() {
        assertThat(ends(throttle(0, 1), unthrottle(2, 3), denied(4, 5))).isEmpty();
        assertThat(ends(throttle(0, 1), unthrottle(2, 3), allowed(4, 5), denied(6, 7)))
                .isEmpty();
    }

    @Test
    void ruleNeverSent_whenSeen_isAViolation() {
        assertThat(ends(denied(0, 1))).isEmpty();
        assertThat(ends(call(RequestKind.DENY, 0, 1, RequestOutcome.NOTHING), denied(2, 3)))
                .isEmpty();
    }

    @Test
    void callsAtOneTime_mayActInAnyOrder_butInOne() {
        assertThat(ends(throttle(0, 10), allowed(1, 2), denied(3, 4))).containsExactly(RequestKind.DENY);
        assertThat(ends(throttle(0, 10), denied(1, 2), allowed(3, 4))).isEmpty();
        assertThat(ends(throttle(0, 10), unthrottle(0, 10)))
                .containsExactlyInAnyOrder(RequestKind.DENY, RequestKind.LIFT);
    }

    @Test
    void unknownCommand_mayActLateOrNever_butOnce() {
        RecordedRequest lost = call(RequestKind.LIFT, 2, 3, RequestOutcome.UNKNOWN);
        assertThat(ends(throttle(0, 1), lost)).containsExactlyInAnyOrder(RequestKind.DENY, RequestKind.LIFT);
        assertThat(ends(throttle(0, 1), lost, denied(4, 5), allowed(6, 7))).containsExactly(RequestKind.LIFT);
        assertThat(ends(throttle(0, 1), lost, throttle(4, 5), denied(6, 7), allowed(8, 9)))
                .containsExactly(RequestKind.LIFT);
        assertThat(ends(throttle(0, 1), lost, allowed(4, 5), throttle(6, 7), allowed(8, 9)))
                .isEmpty();
        assertThat(ends(throttle(0, 1), allowed(2, 3), call(RequestKind.LIFT, 4, 5, RequestOutcome.UNKNOWN)))
                .isEmpty();
    }

    @Test
    void uninformativeCalls_areLeftOut() {
        assertThat(ends(
                        throttle(0, 1),
                        call(RequestKind.CHECK_STEADY, 2, 3, RequestOutcome.NOTHING_LEARNED),
                        call(RequestKind.LIFT, 4, 5, RequestOutcome.NOTHING),
                        denied(6, 7)))
                .containsExactly(RequestKind.DENY);
    }
}
