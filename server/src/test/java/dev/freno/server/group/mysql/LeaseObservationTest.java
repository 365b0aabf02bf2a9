package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.group.mysql.LeaseElection.TakeoverTimer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeaseObservationTest {
    private static final long SECOND = 1_000_000_000;
    private static final LeaseRow LIVE = new LeaseRow("a:1", "2026-01-01 00:00:10", false);
    private static final LeaseRow EXPIRED = new LeaseRow("a:1", "2026-01-01 00:00:10", true);

    private final TakeoverTimer observation = new TakeoverTimer(Duration.ofSeconds(5));

    @Test
    void leaseCannotBeTakenBeforeItsRowWasRead() {
        assertThat(observation.mayTakeOverLease(100 * SECOND)).isFalse();
    }

    @Test
    void expiredLeaseCanBeTakenOnlyAfterObservingItForALeaseDuration() {
        observation.recordLeaseRow(EXPIRED, SECOND);
        assertThat(observation.mayTakeOverLease(6 * SECOND - 1)).isFalse();
        assertThat(observation.mayTakeOverLease(6 * SECOND)).isTrue();
    }

    @Test
    void unexpiredLeaseCanNeverBeTaken() {
        observation.recordLeaseRow(LIVE, 0);
        observation.recordLeaseRow(LIVE, 100 * SECOND);
        assertThat(observation.mayTakeOverLease(100 * SECOND)).isFalse();
    }

    @Test
    void observationTimeCountsFromTheFirstReadOfTheLatestRenewal() {
        observation.recordLeaseRow(LIVE, SECOND);
        observation.recordLeaseRow(EXPIRED, 7 * SECOND);
        assertThat(observation.mayTakeOverLease(7 * SECOND)).isTrue();
    }

    @Test
    void renewalOrANewLeaseHolderRestartsTheObservationTime() {
        observation.recordLeaseRow(EXPIRED, 0);
        observation.recordLeaseRow(new LeaseRow("a:1", "2026-01-01 00:00:11", true), 4 * SECOND);
        assertThat(observation.mayTakeOverLease(8 * SECOND)).isFalse();
        observation.recordLeaseRow(new LeaseRow("b:1", "2026-01-01 00:00:11", true), 8 * SECOND);
        assertThat(observation.mayTakeOverLease(12 * SECOND)).isFalse();
        assertThat(observation.mayTakeOverLease(13 * SECOND)).isTrue();
    }

    @Test
    void releasedLeaseCanBeTakenImmediately() {
        observation.recordLeaseRow(new LeaseRow("", "1970-01-01 00:00:01", true), 0);
        assertThat(observation.mayTakeOverLease(0)).isTrue();
    }

    @Test
    void leaseCannotBeTakenAfterTheObservationIsCleared() {
        observation.recordLeaseRow(EXPIRED, 0);
        observation.clearLastReadLeaseRow();
        assertThat(observation.mayTakeOverLease(100 * SECOND)).isFalse();
    }
}
