package dev.freno.cli.jobcommands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.cli.FrenoProcess;
import dev.freno.lab.Eventually;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PausableProcessTest {
    private final AtomicLong clock = new AtomicLong();

    /** After Ctrl-C, psql went on writing however far the replicas were behind. */
    @Test
    void commandThatSurvivesCtrlCCanBePausedAgainAfterAGracePeriod() throws Exception {
        try (PausableProcess process = PausableProcess.start(List.of("sleep", "600"), clock::get, "/bin/sh")) {
            process.pause();
            process.resumeForCtrlC();
            boolean isHeldAtOnce = isHeldAgain(process);
            clock.addAndGet(PausableProcess.AFTER_INTERRUPT.toNanos());
            boolean isHeldLater = isHeldAgain(process);
            process.terminate("KILL");

            assertThat(isHeldAtOnce).as("it can end").isFalse();
            assertThat(isHeldLater).isTrue();
        }
    }

    /** If freno was killed just after it had paused its command, the command stayed stopped with all of its locks. */
    @Test
    void commandIsTerminatedIfFrenoIsKilledWhilePausingIt() throws Exception {
        String shell = FrenoProcess.PROJECT
                .resolve("cli/src/test/resources/dev/freno/cli/jobcommands/shell-of-killed-freno")
                .toString();
        try (PausableProcess process = PausableProcess.start(List.of("sleep", "600"), clock::get, shell)) {
            process.pause();

            assertThat(process.awaitExit(Eventually.DEFAULT_TIMEOUT)).isTrue();
            assertThat(process.awaitExitCode()).as("ended by SIGTERM").isEqualTo(128 + 15);
        }
    }

    /**
     * Regression: freno reported that the command could not be run, but left the command running without its guard
     * shell.
     */
    @Test
    void commandIsNotStartedIfTheGuardShellIsMissing() {
        assertThatThrownBy(() -> PausableProcess.start(List.of("/none/command"), clock::get, "/none/sh"))
                .as("of two programs that cannot be started, the first")
                .hasMessageContaining("/none/sh");
    }

    /** A command had the locale that the launcher sets for Java, and wrote in another encoding. */
    @Test
    void childCommandGetsTheUsersOriginalLocale() {
        Map<String, String> environment = new HashMap<>(Map.of("LC_ALL", "C.UTF-8"));
        PausableProcess.restoreLocale(environment, null);
        assertThat(environment).as("the launcher has changed nothing").containsEntry("LC_ALL", "C.UTF-8");
        PausableProcess.restoreLocale(environment, "de_DE");
        assertThat(environment).containsEntry("LC_ALL", "de_DE");
        PausableProcess.restoreLocale(environment, "");
        assertThat(environment).isEmpty();
    }

    private static boolean isHeldAgain(PausableProcess process) {
        process.pause();
        return process.isPaused();
    }
}
