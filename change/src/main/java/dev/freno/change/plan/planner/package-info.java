/**
 * Builds the {@code ChangePlan} of a job: its statements, whether it needs a key list, and whether it is safe to
 * repeat. {@code JobPlanner.plan} is the entry point, and runs the checks first.
 */
@NullMarked
package dev.freno.change.plan.planner;

import org.jspecify.annotations.NullMarked;
