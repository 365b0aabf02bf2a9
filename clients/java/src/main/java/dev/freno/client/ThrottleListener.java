package dev.freno.client;

import java.time.Duration;

/**
 * Receives the throttling events of a {@link Freno} client. Methods are called from any thread, also concurrently, and
 * must return quickly because they delay permissions. Exceptions are logged and otherwise ignored.
 */
public interface ThrottleListener {

    /**
     * Called when freno refuses a check. While an app is waiting, the call repeats every few seconds. Waiting for a turn
     * is no refusal.
     */
    default void refused(Answer answer) {}

    /**
     * Called when an app receives permission to write after having to wait.
     *
     * @param time the duration of the wait
     * @param why the last refusal, or a writable answer if the app only waited for its {@linkplain Answer#isTurn turn},
     *     or paused because a store was near its threshold
     */
    default void waited(Duration time, Answer why) {}

    /** Called when a check fails because no freno node responded, or because the group has no leader. */
    default void failed(Answer answer) {}

    /**
     * Called when freno responds again after an outage.
     *
     * @param outage the duration of the outage
     */
    default void recovered(Duration outage) {}
}
