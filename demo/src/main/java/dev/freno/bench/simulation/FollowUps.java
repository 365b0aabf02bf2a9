package dev.freno.bench.simulation;

/** The later steps of incidents, such as the restart of a failed server. A general repair cancels them all. */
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
