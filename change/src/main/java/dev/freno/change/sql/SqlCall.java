package dev.freno.change.sql;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Code that uses a database, and returns a result. */
@FunctionalInterface
public interface SqlCall<T extends @Nullable Object> {
    T run() throws SQLException;

    /** Code that uses a database, and returns nothing. */
    @FunctionalInterface
    interface WithoutResult {
        void run() throws SQLException;
    }
}
