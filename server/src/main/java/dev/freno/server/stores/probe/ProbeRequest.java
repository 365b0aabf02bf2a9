package dev.freno.server.stores.probe;

import org.jspecify.annotations.Nullable;

/**
 * What a server is to be asked next, and when.
 *
 * @param metric its place among the store's, if the question is for one
 * @param atNanos monotonic nanoseconds; {@link Long#MAX_VALUE} if there is nothing to ask
 * @param because why the server is asked for its own account of a lag that cannot be measured elsewhere; null otherwise
 */
public record ProbeRequest(
        Subject subject, int metric, long atNanos, @Nullable String because) {
    public static final ProbeRequest NONE = new ProbeRequest(Subject.REPLICATION, Long.MAX_VALUE);

    public enum Subject {
        /** Whom it follows, and how far it has come. */
        REPLICATION,
        /** Of a primary, how far it has come in writing. */
        PRIMARY_POSITION,
        METRIC,
        /** A metric of everything that follows a primary and is no server. */
        METRIC_OF_FOLLOWERS,
        /** Nothing: the address leads to another server by now, which only a new connection reaches. */
        CONNECT_AGAIN
    }

    public ProbeRequest(Subject subject, long atNanos) {
        this(subject, 0, atNanos, null);
    }

    public ProbeRequest(Subject subject, int metric, long atNanos) {
        this(subject, metric, atNanos, null);
    }

    /** Asks a server at once how far behind it is, by its own account. */
    public static ProbeRequest forItsOwnLag(int metric, @Nullable String because) {
        return new ProbeRequest(Subject.METRIC, metric, 0, because);
    }

    /** Whichever of the two comes first; this one if they are due at the same time. */
    public ProbeRequest orSooner(ProbeRequest other) {
        return other.atNanos < atNanos ? other : this;
    }
}
