/**
 * Serves the web page with its live data, and the manual.
 *
 * <p>For example, a browser opens {@code /events/stream} and first receives a full snapshot of all stores, apps, rules
 * and events. When the lag of one store then rises, the next message contains only that store. A follower fetches
 * stores and apps from the leader's {@code /now}, so the page looks the same on every node.
 */
@NullMarked
package dev.freno.server.features.live;

import org.jspecify.annotations.NullMarked;
