package dev.freno.core.primary;

/** Why a primary without a capacity has no room for another turn. */
public enum HoldReason {
    /** The turn may start. */
    NONE,
    /** The application has so many sessions that its requests seem to queue. */
    QUEUE,
    /** The node's own query waits for a CPU core, so the application's statements probably wait, too. */
    CORES,
    /** The application has or just had far more sessions than usual, so the turns start one by one. */
    SURGE,
    /** As many turns run as the application has tolerated so far. */
    LIMIT,
    /** All turns pause, so that a count shows the sessions without chunks. */
    PAUSE
}
