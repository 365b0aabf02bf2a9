package dev.freno.server.group.raft;

/** Thrown when a change of the raft members or leader is rejected or fails. The message includes the remedy. */
public final class GroupChangeException extends Exception {
    GroupChangeException(String message) {
        super(message);
    }

    GroupChangeException(String message, Throwable cause) {
        super(message, cause);
    }
}
