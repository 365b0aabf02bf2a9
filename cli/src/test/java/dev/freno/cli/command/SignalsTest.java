package dev.freno.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** "freno config reload" ran the program {@code kill}, which small systems and the container image do not have. */
class SignalsTest {
    private static final int ENDED_BY_SIGHUP = 128 + 1;

    @Test
    void sighupReachesTheProcess() throws IOException, InterruptedException {
        // Resets the handler, because nohup and some test runners start the JVM with SIGHUP ignored.
        Process process = new ProcessBuilder("env", "--default-signal=HUP", "cat").start();
        try {
            // Once cat has copied a byte, env has reset the signal.
            process.getOutputStream().write('x');
            process.getOutputStream().flush();
            assertThat(process.getInputStream().read()).isEqualTo('x');

            Signals.sendSighup(process.pid());

            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isEqualTo(ENDED_BY_SIGHUP);
            assertThatThrownBy(() -> Signals.sendSighup(process.pid()))
                    .hasMessageContaining("no process " + process.pid());
        } finally {
            process.destroyForcibly();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 0, 1L << 32})
    void sighupToAProcessGroupOrAllProcessesIsRefused(long process) {
        assertThatThrownBy(() -> Signals.sendSighup(process)).hasMessageContaining("no process " + process);
    }
}
