/**
 * Finds the speed at which a job does not slow down the application on the primary.
 *
 * <p>At a given rate of requests, the number of the application's active sessions is proportional to its latency, and every
 * account can read that number. {@link dev.freno.server.net.SessionCounter} reads it before each chunk's commit and
 * during each longer pause, and {@link dev.freno.cli.change.pace.SpeedController} turns the samples into pauses.
 *
 * <p>For example, 2 sessions are active on average while the job pauses, so the controller tolerates about 0.3 more. During
 * a chunk, 3.2 are active. The average over time is 2.3 if the job works a quarter of the time, so the job settles at a pause
 * of 150 ms after each chunk of 50 ms.
 */
@NullMarked
package dev.freno.cli.change.pace;

import org.jspecify.annotations.NullMarked;
