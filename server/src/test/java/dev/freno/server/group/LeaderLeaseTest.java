package dev.freno.server.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LeaderLeaseTest {
    private final LeaderLease lease = new LeaderLease();

    @BeforeEach
    void elect() {
        lease.begin(LeaderLease.DISTANT_PAST);
    }

    @Test
    void leaseIsInvalidBeforeItsFirstRenewal() {
        assertThat(lease.isValidAt(0)).isFalse();
    }

    @Test
    void renewedLeaseIsValidUntilItsDeadline() {
        lease.extendUntil(lease.epoch(), 100);

        assertThat(lease.isValidAt(99)).isTrue();
        assertThat(lease.isValidAt(100)).isFalse();
    }

    @Test
    void lateOlderRenewalDoesNotShortenTheLease() {
        lease.extendUntil(lease.epoch(), 100);
        lease.extendUntil(lease.epoch(), 50);

        assertThat(lease.isValidAt(99)).isTrue();
    }

    @Test
    void endedLeaseIsInvalidImmediately() {
        lease.extendUntil(lease.epoch(), 100);
        lease.end();

        assertThat(lease.isValidAt(0)).isFalse();
    }

    @Test
    void renewalRequestedBeforeTheLeaseEndedIsIgnored() {
        int before = lease.epoch();
        lease.end();
        lease.extendUntil(before, 100);

        assertThat(lease.isValidAt(0)).isFalse();
    }

    /** Ratis still reports a node as the leader for a while after its log has failed. */
    @Test
    void renewalOfAPermanentlyEndedLeaseIsIgnored() {
        lease.endPermanently();
        lease.extendUntil(lease.epoch(), 100);

        assertThat(lease.isValidAt(0)).isFalse();
    }

    @Test
    void leaseIsInvalidUntilThePreviousLeadersLeaseHasExpired() {
        lease.begin(50);
        lease.extendUntil(lease.epoch(), 100);

        assertThat(lease.isValidAt(49)).isFalse();
        assertThat(lease.isValidAt(50)).isTrue();
    }

    @Test
    void renewalIsIgnoredWhileTheNodeIsNotElected() {
        lease.end();
        lease.extendUntil(lease.epoch(), 100);

        assertThat(lease.isValidAt(0)).isFalse();
        assertThat(lease.acceptsRenewals()).isFalse();
    }

    /** A single node has a long lease, which becomes unsafe as soon as another node may become a voter. */
    @Test
    void shorteningTheLeaseAlsoInvalidatesRenewalsInFlight() {
        int before = lease.epoch();
        lease.extendUntil(before, 1000);
        lease.shortenTo(100);
        lease.extendUntil(before, 1000);

        assertThat(lease.isValidAt(99)).isTrue();
        assertThat(lease.isValidAt(100)).isFalse();
        lease.extendUntil(lease.epoch(), 200);
        assertThat(lease.isValidAt(199)).isTrue();
    }

    @Test
    void suspendedLeaseIsInvalidUntilResumedAndRenewed() {
        lease.extendUntil(lease.epoch(), 100);

        assertThat(lease.suspend()).isTrue();
        assertThat(lease.suspend()).isFalse();
        lease.extendUntil(lease.epoch(), 100);
        assertThat(lease.isValidAt(0)).isFalse();

        lease.resume();
        assertThat(lease.isValidAt(0)).isFalse();
        lease.extendUntil(lease.epoch(), 100);
        assertThat(lease.isValidAt(0)).isTrue();
    }

    @Test
    void permanentlyEndedLeaseCannotBeStartedAgain() {
        lease.endPermanently();
        lease.begin(LeaderLease.DISTANT_PAST);
        lease.extendUntil(lease.epoch(), 100);

        assertThat(lease.isValidAt(0)).isFalse();
    }
}
