package dev.freno.change.plan;

import dev.freno.change.sql.RefusedException;

/** Thrown if {@code ON DELETE CASCADE} would delete existing child rows that a move does not copy. */
public final class UncopiedChildRowsException extends RefusedException {
    private static final long serialVersionUID = 1;

    private final String table;

    UncopiedChildRowsException(Reason reason, String message, String table) {
        super(reason, message);
        this.table = table;
    }

    /** Returns the child table whose rows would be lost. */
    public String childTable() {
        return table;
    }
}
