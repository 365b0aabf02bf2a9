/**
 * Sends events to chats, pagers and other programs through webhooks.
 *
 * <p>For example, with the default {@code AfterSeconds} of 300, a store that refuses writes for one minute causes no
 * message. A store that refuses writes for twenty minutes causes two: one after five minutes, and one when it allows
 * writes again.
 */
@NullMarked
package dev.freno.server.features.webhooks;

import org.jspecify.annotations.NullMarked;
