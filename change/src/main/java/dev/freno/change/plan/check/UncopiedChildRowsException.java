package dev.freno.change.plan.check;

import dev.freno.change.sql.RefusedException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Thrown if {@code ON DELETE CASCADE} would delete existing child rows that a move does not copy. */
public final class UncopiedChildRowsException extends RefusedException {
    private static final long serialVersionUID = 1;

    private static final String NO_WAY =
            "Moving the children first is not possible, because the condition depends on them, or the foreign keys form a"
                    + " cycle. Copy each table in a job of its own, with INSERT … SELECT, and then delete";

    private final String table;
    private final String messageForScript;

    /**
     * The move of one table's child rows, into a new table such as {@code old_items} for {@code items}.
     *
     * @param columns the columns that an {@code INSERT} must list; empty if it can copy all
     */
    record ChildMove(String table, String condition, List<String> columns, boolean isPostgres) {
        private String archive() {
            return table.replaceFirst("((?:[`\"])(?=[^`\"]*[`\"]$)|(?=[^.`\"]+$))", "$1old_");
        }

        private String createArchive() {
            return "CREATE TABLE IF NOT EXISTS " + archive()
                    + (isPostgres ? " (LIKE " + table + ");" : " LIKE " + table + ";");
        }

        private String toCommand() {
            return "freno change --delete-from " + shellQuote(table) + " --move-to " + shellQuote(archive())
                    + " --where " + shellQuote(condition);
        }

        private String toStatements() {
            String list = String.join(", ", columns);
            String rows = " FROM " + table + " WHERE " + condition + ";";
            return "INSERT INTO " + archive() + (columns.isEmpty() ? " SELECT *" : " (" + list + ") SELECT " + list)
                    + rows + "\nDELETE" + rows;
        }

        private static String shellQuote(String argument) {
            return argument.matches("[\\w.]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
        }
    }

    /**
     * Creates a refusal with the commands that move the children first.
     *
     * @param moves empty if the children cannot be moved first
     */
    UncopiedChildRowsException(String cause, String table, List<ChildMove> moves) {
        super(
                moves.isEmpty() ? Reason.LOSES_DATA : Reason.UNCOPIED_CHILD_ROWS,
                cause + describe(moves, "and then, each with the same --database:", ChildMove::toCommand));
        this.table = table;
        this.messageForScript = cause
                + describe(
                        moves,
                        "and then add these statements to the script, directly before the move:",
                        ChildMove::toStatements);
    }

    private static String describe(List<ChildMove> moves, String instruction, Function<ChildMove, String> format) {
        return moves.isEmpty()
                ? NO_WAY
                : "Move the children first. Execute this in the database:\n"
                        + moves.stream()
                                .map(ChildMove::createArchive)
                                .distinct()
                                .collect(Collectors.joining("\n"))
                        + "\n" + instruction + "\n"
                        + moves.stream().map(format).collect(Collectors.joining("\n"));
    }

    /** Returns the child table whose rows would be lost. */
    public String childTable() {
        return table;
    }

    /**
     * Returns this refusal for a move that follows other statements of a script. A separate command would select other
     * rows: it would lack the script's time zone, and run before the script has filled a table that {@code NOT IN} reads.
     */
    public RefusedException afterOtherStatements() {
        return new RefusedException(reason(), messageForScript, this);
    }
}
