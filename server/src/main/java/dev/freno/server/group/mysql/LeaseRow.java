package dev.freno.server.group.mysql;

import org.jspecify.annotations.Nullable;

/**
 * A row of {@code service_election}: the leader lease of one domain.
 *
 * @param holder the service id of the last writer; empty if the lease was released
 * @param lastSeenActive {@code last_seen_active} as text; only compared for equality
 * @param expired whether {@code last_seen_active} is more than one lease before or after the backend's clock
 */
record LeaseRow(String holder, String lastSeenActive, boolean expired) {
    /** Returns whether the last leader released the lease, which it does only after it has stopped acting as leader. */
    boolean isReleased() {
        return holder.isEmpty() && expired;
    }

    boolean hasSameHolderAndTimestamp(@Nullable LeaseRow other) {
        return other != null && holder.equals(other.holder) && lastSeenActive.equals(other.lastSeenActive);
    }
}
