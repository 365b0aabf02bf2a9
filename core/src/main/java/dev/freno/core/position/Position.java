package dev.freno.core.position;

import dev.freno.core.reading.Cause;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * How far a server has come in all that was ever written, for example a set of transactions. The primary's only ever
 * grows.
 *
 * <p>Immutable, with value equality. A position covers one of another kind only if it contains one of that kind, too.
 */
public interface Position {
    /** Whether a server that is here has everything that one at the other position has. */
    boolean covers(Position other);

    /**
     * Whether that can be told at all. A server that is behind is comparable with its primary; one that was given
     * another history is not.
     */
    default boolean isComparableWith(Position other) {
        return true;
    }

    /** How many bytes a server that is here lacks of what one at the other position has; NaN where nobody can tell. */
    default double missingBytes(Position other) {
        return Double.NaN;
    }

    /** Whether a server that is here has to get any of what its primary writes between these positions. */
    default boolean needs(Position from, Position to) {
        return !from.equals(to);
    }

    /**
     * What the server with this id wrote itself, without what it got from others; all of it if the position does not
     * show that.
     */
    default Position writtenBy(String server) {
        return this;
    }

    /** Whether a server that is here may have anything that the one with this id wrote. */
    default boolean hasAnyOf(String server) {
        return true;
    }

    /**
     * Whether a server that is here has newer transactions of the one with this id than that one itself, which is at
     * the other position. For longer than a moment, that is impossible.
     */
    default boolean isAheadOf(Position other, String server) {
        return false;
    }

    /**
     * Whether a server that is here has a common history with one that is at the other position: of two that write, one
     * is the newer primary then.
     *
     * @param origins the ids of the other one, and of those that it has got everything from
     */
    default boolean continues(Position other, Set<String> origins) {
        return false;
    }

    /**
     * What a server that is here lacks of the other position although it has later changes, as a part of a sentence;
     * null if it simply lacks the latest ones.
     */
    default @Nullable String gap(Position other) {
        return null;
    }

    /** Returns the cause of a {@link #gap}, if it has a known remedy; null otherwise. */
    default @Nullable Cause gapCause() {
        return null;
    }

    /**
     * Returns whether a replica at this position has skipped transactions without logging them for its own replicas.
     */
    default boolean omitsTransactions() {
        return false;
    }

    /**
     * Returns this position together with the transactions that a relay has {@linkplain #omitsTransactions omitted},
     * provided that this position contains everything that the relay has logged. Otherwise returns this position.
     */
    default Position withOmittedBy(Position relay) {
        return this;
    }

    /**
     * Whether two primaries number what they write alike, so that a server which follows both cannot be compared with
     * either.
     */
    default boolean isNumberedLike(Position other) {
        return false;
    }

    /** Whether it counts what only the nodes of one cluster have, so that no other server can be compared with it. */
    default boolean isWithinCluster() {
        return false;
    }
}
