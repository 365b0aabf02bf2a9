package dev.freno.server.http.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.CheckVerdict;
import dev.freno.core.time.Moment;
import dev.freno.server.counters.CheckCounters.CountsByReason;
import dev.freno.server.counters.NodeCounters;
import dev.freno.server.stores.check.CheckOptions;
import dev.freno.server.stores.check.DemandRecorder;
import dev.freno.server.stores.turn.TurnAnswer;
import org.jspecify.annotations.Nullable;

/**
 * Records what a check leaves behind: its count in the metrics, its app for {@code /recent-apps}, and its request for the
 * store's load. {@link FastCheckHandler}, {@link CheckHandler} and {@link InProcessCheckApi} all record their checks here.
 *
 * <p>Thread-safe. Each {@link RepeatedCheck} is confined to the event loop of its connection.
 */
final class CheckBookkeeper {
    private static final long MILLIS_PER_SECOND = 1000;

    private final DemandRecorder demand;
    private final @Nullable NodeCounters counters;

    /** @param counters null for a node inside a bulk job, which serves neither metrics nor {@code /recent-apps} */
    CheckBookkeeper(DemandRecorder demand, @Nullable NodeCounters counters) {
        this.demand = demand;
        this.counters = counters;
    }

    /**
     * Records who has sent a check. One call per second is enough for a client that repeats its check.
     *
     * @param address the client's address, or the value of {@code X-Forwarded-For}
     * @param readsLoad whether the response contains the store's load, in its body or in a header
     */
    void recordClient(CheckRequest check, String address, boolean readsLoad, Moment now) {
        if (readsLoad) {
            demand.recordClientRequestForLoad(check, now);
        }
        if (counters != null && !check.app().isEmpty()) {
            counters.recentApps().recordCheck(check.app(), address, now);
        }
    }

    /**
     * Counts the answer to a check that may have waited, or may have asked for a turn.
     *
     * @param isForwarded whether a follower has forwarded the check
     */
    void countAnswer(CheckRequest check, CheckOptions options, TurnAnswer answer, boolean isForwarded) {
        // Waiting for a turn is normal, and must not appear as a refusal in the metrics or in the history.
        boolean lacksTurn = answer instanceof TurnAnswer.NoTurn;
        // A gap in the leader's lease ends all waits for turns. The follower asks again, and counts a final refusal.
        boolean isRetried =
                isForwarded && options.worker() != null && answer.verdict() instanceof CheckVerdict.NoLeader;
        if (counters != null && !lacksTurn && !isRetried && !options.isDone()) {
            counters.checkCounters().count(check, answer.verdict());
        }
    }

    RepeatedCheck newRepeatedCheck() {
        return new RepeatedCheck();
    }

    /**
     * Records the plain check that a client repeats on the fast path. The client is recorded, and its counters are looked up,
     * only once a second. The lookup is not kept for longer, because a configuration reload may change the stores.
     */
    final class RepeatedCheck {
        private static final long NOT_RECORDED = Long.MIN_VALUE;

        private long recordedSecond = NOT_RECORDED;
        private @Nullable CountsByReason counts;

        /** Discards the cached counters. Must be called when the connection's client asks for another app, store or threshold. */
        void reset() {
            recordedSecond = NOT_RECORDED;
        }

        /** Records an answered check. The parameters are those of {@link #recordClient}. */
        void recordAnswer(CheckRequest check, CheckVerdict verdict, String address, boolean readsLoad, Moment now) {
            long second = now.epochMillis() / MILLIS_PER_SECOND;
            if (second != recordedSecond) {
                counts = counters == null ? null : counters.checkCounters().countersFor(check);
                recordedSecond = second;
                recordClient(check, address, readsLoad, now);
            }
            if (counts != null) {
                counts.addCheck(check, verdict);
            }
            // TurnChecks does this for the other entrances, because a check that waits must be recorded meanwhile.
            demand.recordPlainCheck(check, verdict);
        }
    }
}
