package dev.freno.bench.users;

import java.util.Locale;

/**
 * The measurements of one contender in one round. The application's latencies are in milliseconds, and 0 on an idle server.
 *
 * @param startSeconds the time from the start of the job until its first commit
 * @param rowsPerSecond the rows that the job has changed in a second, after its first commit
 * @param otherProgramsCpu the number of processors that unrelated programs have used
 */
public record LatencyRunResult(
        double startSeconds, double rowsPerSecond, double p50, double p95, double p99, double otherProgramsCpu) {
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "first commit after %.1f s, %,.0f rows/s; p50 %.1f, p95 %.1f, p99 %.1f ms; other programs: %.1f processors",
                startSeconds,
                rowsPerSecond,
                p50,
                p95,
                p99,
                otherProgramsCpu);
    }
}
