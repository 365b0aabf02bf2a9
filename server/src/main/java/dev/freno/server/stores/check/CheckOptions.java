package dev.freno.server.stores.check;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a check that do not affect its verdict.
 *
 * @param waitTime how long the client waits for the check to be allowed
 * @param worker the worker that asks for a turn; null in a plain check
 * @param isDone whether the worker only ends its turn
 * @param isSelfPaced whether the worker pauses for the application by itself, as {@code freno change} does
 */
public record CheckOptions(Duration waitTime, @Nullable String worker, boolean isDone, boolean isSelfPaced) {
    public CheckOptions(Duration waitTime, @Nullable String worker, boolean isDone) {
        this(waitTime, worker, isDone, false);
    }
}
