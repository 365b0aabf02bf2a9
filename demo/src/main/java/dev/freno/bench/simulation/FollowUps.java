package dev.freno.bench.simulation;

/** What is to happen to a {@link World} after a while, unless all is put in order by then. */
final class FollowUps {
    private final World world;
    /** Changes when all is put in order. */
    private int era;

    FollowUps(World world) {
        this.world = world;
    }

    int chance(int bound) {
        return world.random.nextInt(bound);
    }

    void later(int millis, Runnable what) {
        int planned = era;
        world.turns.in(millis * World.MILLI, () -> {
            if (era == planned) {
                what.run();
            }
        });
    }

    void forget() {
        era++;
    }
}
