package dev.freno.server.group;

import dev.freno.core.time.Moment;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Prevents replay of forwarded requests that change state, by remembering their stamps (signing time and nonce). A
 * stamp is accepted once, and only within {@link #MAX_AGE}. Stamps from before this node's start are rejected, because
 * an earlier process may have accepted them.
 *
 * <p>Thread-safe: all event loops of a node share one instance.
 */
public final class ReplayAttackGuard {
    /** The maximum age of a signed request, which is also the tolerated clock difference between nodes. */
    public static final Duration MAX_AGE = Duration.ofSeconds(10);

    /**
     * The maximum number of signed requests that are remembered to detect replays. Further requests are rejected until
     * old entries expire.
     */
    static final int MAX_STAMPS = 50_000;

    private static final Duration RETENTION = MAX_AGE.multipliedBy(2);

    private final Moment startedAt;
    private final Map<String, Long> used = new LinkedHashMap<>();

    /** Creates an empty replay cache, which rejects requests that were signed before {@code now}. */
    public ReplayAttackGuard(Moment now) {
        startedAt = now;
    }

    /** The result of checking whether a signed request is a replay of an earlier one. */
    public enum ReplayCheckResult {
        /** The request is recent and has not been seen before. Its nonce is now recorded as used. */
        TAKEN,
        /** The request's signing time is too far from this node's clock, or is before this node's start. */
        OTHER_TIME,
        /** The request's nonce was used before, or the replay cache is full. */
        USED
    }

    public synchronized ReplayCheckResult acceptNonceOnce(NodeMessageSigner.TimestampAndNonce stamp, Moment now) {
        evictExpiredNonces(now.nanos());
        boolean isRecent = Math.abs(now.epochMillis() - stamp.epochMillis()) <= MAX_AGE.toMillis();
        // Compute this node's start time from the monotonic clock, because the wall clock may have been adjusted since
        // the start.
        if (!isRecent || stamp.epochMillis() < now.monotonicToEpochMillis(startedAt.nanos())) {
            return ReplayCheckResult.OTHER_TIME;
        }
        return used.size() < MAX_STAMPS && used.putIfAbsent(stamp.nonce(), now.nanos()) == null
                ? ReplayCheckResult.TAKEN
                : ReplayCheckResult.USED;
    }

    private void evictExpiredNonces(long nowNanos) {
        Iterator<Long> oldest = used.values().iterator();
        while (oldest.hasNext() && nowNanos - oldest.next() > RETENTION.toNanos()) {
            oldest.remove();
        }
    }
}
