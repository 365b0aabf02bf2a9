package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class JvmWarmupCommandTest {
    /** Regression: the training run got one port twice and failed, which left the build without class archives. */
    @Test
    void freePortsDiffer() throws IOException {
        assertThat(JvmWarmupCommand.findFreePorts(400)).hasSize(400).doesNotHaveDuplicates();
    }
}
