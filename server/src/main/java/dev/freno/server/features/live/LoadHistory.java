package dev.freno.server.features.live;

import dev.freno.core.time.Moment;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.stores.check.Refusal;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The worst load of a store in each {@link #STEP} of the last quarter of an hour. For one thread. */
final class LoadHistory {
    private static final long NANOS_PER_MILLI = 1_000_000;

    static final Duration STEP = Duration.ofSeconds(5);

    private static final int STEPS = (int) Duration.ofMinutes(15).dividedBy(STEP);

    /** The newest last; NaN where there was no value. */
    private final float[] loads = new float[STEPS];

    private long step;
    private int known;
    private float worst = Float.NEGATIVE_INFINITY;
    private long refusesSinceNanos = Refusal.NEVER;
    private long refusesSinceMillis;

    LoadHistory(long nowMillis) {
        step = nowMillis / STEP.toMillis();
    }

    /**
     * Takes note of how the store is.
     *
     * @param load NaN where it has no value
     */
    void add(long nowMillis, float load) {
        long now = nowMillis / STEP.toMillis();
        // The wall clock may have been put back: then this step goes on.
        for (long missing = Math.min(now - step, STEPS); missing > 0; missing--) {
            System.arraycopy(loads, 1, loads, 0, STEPS - 1);
            loads[STEPS - 1] = worst == Float.NEGATIVE_INFINITY ? Float.NaN : worst;
            known = Math.min(known + 1, STEPS);
            worst = Float.NEGATIVE_INFINITY;
        }
        step = now;
        worst = Math.max(worst, load); // NaN where one of them is
    }

    /** Since when the store refuses writes, wall clock: the same for as long as it does, also if the clock is put right. Null if it takes them. */
    @Nullable Long sinceMillis(Refusal refusal, Moment now) {
        long since = refusal.sinceNanos();
        if (since != refusesSinceNanos && since != Refusal.NEVER) {
            refusesSinceMillis = now.epochMillis() - (now.nanos() - since) / NANOS_PER_MILLI;
        }
        refusesSinceNanos = since;
        return since == Refusal.NEVER ? null : refusesSinceMillis;
    }

    /** How many steps have ended since 1970. */
    long step() {
        return step;
    }

    /** The load of the last step that has ended; NaN where there is none. */
    double last() {
        return known == 0 ? Double.NaN : rounded(loads[STEPS - 1]);
    }

    void put(JsonWriter json) {
        json.openArray("Past");
        for (int i = STEPS - known; i < STEPS; i++) {
            json.add(Float.isNaN(loads[i]) ? null : rounded(loads[i]));
        }
        json.closeArray().put("PastTo", step * STEP.toMillis());
    }

    private static double rounded(float load) {
        return Math.rint(load * 100) / 100;
    }
}
