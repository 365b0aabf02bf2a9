package dev.freno.server.stores.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class StoreDemandTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long MINUTE = 60 * SECOND;

    private final StoreDemand demand = new StoreDemand();

    @Test
    void storeIsAskedFromACheckUntilTheIdleTimeout() {
        assertThat(demand.level(MINUTE, SECOND)).isEqualTo(DemandLevel.WATCHED);
        demand.recordCheck();
        assertThat(demand.level(MINUTE, SECOND)).as("before the timer").isEqualTo(DemandLevel.ASKED);

        demand.runTimer(SECOND);
        assertThat(demand.level(MINUTE, MINUTE)).isEqualTo(DemandLevel.ASKED);
        assertThat(demand.level(MINUTE, MINUTE + SECOND)).isEqualTo(DemandLevel.WATCHED);
    }

    @Test
    void storeIsPacedForTenSecondsAfterARequestForTheLoad() {
        demand.assumeCheckAt(SECOND);
        demand.recordRequestForLoad(SECOND);
        assertThat(demand.level(MINUTE, 10 * SECOND)).isEqualTo(DemandLevel.PACED);
        assertThat(demand.level(MINUTE, 11 * SECOND)).isEqualTo(DemandLevel.ASKED);
    }

    /** After a GET check, the replica was not probed for half a second, so the job's first batch caused a refusal. */
    @Test
    void firstWritesOfAJobAreNewAlsoAfterARequestForTheLoad() {
        demand.recordRequestForLoad(SECOND);
        assertThat(demand.recordWrites(SECOND + 1)).isTrue();
        assertThat(demand.recordWrites(2 * SECOND)).isFalse();
    }

    @Test
    void onlyTheFirstCheckAfterAQuietTimeHastensTheTimers() {
        AtomicInteger calls = new AtomicInteger();
        demand.setFirstCheckCallback(calls::incrementAndGet);
        demand.recordCheck();
        demand.runTimer(SECOND);
        demand.recordCheck();
        demand.runTimer(2 * SECOND);
        assertThat(calls).hasValue(1);

        demand.runTimer(MINUTE);
        assertThat(demand.isBusy()).isFalse();
        demand.recordCheck();
        assertThat(calls).hasValue(2);
    }
}
