package dev.freno.change.syntax;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A table, subquery or function in a {@code FROM} clause, with the join that adds it to the items on its left. Joins that
 * are nested on the right side count as one item.
 *
 * @param join null for the first item, and after a comma
 */
public record FromItem(TableSource source, TableSource.@Nullable Join join) {
    /** Lists the items of a chain of joins from left to right. */
    static List<FromItem> listOf(TableSource chain) {
        Deque<FromItem> items = new ArrayDeque<>();
        TableSource first = chain;
        while (first instanceof TableSource.Join join) {
            items.push(new FromItem(join.right(), join));
            first = join.left();
        }
        items.push(new FromItem(first, null));
        return List.copyOf(items);
    }

    public Span span() {
        return source.span();
    }

    /** Returns the range from the join's keywords to the end of its condition. */
    public Span spanWithJoin() {
        return join == null
                ? span()
                : new Span(
                        span().source(), join.left().span().end(), join.span().end());
    }

    /** Whether the item follows a comma, or an inner join that is neither natural nor nested. */
    public boolean isInnerJoined() {
        return join == null || isJoinedBy(TableSource.JoinType.INNER);
    }

    /** Whether the item follows a left join that is neither natural nor nested. */
    public boolean isLeftJoined() {
        return isJoinedBy(TableSource.JoinType.LEFT);
    }

    private boolean isJoinedBy(TableSource.JoinType type) {
        return join != null && join.type() == type && !join.isNatural() && !(source instanceof TableSource.Join);
    }

    /** Whether the item can be moved into a subquery: its join is inner or left, and any condition is an {@code ON}. */
    public boolean hasSimpleJoin() {
        return (isInnerJoined() || isLeftJoined()) && using().isEmpty();
    }

    public @Nullable Expression on() {
        return join == null ? null : join.on();
    }

    public List<Name> using() {
        return join == null ? List.of() : join.using();
    }

    /** Returns the name of a table or a {@code WITH} query; null for any other item, and for {@code ONLY (t)}. */
    public @Nullable Name name() {
        Name name = source instanceof TableSource.Table table
                ? table.name()
                : source instanceof TableSource.CteReference cte ? cte.name() : null;
        return span().source().tokenEquals(span().start() + 1, "(") ? null : name;
    }

    /** Returns the {@link #name} as written; empty if there is none. */
    public String table() {
        Name name = name();
        return name == null ? "" : name.text();
    }

    public TableSource.@Nullable Alias alias() {
        return source instanceof TableSource.Factor factor
                ? factor.alias()
                : source instanceof TableSource.Group group ? group.alias() : null;
    }

    /** Returns the name that qualifies the item's columns, as written: the alias, or the table without its schema. */
    public String qualifier() {
        TableSource.Alias alias = alias();
        Name name = alias == null ? name() : alias.name();
        return name == null
                ? ""
                : span().source()
                        .textOfTokenRange(name.span().end() - 1, name.span().end());
    }

    /** Whether the item is only a name and an alias, without {@code ONLY}, partitions or index hints. */
    public boolean isBare() {
        Name name = name();
        TableSource.Alias alias = alias();
        if (name == null || name.span().start() != span().start()) {
            return false;
        }
        int aliasTokens =
                alias == null ? 0 : span().source().tokenEquals(name.span().end(), "AS") ? 2 : 1;
        return span().end() == name.span().end() + aliasTokens;
    }

    /** Whether an unquoted name is this item's {@link #qualifier}, ignoring case. */
    public boolean isQualifiedBy(String name) {
        return !qualifier().isEmpty()
                && span().source().unquoteIdentifier(qualifier()).equalsIgnoreCase(name);
    }

    /** Whether a name, with or without a qualifier, can mean the given column of this item. */
    public boolean isColumn(List<String> name, String column) {
        return !name.isEmpty()
                && name.get(name.size() - 1).equalsIgnoreCase(column)
                && (name.size() == 1 || isQualifiedBy(name.get(name.size() - 2)));
    }
}
