package dev.freno.bench;

/**
 * The response to an HTTP request, with its timing. Immutable.
 *
 * @param status the HTTP status, or 0 if no complete response arrived
 * @param body the response body, or the error message if the status is 0
 * @param wasSent whether the node may have received the request
 * @param sentNanos the {@link System#nanoTime()} before the first byte was sent
 * @param endNanos the time after the last byte arrived, or when the request failed
 */
public record TimedResponse(int status, String body, boolean wasSent, long sentNanos, long endNanos) {}
