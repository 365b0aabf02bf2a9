package dev.freno.server.group;

/**
 * The period during which this node may act as leader. The lease always has an expiry time, which only a confirmed
 * renewal extends, counted from before the renewal was requested. A frozen or partitioned node therefore finds on its
 * own clock that its lease has expired, without any message from other nodes.
 *
 * <p>Renewals are accepted from {@link #begin} until {@link #end} or {@link #suspend}.
 *
 * <p>Thread-safe. All times are nanoseconds of the node's monotonic clock.
 */
public final class LeaderLease {
    public static final long DISTANT_PAST = Long.MIN_VALUE;

    private volatile long validUntilNanos = DISTANT_PAST;
    private volatile long notBeforeNanos = DISTANT_PAST;
    private int epoch;
    private boolean begun;
    private boolean suspended;
    private boolean endedPermanently;

    /** Returns whether the leader lease is valid at the given time. Cheap enough to call for every check. */
    public boolean isValidAt(long nowNanos) {
        // Read the lease's expiry time before its start time: writers set them in the opposite order.
        long until = validUntilNanos;
        return nowNanos < until && nowNanos >= notBeforeNanos;
    }

    /**
     * Returns the lease's epoch, a counter that increases whenever the lease is shortened or ended. Read it before
     * requesting a renewal and pass it to {@link #extendUntil}, so that an outdated renewal is ignored.
     */
    public synchronized int epoch() {
        return epoch;
    }

    /** Ends any previous lease and starts accepting renewals. The new lease is not valid before {@code fromNanos}. */
    public synchronized void begin(long fromNanos) {
        end();
        notBeforeNanos = fromNanos;
        begun = true;
    }

    /** Returns whether the lease accepts renewals: it has begun, and is neither suspended nor permanently ended. */
    public synchronized boolean acceptsRenewals() {
        return begun && !suspended && !endedPermanently;
    }

    /**
     * Extends the lease, unless the lease was shortened or ended after the renewal was requested.
     *
     * @param requestEpoch the epoch in which the renewal was requested
     * @param untilNanos the new expiry time, counted from when the renewal was requested
     */
    public synchronized void extendUntil(int requestEpoch, long untilNanos) {
        if (requestEpoch == epoch && acceptsRenewals()) {
            validUntilNanos = Math.max(validUntilNanos, untilNanos);
        }
    }

    /**
     * Shortens the leader lease to the given time, and invalidates the renewals that are in flight. Pass
     * {@link #DISTANT_PAST} to expire the lease immediately.
     */
    public synchronized void shortenTo(long untilNanos) {
        epoch++;
        validUntilNanos = Math.min(validUntilNanos, untilNanos);
    }

    /** Ends the leader lease immediately. Renewals are ignored until the next {@link #begin}. */
    public synchronized void end() {
        shortenTo(DISTANT_PAST);
        begun = false;
        suspended = false;
    }

    /**
     * Expires the lease immediately, and ignores renewals until {@link #resume}. Returns whether the lease was
     * accepting renewals before this call.
     */
    public synchronized boolean suspend() {
        boolean wasAccepting = acceptsRenewals();
        if (wasAccepting) {
            shortenTo(DISTANT_PAST);
            suspended = true;
        }
        return wasAccepting;
    }

    /** Accepts lease renewals again after {@link #suspend}. */
    public synchronized void resume() {
        suspended = false;
    }

    /**
     * Ends the lease for the remaining life of the process. Call this before notifying other nodes that this node has
     * given up leadership.
     */
    public synchronized void endPermanently() {
        endedPermanently = true;
        end();
    }

    public synchronized boolean hasEndedPermanently() {
        return endedPermanently;
    }
}
