package dev.freno.change.task;

/**
 * The flags of {@code freno change} on which a job's plan depends. They do not belong to the job's identity, so a stopped
 * job can be resumed with other flags.
 *
 * @param childrenFirst whether a delete follows the foreign keys, and also deletes the child rows in chunks
 * @param allowsTriggers whether the user accepts what the triggers do, chunk by chunk
 */
public record JobFlags(boolean childrenFirst, boolean allowsTriggers) {
    public static final JobFlags NONE = new JobFlags(false, false);
}
