package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@code DELETE} or {@code UPDATE} of one table, split at its {@code WHERE}.
 *
 * <p>Immutable.
 *
 * @param change the statement up to its {@code WHERE}
 * @param from the table, with its alias if it has one
 * @param alias the prefix of the {@code {chunk}}, such as {@code o.}; can be empty
 * @param where the condition without the {@code {chunk}}
 * @param set the assignments of an {@code UPDATE}; null for a {@code DELETE}
 */
public record RowChange(
        String change,
        String from,
        String alias,
        String where,
        @Nullable String set) {
    private static final String[] OTHERS = {"ORDER", "LIMIT", "RETURNING", "ONLY", "PARTITION"};

    /**
     * Splits a statement that changes only the table to which its {@code {chunk}} applies. A {@code DELETE} with a join
     * is rewritten to {@code DELETE FROM t WHERE key IN (SELECT …)}.
     *
     * @return null for other statements, such as an {@code UPDATE} with a join
     */
    public static @Nullable RowChange of(Template statement, TableKey key) {
        int all = statement.tokens.size();
        int where = statement.find(0, "WHERE");
        int set = statement.find(0, "SET");
        boolean isDelete = statement.is(0, "DELETE");
        boolean isUpdate = statement.is(0, "UPDATE") && statement.find(set, "FROM") == all;
        int chunk = statement.chunks().get(0);
        if (where == all || chunk < where || !(isDelete || isUpdate) || statement.find(0, OTHERS) < all) {
            return null;
        }
        String alias = statement.tokens.get(chunk).alias();
        String from = from(statement);
        String condition = statement.of(statement.text(where + 1, all)).with(name -> "TRUE");
        boolean isJoin = from.contains("(")
                || statement.tables().stream().filter(use -> use.query() == 0).count() > 1;
        if (!isJoin) {
            String values = isDelete ? null : statement.text(set + 1, where);
            return new RowChange(statement.text(0, where), from, alias, condition, values);
        }
        List<String> found = key.of(alias).names();
        String keys = "(" + String.join(", ", key.names()) + ") IN (SELECT " + String.join(", ", found) + " FROM "
                + from + " WHERE " + condition + ")";
        String verb = statement.text(0, new Query(statement, 0).afterModifiers());
        return isDelete ? new RowChange(verb + " FROM " + key.table(), key.table(), "", keys, null) : null;
    }

    /**
     * Converts the tables of a {@code DELETE} or {@code UPDATE} into the {@code FROM} clause of an equivalent {@code
     * SELECT}.
     */
    public static String from(Template statement) {
        int first = statement.tables().get(0).at();
        int end = statement.find(first, statement.is(0, "DELETE") ? "WHERE" : "SET");
        int using = statement.syntax.isPostgres ? statement.find(first, "USING") : end;
        return using < end
                ? statement.text(first, using) + ", " + statement.text(using + 1, end)
                : statement.text(first, end);
    }

    /** Whether the second statement deletes the rows that the first one copies. */
    public static boolean isMove(Template copy, Template delete) {
        return (copy.is(0, "INSERT") || copy.is(0, "REPLACE"))
                && delete.is(0, "DELETE")
                && selected(copy).equals(selected(delete));
    }

    private static String selected(Template statement) {
        return String.join(" ", statement.words(statement.find(1, "FROM"), statement.tokens.size()));
    }
}
