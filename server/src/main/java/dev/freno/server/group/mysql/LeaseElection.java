package dev.freno.server.group.mysql;

import dev.freno.core.time.TimeSource;
import dev.freno.server.group.LeaderLease;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acquires and renews the leader lease, a row of {@code service_election}. Runs on one dedicated thread; other threads
 * only read its published state, such as {@link #view}.
 *
 * <p>Two nodes never claim leadership at once. A node's claim to leadership ends {@link #CLAIM_DURATION} after the last
 * confirmed renewal was <em>sent</em>, on the holder's own clock. Another node takes the row only after seeing it
 * unchanged for {@link LeaseTable#LEASE_DURATION} on its own clock, and only with an UPDATE that matches the row as it was seen.
 * That wait starts after the renewal was written or, because {@code last_seen_active} holds whole seconds, within the
 * same second. This leaves a margin of one second, and a jump of the backend's clock can only delay the takeover. A
 * released row can be taken at once, because its holder has ended its claim. A newly inserted row is held for a full
 * lease before leadership is claimed, because the row of an active leader may have been deleted.
 *
 * <p>A row with this node's name proves nothing by itself: an earlier process, a frozen process, or another process
 * with the same name may have written it. The row counts as this process's lease only if the response arrives while the
 * previous claim still holds, or if the row is exactly as this process left it. Otherwise the row is treated like that
 * of any other node.
 *
 * <p>A statement that executes after its timeout can assign the row to a node that does not claim it. That only delays
 * the next election. No node releases a row that it did not write.
 */
final class LeaseElection {
    /**
     * How long a node may act as leader after it sent a successful lease renewal. The clock of a suspended virtual
     * machine can stop, so two nodes can lead for up to this long after that machine resumes.
     */
    static final Duration CLAIM_DURATION = Duration.ofSeconds(4);

    static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(1);
    static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    private static final String UNKNOWN = "";
    private static final Logger LOG = LoggerFactory.getLogger(LeaseElection.class);

    private final LeaseTable table;
    private final BackendNodeIdentity self;
    private final LeaderLease lease;
    private final TimeSource moments;
    private final Supplier<CompletableFuture<Boolean>> readRules;
    private final BackendErrors failures;
    private final TakeoverTimer observation = new TakeoverTimer(LeaseTable.LEASE_DURATION);
    private final DuplicateNameDetector duplicateNames;
    private final RenewalTimeout renewalTimeout = new RenewalTimeout();
    private final LateRenewalLog lateRenewals = new LateRenewalLog();
    private volatile LeaseSnapshot view = LeaseSnapshot.NONE;
    private boolean isCandidate = true;
    private boolean isHeld;
    private boolean isFailing;
    private boolean hasHadLeader;
    private long lastSuccessNanos = LeaderLease.DISTANT_PAST;
    private volatile boolean isElectionUnavailable;
    private volatile boolean isReloadingRules;
    private volatile long handoverEndNanos = LeaderLease.DISTANT_PAST;
    /** The monotonic time at which the last confirmed lease renewal was sent. */
    private volatile long lastRenewalSentNanos;
    /** The {@code last_seen_active} value that this process last wrote to the lease row. */
    private String writtenTimestamp = UNKNOWN;

    private long claimFromNanos;
    private long lastAttemptEndNanos;

    /**
     * This node's latest observation of the lease row.
     *
     * @param holder the service id of the lease holder, or null if there is none
     * @param freshUntilNanos the monotonic time at which this observation becomes stale
     */
    record LeaseSnapshot(@Nullable String holder, long freshUntilNanos) {
        static final LeaseSnapshot NONE = new LeaseSnapshot(null, -1);

        boolean isSnapshotFreshAt(long nowNanos) {
            return nowNanos < freshUntilNanos;
        }
    }

    /**
     * Creates this node's part in the leader election, without contacting the MySQL backend.
     *
     * @param readRules reloads the rules and notifies the listener on other threads, and yields whether that succeeded;
     *     must succeed before each new claim of leadership
     */
    LeaseElection(
            LeaseTable table,
            BackendNodeIdentity self,
            LeaderLease lease,
            TimeSource moments,
            Supplier<CompletableFuture<Boolean>> readRules,
            String backend) {
        this.table = table;
        this.self = self;
        this.lease = lease;
        this.moments = moments;
        this.readRules = readRules;
        this.duplicateNames = new DuplicateNameDetector(self);
        this.failures = new BackendErrors(
                "the lease of domain '" + self.domain() + "' at the " + backend + " cannot be acquired or renewed",
                "Without it this node does not lead; it goes on trying");
    }

    LeaseSnapshot leaseSnapshot() {
        return view;
    }

    long handoverEndNanos() {
        return handoverEndNanos;
    }

    Duration delayUntilNextRenewalOrPoll() {
        return isHeld && !isFailing ? RENEWAL_INTERVAL : POLL_INTERVAL;
    }

    /**
     * Renews the lease if this node holds it; otherwise reads the lease row and takes it if allowed. Blocks.
     */
    void renewOrAcquireLease() {
        isFailing = !failures.runAndLogFailure(isHeld ? this::renewLease : this::tryAcquireLease);
        long now = nowNanos();
        lastAttemptEndNanos = now;
        lastSuccessNanos = isFailing ? lastSuccessNanos : now;
        hasHadLeader |= isHeld || (view.holder() != null && !self.serviceId().equals(view.holder()));
        isElectionUnavailable = isFailing
                && !hasHadLeader
                && (lastSuccessNanos == LeaderLease.DISTANT_PAST
                        || now - lastSuccessNanos > LeaseTable.LEASE_DURATION.toNanos());
    }

    /**
     * Returns whether the MySQL backend is failing, and this process has not seen any elected leader since its start.
     * Only then does {@code ForceLeadership} take effect.
     */
    boolean isElectionUnavailable() {
        return isElectionUnavailable;
    }

    private void renewLease() throws SQLException {
        long startNanos = nowNanos();
        // Connect first, so that a slow login does not use up the claim, which counts from before the write.
        table.ensureConnected(renewalTimeout.current());
        long sentNanos = nowNanos();
        long previousSentNanos = lastRenewalSentNanos;
        try {
            writeRenewal(sentNanos);
        } finally {
            renewalTimeout.recordWrite(nowNanos() - sentNanos);
        }
        if (isClaimValid(previousSentNanos)) {
            lateRenewals.recordPunctualRenewal();
        } else if (!isFailing) {
            lateRenewals.recordLateRenewal(new LateRenewalLog.RenewalTimes(
                    Duration.ofNanos(startNanos - lastAttemptEndNanos),
                    Duration.ofNanos(sentNanos - startNanos),
                    Duration.ofNanos(nowNanos() - sentNanos)));
        }
    }

    private void writeRenewal(long sentNanos) throws SQLException {
        int epoch = lease.epoch();
        // An unchanged row proves that no other process has held the lease, even if the previous claim ends meanwhile.
        String renewed = table.renewIfUnchanged(writtenTimestamp, renewalTimeout.current());
        long proofSentNanos = sentNanos;
        if (renewed == null && isClaimValid(lastRenewalSentNanos)) {
            // The row may have been changed by a renewal whose response was lost. Until the previous claim ends, no
            // other node can have taken the row, so the UPDATE needs to match only this node's name.
            renewed = table.renewLease(renewalTimeout.current());
            proofSentNanos = lastRenewalSentNanos;
        }
        if (renewed == null) {
            giveUpLostLease();
        } else if (isClaimValid(proofSentNanos)) {
            recordRenewal(sentNanos, epoch, renewed);
        } else {
            // The renewal's response came after the lease could have expired, so the last_seen_active value that
            // was read back may have been written by another process with the same name.
            writtenTimestamp = UNKNOWN;
        }
    }

    /** Returns whether a successful write that was sent at the given time still entitles this node to lead. */
    private boolean isClaimValid(long sentNanos) {
        return nowNanos() - sentNanos < CLAIM_DURATION.toNanos();
    }

    private void giveUpLostLease() {
        lease.shortenTo(LeaderLease.DISTANT_PAST);
        isHeld = false;
        if (isClaimValid(lastRenewalSentNanos)) {
            LOG.warn("the lease of domain '{}' was taken from this node, or deleted, before it ran out", self.domain());
        } else {
            LOG.warn(
                    "the lease of domain '{}' could not be renewed for {} s, and its row is not as this process left it:"
                            + " this node waits as if another node held the lease",
                    self.domain(),
                    CLAIM_DURATION.toSeconds());
        }
    }

    private void tryAcquireLease() throws SQLException {
        LeaseRow row = table.readLease();
        if (row != null) {
            duplicateNames.recordLeaseRow(row, observation.recordLeaseRow(row, nowNanos()));
            if (view.holder() != null && (row.isReleased() || !row.holder().equals(view.holder()))) {
                // The successor must still reload the rules. If another node wins the released row, this node
                // reads the winner's name only with its next poll.
                handoverEndNanos = nowNanos() + POLL_INTERVAL.toNanos();
            }
        }
        view = new LeaseSnapshot(
                row == null || row.expired() ? null : row.holder(), nowNanos() + CLAIM_DURATION.toNanos());
        if (!isCandidate) {
            return;
        }
        long sentNanos = nowNanos();
        int epoch = lease.epoch();
        String taken = null;
        if (row == null) {
            taken = table.insertLease();
        } else if (observation.mayTakeOverLease(sentNanos)) {
            taken = table.takeOverLease(row);
        }
        if (taken == null) {
            return;
        }
        renewalTimeout.recordWrite(nowNanos() - sentNanos);
        observation.clearLastReadLeaseRow();
        claimFromNanos = sentNanos;
        if (row == null) {
            claimFromNanos += LeaseTable.LEASE_DURATION.toNanos();
            LOG.info(
                    "domain '{}' had no lease row: this node waits {} s before it leads, in case the row was"
                            + " deleted while another node was the leader",
                    self.domain(),
                    LeaseTable.LEASE_DURATION.toSeconds());
        }
        if (isClaimValid(sentNanos)) {
            isHeld = true;
            recordRenewal(sentNanos, epoch, taken);
        }
    }

    private void recordRenewal(long sentNanos, int epoch, String timestamp) {
        view = new LeaseSnapshot(self.serviceId(), nowNanos() + CLAIM_DURATION.toNanos());
        lastRenewalSentNanos = sentNanos;
        writtenTimestamp = timestamp;
        if (lease.isValidAt(nowNanos())) {
            lease.extendUntil(epoch, sentNanos + CLAIM_DURATION.toNanos());
        } else if (!isReloadingRules && sentNanos >= claimFromNanos) {
            // Reload the rules from MySQL before acting as leader, because the previous leader may have changed them.
            isReloadingRules = true;
            var _ = readRules.get().whenComplete((isRead, bug) -> {
                isReloadingRules = false;
                if (bug == null && isRead) {
                    lease.extendUntil(epoch, lastRenewalSentNanos + CLAIM_DURATION.toNanos());
                }
            });
        }
    }

    /**
     * Stops competing for the lease, and releases the lease row if this node holds it. The caller must have ended this
     * node's claim to leadership. Returns false if the release failed.
     */
    boolean withdrawCandidacy() {
        isCandidate = false;
        try {
            if (isHeld) {
                isHeld = false;
                table.releaseLease(writtenTimestamp);
            }
            return true;
        } catch (SQLException e) {
            LOG.warn("the lease was not released: {}", BackendErrors.describeError(e));
            return false;
        }
    }

    private long nowNanos() {
        return moments.now().nanos();
    }

    /**
     * Logs an error if another process renews the leader lease under this node's name, which means that two nodes are
     * configured with the same name. One unexpected write may be a delayed statement of this process, so the error is
     * logged at the third. Confined to the election thread.
     */
    static final class DuplicateNameDetector {
        private static final Logger LOG = LoggerFactory.getLogger(DuplicateNameDetector.class);
        private static final int WRITES_BEFORE_ERROR = 3;

        private final BackendNodeIdentity self;
        private int writes;

        DuplicateNameDetector(BackendNodeIdentity self) {
            this.self = self;
        }

        /**
         * Records a lease row that was read while this process does not hold the lease.
         *
         * @param hasChanged whether the row has changed since the previous read
         */
        void recordLeaseRow(LeaseRow row, boolean hasChanged) {
            if (!row.holder().equals(self.serviceId())) {
                writes = 0;
            } else if (hasChanged && ++writes == WRITES_BEFORE_ERROR) {
                LOG.error(
                        "another process leads domain '{}' under the name of this node, '{}'. This node does not lead meanwhile."
                                + " Each node needs a name of its own: set HttpAdvertise",
                        self.domain(),
                        self.serviceId());
            }
        }
    }

    /**
     * Decides when this node may take over another node's lease: when the lease was released, or when it has expired on
     * the backend's clock <em>and</em> has been unchanged for a full lease on this node's clock. A jump of the
     * backend's clock, or a failover to a server with another clock, therefore cannot create a second leader.
     *
     * <p>Confined to the election thread. Times are monotonic nanoseconds.
     */
    static final class TakeoverTimer {
        private final long leaseNanos;
        private @Nullable LeaseRow seen;
        private long sinceNanos;

        TakeoverTimer(Duration leaseDuration) {
            this.leaseNanos = leaseDuration.toNanos();
        }

        /**
         * Records the lease row that was just read.
         *
         * @param nowNanos a time after the query returned
         * @return whether the row has changed since the previous read
         */
        boolean recordLeaseRow(LeaseRow row, long nowNanos) {
            boolean first = seen == null;
            boolean hasChanged = !row.hasSameHolderAndTimestamp(seen);
            if (hasChanged) {
                sinceNanos = nowNanos;
            }
            seen = row;
            return hasChanged && !first;
        }

        boolean mayTakeOverLease(long nowNanos) {
            return seen != null && (seen.isReleased() || (seen.expired() && nowNanos - sinceNanos >= leaseNanos));
        }

        /** Discards the observed lease row, which is obsolete once this node has held the lease itself. */
        void clearLastReadLeaseRow() {
            seen = null;
        }
    }
}
