package dev.freno.core.turn;

import java.util.Collection;

/**
 * Divides the replicas' time between apps, by giving their windows different {@linkplain Target targets}. The primary
 * does not count bytes for each app, so an app's work is estimated from the duration of its turns.
 * Scene: {@code appsWithShortAndLongChunksShareTheReplicaEvenly}.
 */
final class Shares {
    static final double APP_HEADROOM = 0.33;

    /** Above the target of any app, so the store's window matters only if even one turn for each app is too much. */
    static final double STORE_HEADROOM = 0.5;

    /** The factor by which the headroom of an app can lie above or below {@link #APP_HEADROOM}. */
    private static final double MAX_BIAS = 1.4;

    /** A longer turn often includes time in which its worker computes, which costs the replicas nothing. */
    private static final double MAX_WORK = 0.1;

    /** The work that is assumed for a turn of an app whose workers never end their turns. */
    private final double averageWorkPerTurn;

    private final double averageWorkInFlight;

    Shares(Collection<AppTurns> apps) {
        averageWorkPerTurn = apps.stream()
                .filter(app -> app.timeout.meanRunTime() > 0)
                .mapToDouble(this::workPerTurn)
                .average()
                .orElse(1);
        averageWorkInFlight =
                apps.stream().mapToDouble(this::workInFlight).average().orElse(1);
    }

    /** An app with less work in flight than the average gets a higher target, so its window grows while others shrink. */
    double headroomOf(AppTurns app) {
        double bias = Math.clamp(Math.sqrt(averageWorkInFlight / workInFlight(app)), 1 / MAX_BIAS, MAX_BIAS);
        return APP_HEADROOM * (app.isLowPriority ? 1 / MAX_BIAS : bias);
    }

    private double workInFlight(AppTurns app) {
        return app.inFlight() * workPerTurn(app);
    }

    private double workPerTurn(AppTurns app) {
        return app.timeout.meanRunTime() > 0 ? Math.min(app.timeout.meanRunTime(), MAX_WORK) : averageWorkPerTurn;
    }
}
