/**
 * Events that inform operators about a node and its stores, through the log and the features. No decision about a check
 * depends on an event.
 *
 * <p>For example, when the probes of a replica begin to fail, its store publishes
 * {@link dev.freno.server.events.Event.HostProbeFailed}. The {@link dev.freno.server.events.EventBus} logs a warning,
 * converts the event into an {@link dev.freno.server.events.EventEntry}, and passes both to features such as the journal and
 * webhooks.
 */
@NullMarked
package dev.freno.server.events;

import org.jspecify.annotations.NullMarked;
