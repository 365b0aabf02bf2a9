/**
 * Measures how a bulk job affects the latency of an application on the same primary.
 * {@link dev.freno.bench.users.LatencyExperiment} generates the load, {@link dev.freno.bench.users.JobPacing} paces the job, and
 * the other classes produce tables and charts.
 *
 * <p>For example, if the application's p95 is 2 ms without a job, and 6 ms beside a job that sleeps 20 ms between
 * chunks, the chart shows that pacing at a latency ratio of 3, above the job's rows per second.
 */
@NullMarked
package dev.freno.bench.users;

import org.jspecify.annotations.NullMarked;
