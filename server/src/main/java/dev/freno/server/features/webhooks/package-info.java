/**
 * Sends events to chats, pagers and other programs through webhooks.
 *
 * <p>For example, with the default {@code AfterSeconds} of 300, a store that refuses writes for one minute causes no
 * message. A store that refuses writes for twenty minutes causes two: one after five minutes, and one when it allows
 * writes again.
 *
 * <p>An event that a receiver rejects with 400 or 413 is dropped; after other failures, it is sent again. After a
 * change of the leader, the wait of {@code AfterSeconds} for a store or a node starts from zero.
 */
@NullMarked
package dev.freno.server.features.webhooks;

import org.jspecify.annotations.NullMarked;
