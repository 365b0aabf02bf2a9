package dev.freno.client.change.plan;

/** Thrown if {@code ON DELETE CASCADE} would delete existing child rows that a move does not copy. */
public final class UncopiedChildRowsException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final String table;

    UncopiedChildRowsException(String message, String table) {
        super(message);
        this.table = table;
    }

    /** Returns the child table whose rows would be lost. */
    public String childTable() {
        return table;
    }
}
