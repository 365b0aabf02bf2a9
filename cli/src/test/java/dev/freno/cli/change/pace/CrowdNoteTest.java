package dev.freno.cli.change.pace;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.change.pace.SimulatedPrimary.Job;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Regression: on a server with 96 cores, a job had a sixth of its speed, and no message named the limit of 20 sessions. */
class CrowdNoteTest {
    @ParameterizedTest
    @CsvSource({"96, 0.35, 0, true", "96, 0.1, 0, false", "2, 0.6, 0, false", "96, 0.1, 30, false"})
    void noteIsDueOnlyBesideMoreThanTwentyWorkingSessions(
            int cores, double utilisation, int waitingSessions, boolean isDue) {
        SimulatedPrimary primary = new SimulatedPrimary(1, cores, _ -> utilisation);
        primary.poolSize = 80;
        primary.waitingSessions = waitingSessions;
        Job job = primary.startControlledJob();

        primary.runFor(7);

        assertThat(job.controller.isSlowedByCrowd()).isEqualTo(isDue);
    }

    @Test
    void singleSampleOfABurstCausesNoNote() {
        SpeedController controller = new SpeedController(1);

        controller.recordSampleInChunk(60, Duration.ofMinutes(1));

        assertThat(controller.isSlowedByCrowd()).isFalse();
    }

    /** With {@code --max-busy} above the size of the pool, the job would run at full speed during the overload. */
    @Test
    void exhaustedPoolCausesNoNote() {
        SimulatedPrimary primary = new SimulatedPrimary(1, 4, _ -> 0.3);
        primary.poolSize = 30;
        Job job = primary.startControlledJob();

        primary.stallFor(10);
        for (int step = 0; step < 100; step++) {
            primary.runFor(0.1);
            assertThat(job.controller.isSlowedByCrowd()).isFalse();
        }

        assertThat(job.controller.speed()).isEqualTo(SpeedController.MIN_SPEED);
    }

    @Test
    void noteNamesTheLimitAndAFlagThatTheJobAccepts() {
        assertThat(CrowdNote.describe(false)).contains("more than 20 active sessions", "--max-busy");
        assertThat(CrowdNote.describe(true))
                .contains("more than 20 active sessions", "capacity", "--ignore load")
                .doesNotContain("--max-busy");
    }
}
