package dev.freno.server.group;

/**
 * Thrown when a node cannot join its group: its data directory is locked or unreadable, its address is in use, or its
 * stored data contradicts the configuration. No resources are left open. The message includes the remedy.
 */
public final class GroupStartException extends Exception {
    public GroupStartException(String message) {
        super(message);
    }

    public GroupStartException(String message, Throwable cause) {
        super(message, cause);
    }
}
