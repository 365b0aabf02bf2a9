package dev.freno.bench.users;

import java.util.Locale;

/**
 * The measurements of one benchmark run, that is, of one pacing strategy in one round. The users' latencies p50, p95
 * and p99 are in milliseconds.
 *
 * @param rows the rows that the bulk job changed per second
 * @param busy the average number of busy sessions
 * @param lag the highest replication lag, in seconds
 * @param others the number of processors that unrelated programs used
 */
public record RunResult(double rows, double p50, double p95, double p99, double busy, double lag, double others) {
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%,.0f rows/s, users' p50 %.1f ms, p95 %.1f ms, p99 %.1f ms, %.1f sessions busy, replica %.1f s behind, other programs: %.1f processors",
                rows,
                p50,
                p95,
                p99,
                busy,
                lag,
                others);
    }
}
