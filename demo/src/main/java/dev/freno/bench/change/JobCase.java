package dev.freno.bench.change;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A job on the table {@code orders}, and the events that disturb it.
 *
 * @param condition selects the orders that the job is meant to change; the command may express it differently
 * @param assignments the {@code SET} clause of an update; empty for other jobs
 * @param rows how many orders there are at first
 * @param hasLongKeys whether the keys of all orders together are too large for one transaction
 */
record JobCase(
        Schema schema,
        Action action,
        Reads reads,
        String condition,
        String assignments,
        Command command,
        Account account,
        Set<Event> events,
        int rows,
        int chunkRows,
        boolean hasLongKeys) {

    /**
     * The command line of {@code freno change}, without the database.
     *
     * @param needsAdvice whether a guard refuses the command, and advises one that does the job
     */
    record Command(List<String> arguments, boolean needsAdvice) {}

    enum Action {
        DELETE,
        UPDATE,
        /** Copies orders to {@code old_orders}, and deletes them. */
        MOVE,
        /** Only copies orders to {@code old_orders}. */
        COPY,
        /** Deletes the items of the orders, and then the orders. */
        DELETE_WITH_ITEMS
    }

    /** The kind of data that the job's WHERE condition reads. */
    enum Reads {
        THE_ROW,
        AN_INDEX,
        OTHER_TABLES,
        ITS_OWN_TABLE,
        /** The condition depends on a random number, so any row may be changed, and no row has to be. */
        CHANCE
    }

    boolean deletes() {
        return action != Action.UPDATE && action != Action.COPY;
    }

    boolean deletesChildrenFirst() {
        return command.arguments().contains("--children-first");
    }

    boolean copies() {
        return action == Action.MOVE || action == Action.COPY;
    }

    /**
     * Whether the job's own changes can alter the result of the condition for another row. A job has to assume that for
     * a stored function.
     */
    boolean mayReadWhatItChanges() {
        boolean changesItems = action == Action.DELETE_WITH_ITEMS
                || (deletes()
                        && (schema.items() == Schema.ForeignKey.CASCADE
                                || schema.items() == Schema.ForeignKey.SET_NULL));
        boolean changesFollows = deletes() && schema.follows() != Schema.ForeignKey.NONE;
        return reads == Reads.ITS_OWN_TABLE
                || condition.contains("count_items")
                || (changesItems && condition.contains("items"))
                || (changesFollows && condition.contains("follows"));
    }

    /** Whether the job cannot be done completely without losing rows or values, so that it may fail halfway. */
    boolean mayFail() {
        return reads == Reads.CHANCE
                || (deletes() && schema.keepsRows())
                || (copies() && schema.quirk() == Schema.Quirk.NARROW_ARCHIVE);
    }

    /**
     * The plain statements for the orders that match. The orders are listed because MySQL's own result depends on the
     * order of the rows if a cascade or a function interferes with the condition.
     */
    List<String> plainStatements(Set<Integer> matching) {
        String listed = matching.stream().map(n -> ", " + n).collect(Collectors.joining("", " in (-1", ")"));
        String copy = "insert into old_orders select * from orders where n" + listed;
        String delete = "delete from orders where n" + listed;
        return switch (action) {
            case DELETE -> List.of(delete);
            case UPDATE -> List.of("update orders set " + assignments + " where n" + listed);
            case MOVE -> List.of(copy, delete);
            case COPY -> List.of(copy);
            case DELETE_WITH_ITEMS -> List.of("delete from items where ordered" + listed, delete);
        };
    }

    @Override
    public String toString() {
        String words = command.arguments().stream()
                .map(word -> word.contains(" ") ? '"' + word + '"' : word)
                .collect(Collectors.joining(" "));
        return "freno change %s\n  as %s, on %d rows in chunks of %d; %s"
                .formatted(words, account.userName(), rows, chunkRows, schema);
    }
}
