package dev.freno.bench.faults;

import dev.freno.bench.faults.RecordedRequest.RequestOutcome;

/** Creates recorded requests for tests. All requests concern the same app, and times are in nanoseconds. */
final class RecordedRequests {
    private RecordedRequests() {}

    static RecordedRequest request(RequestKind action, long start, long end, RequestOutcome outcome) {
        return new RecordedRequest(1, "app", action, start, end, outcome, "");
    }

    static RecordedRequest acknowledgedThrottle(long start, long end) {
        return request(RequestKind.DENY, start, end, RequestOutcome.ACKNOWLEDGED);
    }

    static RecordedRequest acknowledgedUnthrottle(long start, long end) {
        return request(RequestKind.LIFT, start, end, RequestOutcome.ACKNOWLEDGED);
    }

    static RecordedRequest allowedCheck(long start, long end) {
        return request(RequestKind.CHECK_STEADY, start, end, RequestOutcome.ALLOWED);
    }

    static RecordedRequest deniedCheck(long start, long end) {
        return request(RequestKind.CHECK_STEADY, start, end, RequestOutcome.DENIED);
    }
}
