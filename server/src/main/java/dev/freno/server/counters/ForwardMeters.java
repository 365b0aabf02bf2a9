package dev.freno.server.counters;

import java.util.concurrent.atomic.LongAdder;

/** Counts the requests that a follower forwards to the leader, by outcome. Thread-safe. */
public final class ForwardMeters {
    private final Counts<Outcome> checks = new Counts<>(Outcome.class);
    private final Counts<Outcome> commands = new Counts<>(Outcome.class);
    private final LongAdder pending = new LongAdder();

    /** The type of a request that is forwarded to the leader. */
    public enum Kind {
        CHECK,
        COMMAND
    }

    /** The result of forwarding a request to the leader. */
    public enum Outcome {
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

    public void began() {
        pending.increment();
    }

    public void ended() {
        pending.decrement();
    }

    public void count(Kind kind, Outcome outcome) {
        (kind == Kind.CHECK ? checks : commands).add(outcome, 1);
    }

    public void addTo(MetricWriter metrics) {
        checks.addTo(metrics, "freno_forwarded_requests_total", "check");
        commands.addTo(metrics, "freno_forwarded_requests_total", "command");
        metrics.add("freno_forwarded_pending", pending.sum());
    }
}
