package dev.freno.bench.faults;

import dev.freno.bench.faults.RecordedRequest.RequestOutcome;

/** Creates recorded requests for tests. All requests concern the same app, and times are in nanoseconds. */
final class Calls {
    private Calls() {}

    static RecordedRequest call(RequestKind action, long start, long end, RequestOutcome outcome) {
        return new RecordedRequest(1, "app", action, start, end, outcome, "");
    }

    static RecordedRequest throttle(long start, long end) {
        return call(RequestKind.DENY, start, end, RequestOutcome.ACKNOWLEDGED);
    }

    static RecordedRequest unthrottle(long start, long end) {
        return call(RequestKind.LIFT, start, end, RequestOutcome.ACKNOWLEDGED);
    }

    static RecordedRequest allowed(long start, long end) {
        return call(RequestKind.CHECK_STEADY, start, end, RequestOutcome.ALLOWED);
    }

    static RecordedRequest denied(long start, long end) {
        return call(RequestKind.CHECK_STEADY, start, end, RequestOutcome.DENIED);
    }
}
