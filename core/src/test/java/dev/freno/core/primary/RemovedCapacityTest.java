package dev.freno.core.primary;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the guess after a reload that leaves a store without a capacity. */
class RemovedCapacityTest {
    private final PrimaryGate gate = new PrimaryGate();
    private double now;

    /** Regression: the CPU query was compared with the usual time of SHOW PROCESSLIST, and so held the turns. */
    @ParameterizedTest
    @CsvSource({"8, false", "0, true"})
    void slowerQueryIsAShortageOfCoresOnlyIfTheSameQueryWasQuickBefore(int capacityBefore, boolean isShortage) {
        gate.setCapacity(capacityBefore);
        for (int count = 0; count < 600; count++) {
            gate.recordCount(new Count(count % 5, 0, 0, 0.001), ++now);
        }

        gate.setCapacity(0);
        for (int count = 0; count < 20; count++) {
            now += 0.05;
            gate.recordCount(new Count(6, 4, 4, 0.02), now);
        }
        gate.requestRoom(new Demand(new ChunkTrial(false), 4, false, 4), now);

        assertThat(gate.holdReason(now) == HoldReason.CORES).isEqualTo(isShortage);
    }
}
