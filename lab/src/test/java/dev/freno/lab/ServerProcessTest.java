package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerProcessTest {
    @TempDir
    private Path directory;

    private final class Script extends ServerProcess {
        Script() {
            super("script", 1);
        }

        @Override
        protected ChildProcess launch(int port) {
            return ChildProcess.start(List.of("/bin/sh", "-c", "sleep 600; :"), directory.resolve("log"));
        }

        @Override
        protected boolean isReady() {
            return isAlive();
        }
    }

    /**
     * Regression: freezing a server that was still in its startup shell also froze its watchdog, which then missed the
     * exit of this JVM.
     */
    @Test
    void freezingAServerDoesNotFreezeItsWatchdog() throws Exception {
        Script script = new Script();
        script.startWithoutWaiting();
        List<ProcessHandle> children = Eventually.eventually(
                "watcher and sleep",
                Eventually.DEFAULT_TIMEOUT,
                () -> ProcessHandle.of(script.pid()).orElseThrow().children().toList(),
                all -> all.size() == 2);
        try {
            script.freezeProcess();
            // A process changes its state only when it is next scheduled after the signal.
            Eventually.eventually("a stopped shell", () -> state(script.pid()).equals("T"));
            for (ProcessHandle child : children) {
                assertThat(state(child.pid())).isNotEqualTo("T");
            }
            script.resumeProcess();
            assertThat(script.shouldBeRunning()).isTrue();
        } finally {
            script.kill();
            children.forEach(ProcessHandle::destroyForcibly);
        }
        assertThat(script.isAlive()).isFalse();
        assertThat(script.shouldBeRunning()).isFalse();
    }

    /** Returns the process state from {@code /proc}: {@code T} for a process that a signal has stopped. */
    private static String state(long pid) throws Exception {
        return Files.readString(Path.of("/proc/" + pid + "/stat")).replaceAll("(?s).*\\) (\\S).*", "$1");
    }
}
