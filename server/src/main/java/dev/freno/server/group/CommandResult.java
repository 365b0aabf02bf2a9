package dev.freno.server.group;

/** The outcome of a command that changes the rules, such as throttling an app. */
public sealed interface CommandResult {
    /** The command is stored durably (in raft, on a majority of the nodes) and is in force on this node. */
    record Committed() implements CommandResult {}

    /**
     * The command was rejected, and the rules are unchanged.
     *
     * @param reason the reason, for the client that sent the command
     */
    record Refused(String reason) implements CommandResult {}

    /**
     * Too many commands are in flight to accept this one. The rules are unchanged, and the client may retry.
     *
     * @param reason the reason, for the client that sent the command
     */
    record Busy(String reason) implements CommandResult {}

    /**
     * The command failed before its commit was sent, for example because the MySQL backend is unreachable. The rules
     * are unchanged, and the client may retry.
     *
     * @param reason the reason, for the client that sent the command
     */
    record Failed(String reason) implements CommandResult {}

    /** The command was not executed, because this node is not the leader or the group has no leader. */
    record NoLeader() implements CommandResult {}

    /**
     * The command timed out, or the group failed while the command was in flight. It may or may not take effect.
     *
     * @param reason the reason, for the client that sent the command
     */
    record OutcomeUnknown(String reason) implements CommandResult {}
}
