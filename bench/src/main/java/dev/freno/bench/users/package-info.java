/**
 * Measures how a bulk job affects the latency of an application on the same primary.
 * {@link dev.freno.bench.users.LatencyExperiment} generates the load, a {@link dev.freno.bench.users.Contender} runs the job, and
 * the other classes produce tables and charts.
 *
 * <p>For example, if the application's p95 is 4 ms without a job and 6 ms beside {@code freno change}, the report has a ratio
 * of 1.5. It then compares freno's rows per second with those of the loop whose fixed sleep also leads to 6 ms.
 */
@NullMarked
package dev.freno.bench.users;

import org.jspecify.annotations.NullMarked;
