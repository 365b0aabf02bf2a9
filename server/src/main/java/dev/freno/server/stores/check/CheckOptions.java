package dev.freno.server.stores.check;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a check that do not affect its verdict.
 *
 * @param waitTime how long the client waits for the check to be allowed
 * @param worker the worker that asks for a turn; null in a plain check
 * @param isDone whether the worker only ends its turn
 */
public record CheckOptions(Duration waitTime, @Nullable String worker, boolean isDone) {}
