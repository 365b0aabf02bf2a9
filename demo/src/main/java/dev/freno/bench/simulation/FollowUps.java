package dev.freno.bench.simulation;

/**
 * Schedules the later steps of simulated incidents, such as the restart of a failed server. All pending steps are
 * cancelled when a round of incidents ends and everything is repaired.
 */
final class FollowUps {
    private final World world;
    private int cancellations;

    FollowUps(World world) {
        this.world = world;
    }

    void after(int millis, Runnable step) {
        int cancellationsBefore = cancellations;
        world.scheduler.after(millis * World.MILLI, () -> {
            if (cancellations == cancellationsBefore) {
                step.run();
            }
        });
    }

    void cancelAll() {
        cancellations++;
    }
}
