package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ProcessUsageTest {
    private static final long OWN = ProcessHandle.current().pid();

    @Test
    void cpuTimeAndMemoryOfTheOwnProcessArePlausible() throws IOException {
        assertThat(ProcessUsage.cpuTime(OWN)).isPositive();
        assertThat(ProcessUsage.readProcStatusField(OWN, "VmRSS")).isGreaterThan(1_000);
    }

    @Test
    void cpuTimeOfOtherProcessesIsPositive() throws IOException {
        assertThat(ProcessUsage.cpuTimeOfOtherProcesses()).isPositive();
    }
}
