package dev.freno.server.http.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ResponseMemoryBudgetTest {
    private static final int MEGABYTE = 1 << 20;

    private final ResponseMemoryBudget unsent = new ResponseMemoryBudget();

    @Test
    void exhaustedBudgetRefusesLargeBodiesUntilMemoryIsReleased() {
        int taken = 0;
        while (unsent.tryReserve(MEGABYTE)) {
            taken++;
        }
        assertThat(taken).isEqualTo(32);
        assertThat(unsent.tryReserve(ResponseMemoryBudget.MAX_SMALL_BODY_BYTES)).isTrue();
        unsent.release(ResponseMemoryBudget.MAX_SMALL_BODY_BYTES);
        unsent.release(MEGABYTE);
        assertThat(unsent.tryReserve(MEGABYTE)).isTrue();
        assertThat(unsent.reservedBytes()).isEqualTo(ResponseMemoryBudget.MAX_BYTES);
    }

    @Test
    void emptyBudgetAdmitsOneBodyOfAnySize() {
        assertThat(unsent.tryReserve(100 * MEGABYTE)).isTrue();
        assertThat(unsent.tryReserve(MEGABYTE)).isFalse();
    }
}
