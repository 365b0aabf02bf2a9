package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Function;

/** Runs a {@code freno change} that must wait until its {@code --run-time} is over. */
final class HeldJob {
    private HeldJob() {}

    /**
     * Returns the output of the first run that reports the wait. On a busy machine, the run time can be over before the
     * job has waited, so each further run gets four times as long.
     *
     * @param start starts the job with the given {@code --run-time} flag
     */
    static String runUntilItReports(String wait, Function<String, FrenoProcess> start) {
        String output = "";
        for (int seconds = 4; seconds <= 64 && !output.contains(wait); seconds *= 4) {
            try (FrenoProcess job = start.apply("--run-time=" + seconds + "s")) {
                assertThat(job.awaitExit()).as(job.err()).isZero();
                output = job.out();
            }
            assertThat(output).doesNotContain("Done: ");
        }
        assertThat(output).contains(wait);
        return output;
    }
}
