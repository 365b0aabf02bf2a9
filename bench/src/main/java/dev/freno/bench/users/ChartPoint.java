package dev.freno.bench.users;

/**
 * One point in the benchmark's chart: the bulk job's throughput and the users' latency under one pacing strategy, such
 * as a fixed sleep. Latencies are the users' p95 divided by their p95 without a bulk job.
 *
 * @param rows the median, over the rounds, of the rows that the job changed per second
 * @param latency the median latency ratio of the rounds
 * @param low the lower quartile of the latency ratio
 * @param high the upper quartile of the latency ratio
 */
record ChartPoint(JobPacing pacing, double rows, double latency, double low, double high) {}
