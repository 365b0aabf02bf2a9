package dev.freno.server.stores.topology;

import dev.freno.core.store.InstanceKey;

/**
 * Two servers of which either may be the primary. The servers below them have no lag until an operator chooses one,
 * with {@code Primary} or {@code skip-host}, or until the facts change.
 *
 * @param situation {@link Situation#SPLIT_BRAIN} or {@link Situation#UNCONFIRMED_PROMOTION}
 * @param candidate the server that may have been promoted
 * @param incumbent the server that may still be the primary
 * @param evidence what freno sees, as a part of a sentence
 */
public record Conflict(Situation situation, InstanceKey candidate, InstanceKey incumbent, String evidence) {
    /** Returns the conflict as a part of a sentence, which names both servers. */
    public String text() {
        return "freno cannot tell whether " + incumbent + " or " + candidate + " is the primary: " + evidence;
    }
}
