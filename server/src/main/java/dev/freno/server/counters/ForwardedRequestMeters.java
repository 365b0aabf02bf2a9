package dev.freno.server.counters;

import java.util.concurrent.atomic.LongAdder;

/** Counts the requests that a follower forwards to the leader, by outcome. Thread-safe. */
public final class ForwardedRequestMeters {
    private final EnumCounter<ForwardOutcome> checks = new EnumCounter<>(ForwardOutcome.class);
    private final EnumCounter<ForwardOutcome> commands = new EnumCounter<>(ForwardOutcome.class);
    private final LongAdder pending = new LongAdder();

    /** The type of a request that is forwarded to the leader. */
    public enum ForwardedRequestKind {
        CHECK,
        COMMAND
    }

    /** The result of forwarding a request to the leader. */
    public enum ForwardOutcome {
        /** The leader has responded to the forwarded request. */
        ANSWERED,
        /** This node became the leader in the meantime, and handled the request itself. */
        DONE_HERE,
        /** No leader could be reached, so the request had no effect. */
        NO_LEADER,
        /** Too many forwarded requests were pending, so the request was rejected without effect. */
        BUSY,
        /** The request was sent to the leader, but no response arrived. */
        UNKNOWN
    }

    public void incrementPending() {
        pending.increment();
    }

    public void decrementPending() {
        pending.decrement();
    }

    public void countRequest(ForwardedRequestKind kind, ForwardOutcome outcome) {
        (kind == ForwardedRequestKind.CHECK ? checks : commands).add(outcome, 1);
    }

    public void writeMetrics(MetricWriter metrics) {
        checks.writeMetrics(metrics, "freno_forwarded_requests_total", "check");
        commands.writeMetrics(metrics, "freno_forwarded_requests_total", "command");
        metrics.addSample("freno_forwarded_pending", pending.sum());
    }
}
