package dev.freno.lab;

import org.jspecify.annotations.Nullable;

/** Thrown when a test database operation fails, such as finding the binaries, starting a server or a statement. */
public final class LabException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    LabException(String message) {
        super(message);
    }

    LabException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
