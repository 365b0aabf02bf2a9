package dev.freno.server.group.raft.disk;

import java.io.IOException;

/** Thrown when a raft log entry or snapshot cannot be decoded. */
public sealed class RaftDecodingException extends IOException {
    RaftDecodingException(String message) {
        super(message);
    }

    /** Thrown when data is not damaged, but was written in a format version that this freno does not support. */
    static final class UnsupportedFormatVersion extends RaftDecodingException {
        UnsupportedFormatVersion(String message) {
            super(message);
        }
    }
}
