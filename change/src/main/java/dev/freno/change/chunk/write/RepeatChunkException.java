package dev.freno.change.chunk.write;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Thrown if a chunk must be rolled back and tried again at once, with the same size and without a warning. */
public final class RepeatChunkException extends SQLException {
    private static final long serialVersionUID = 1;

    public RepeatChunkException(String reason, @Nullable SQLException cause) {
        super(reason, cause);
    }
}
