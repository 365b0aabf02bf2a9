/**
 * The Java client, which checks with a freno service whether an app may write to a store now. Start with
 * {@link dev.freno.client.Freno}.
 *
 * <p>The client uses only freno's public HTTP API. For example, before each chunk of the app "archiver" it sends
 * {@code GET /check/archiver/mysql/main1?worker=ID&wait=1000ms}. The server responds as soon as it is that worker's
 * turn, and status 200 allows the write. After status 429, the client repeats the check. The client uses GET
 * rather than HEAD, because the body gives the reason and shows how close the store is to its threshold.
 */
@NullMarked
package dev.freno.client;

import org.jspecify.annotations.NullMarked;
