package dev.freno.server.topology;

import dev.freno.core.store.InstanceKey;

/**
 * Two servers of which either may be the primary. The lag of their replicas is reported as a failure until an operator
 * chooses one of the two, with {@code Primary} or {@code skip-host}, or until probes show which one is the primary.
 *
 * @param situation {@link ReplicationSituation#SPLIT_BRAIN} or {@link ReplicationSituation#UNCONFIRMED_PROMOTION}
 * @param candidate the server that may have been promoted
 * @param incumbent the server that may still be the primary
 * @param evidence what freno has observed, as a clause for an error message
 */
public record PrimaryConflict(
        ReplicationSituation situation, InstanceKey candidate, InstanceKey incumbent, String evidence) {
    /** Returns a clause for an error message that names the two possible primaries and the evidence. */
    public String describe() {
        return "freno cannot tell whether " + incumbent + " or " + candidate + " is the primary: " + evidence;
    }
}
