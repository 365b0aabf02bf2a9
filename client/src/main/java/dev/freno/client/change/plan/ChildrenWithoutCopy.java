package dev.freno.client.change.plan;

/** Refuses a move because {@code ON DELETE CASCADE} would delete rows that exist now, and that it does not copy. */
public final class ChildrenWithoutCopy extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final String table;

    ChildrenWithoutCopy(String message, String table) {
        super(message);
        this.table = table;
    }

    /** The table of the children. */
    public String table() {
        return table;
    }
}
