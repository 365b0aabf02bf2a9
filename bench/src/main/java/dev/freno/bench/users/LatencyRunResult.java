package dev.freno.bench.users;

import java.util.Locale;

/**
 * The measurements of one benchmark run, that is, of one pacing strategy in one round. The users' latencies p50, p95
 * and p99 are in milliseconds.
 *
 * @param rowsPerSecond the rows that the bulk job changed per second
 * @param busySessions the average number of busy sessions
 * @param lag the highest replication lag, in seconds
 * @param otherProgramsCpu the number of processors that unrelated programs used
 */
public record LatencyRunResult(
        double rowsPerSecond,
        double p50,
        double p95,
        double p99,
        double busySessions,
        double lag,
        double otherProgramsCpu) {
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%,.0f rows/s, users' p50 %.1f ms, p95 %.1f ms, p99 %.1f ms, %.1f sessions busy, replica %.1f s behind, other programs: %.1f processors",
                rowsPerSecond,
                p50,
                p95,
                p99,
                busySessions,
                lag,
                otherProgramsCpu);
    }
}
