package dev.freno.cli.change.pace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JobSessionFilterTest {
    /** Regression: jobs on an idle MariaDB took each other for the application, and paused for most of their time. */
    @Test
    void twoJobsBesideAConstantThreadDoNotVaryTheCountButAnApplicationDoes() {
        JobSessionFilter filter = new JobSessionFilter();
        assertThat(Stream.of(1, 3, 2, 3, 1, 7).map(running -> filter.subtractJobs(running, () -> 2)))
                .containsExactly(1, 1, 1, 1, 1, 5);
    }
}
