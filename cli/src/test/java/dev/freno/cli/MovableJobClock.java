package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The clock of each {@code freno change} that is started in a directory while this object is open. The clock stands still
 * until the test moves it.
 */
final class MovableJobClock implements AutoCloseable {
    private static final Duration RUN_TIME = Duration.ofHours(100);

    /** The time limit that {@link #expireRunTime} reaches. */
    static final String RUN_TIME_FLAG = "--run-time=" + RUN_TIME.toHours() + "h";

    private static final String FILE_NAME = "job-clock";
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(30);

    private final File file;

    MovableJobClock(Path directory) {
        try {
            file = Files.createFile(directory.resolve(FILE_NAME)).toFile();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the JVM options for a process with this working directory; none if the directory has no movable clock. */
    static List<String> jvmOptions(Path directory) {
        return Files.exists(directory.resolve(FILE_NAME)) ? List.of("-Dfreno.test.clockFile=" + FILE_NAME) : List.of();
    }

    /** Lets the job print one progress line after the other, until its output contains the text. */
    void advanceUntilPrinted(FrenoProcess job, String text) {
        Eventually.eventually(Eventually.DEFAULT_TIMEOUT, () -> {
            advance(PROGRESS_INTERVAL);
            assertThat(job.logs()).contains(text);
        });
    }

    void expireRunTime() {
        advance(RUN_TIME);
    }

    void advance(Duration time) {
        assertThat(file.setLastModified(file.lastModified() + time.toMillis())).isTrue();
    }

    @Override
    public void close() {
        assertThat(file.delete()).isTrue();
    }
}
