/**
 * Keeps the workers that wait for turns. {@link dev.freno.server.stores.turn.TurnQueue} owns the turns of one store;
 * the rule is in {@link dev.freno.core.turn}.
 *
 * <p>For example, a worker sends {@code /check/archiver/mysql/main1?worker=w1&wait=3s}. {@code TurnChecks} ends the
 * previous turn of {@code w1}, and waits as for any check until the store allows writes. The worker then joins the
 * queue of {@code archiver}. When that app has room, the check is decided once more, and answered with 200.
 */
@NullMarked
package dev.freno.server.stores.turn;

import org.jspecify.annotations.NullMarked;
