package dev.freno.change.syntax;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A {@code DELETE} or {@code UPDATE}. */
public sealed interface RowChange extends RowSelection permits SqlStatement.Delete, SqlStatement.Update {
    @Nullable With with();

    Set<SqlStatement.Modifier> modifiers();

    Query.@Nullable OrderBy orderBy();

    Query.@Nullable Limit limit();

    List<QueryBody.SelectItem> returning();

    /** Returns the first keyword with MySQL's modifiers, such as {@code DELETE IGNORE}. */
    default String verbText() {
        return span().source().textOfTokenRange(verbIndex(), verbIndex() + 1)
                + modifiers().stream().sorted().map(modifier -> " " + modifier).collect(Collectors.joining());
    }

    /** Whether the statement has {@code ORDER BY}, {@code LIMIT} or {@code RETURNING}. */
    default boolean hasClausesAfterWhere() {
        return orderBy() != null || limit() != null || !returning().isEmpty();
    }

    /** Whether the statement names only its table, without an alias, and has no other clause after its condition. */
    default boolean isOnPlainTable() {
        List<FromItem> items = fromItems();
        return items.size() == 1
                && items.get(0).isBare()
                && items.get(0).alias() == null
                && with() == null
                && modifiers().isEmpty()
                && !hasClausesAfterWhere();
    }

    /** Returns the items whose rows the statement changes; empty if one of them cannot be identified by its name. */
    default List<FromItem> changedItems() {
        List<FromItem> items = fromItems();
        if (span().source().isPostgres() || items.size() == 1) {
            return items.subList(0, 1);
        }
        List<String> qualifiers = this instanceof SqlStatement.Delete delete
                ? delete.targets().stream().map(TableSource.Table::qualifier).toList()
                : ((SqlStatement.Update) this)
                        .assignments().stream()
                                .map(assignment -> assignment.columns().get(0).qualifier())
                                .toList();
        List<FromItem> changed = new ArrayList<>();
        for (String qualifier : qualifiers) {
            List<FromItem> named =
                    items.stream().filter(item -> item.isQualifiedBy(qualifier)).toList();
            if (named.size() != 1) {
                return List.of();
            }
            if (!changed.contains(named.get(0))) {
                changed.add(named.get(0));
            }
        }
        return changed;
    }
}
