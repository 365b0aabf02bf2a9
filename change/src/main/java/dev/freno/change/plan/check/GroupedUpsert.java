package dev.freno.change.plan.check;

import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer.Token;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.CteReference;
import dev.freno.change.syntax.TableSource.Derived;
import dev.freno.change.syntax.With;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An upsert that inserts one row for each group of a query. The query can be the insert's own {@code SELECT}, or a derived
 * table or {@code WITH} query whose rows the insert passes on.
 *
 * <p>Immutable.
 *
 * @param items for each inserted column, the item that computes its value
 */
record GroupedUpsert(Insert insert, Select select, List<SelectItem> items) {
    /** How an assignment of the upsert combines the stored value with that of a further chunk. */
    enum Combination {
        SUM,
        MAXIMUM,
        MINIMUM,
        /** The new value replaces the stored one, as in {@code updated = excluded.updated}. */
        REPLACEMENT,
        UNKNOWN
    }

    /** Returns the upsert that is the only reader of a query's groups; null if there is none. */
    static @Nullable GroupedUpsert find(SqlStatement statement, Select select) {
        if (select.having() != null || select.items().stream().anyMatch(SelectItem::isStar)) {
            return null;
        }
        for (Insert insert : statement.descendants(Insert.class)) {
            SqlStatement.Upsert upsert = insert.upsert();
            Select outer = insert.source().select();
            if (upsert == null
                    || upsert.where() != null
                    || upsert.assignments().isEmpty()
                    || !insert.returning().isEmpty()
                    || outer == null) {
                continue;
            }
            if (Scopes.isSame(outer, select)) {
                return new GroupedUpsert(insert, select, select.items());
            }
            if (Scopes.isSame(findOnlySource(statement, outer), select)) {
                List<SelectItem> items = findPassedItems(outer, select);
                return items.isEmpty() ? null : new GroupedUpsert(insert, select, items);
            }
        }
        return null;
    }

    /** Returns one insert of a statement as an upsert of groups; nothing if the insert is no such upsert. */
    static Stream<GroupedUpsert> findAll(SqlStatement statement, Insert insert) {
        return statement.descendants(Select.class).stream()
                .filter(select -> select.groupBy() != null)
                .flatMap(select -> Stream.ofNullable(find(statement, select)))
                .filter(upsert -> Scopes.isSame(upsert.insert(), insert));
    }

    /** Returns the query whose rows a {@code SELECT} passes on unfiltered, and that has no other reader; or else null. */
    private static @Nullable Select findOnlySource(SqlStatement statement, Select outer) {
        if (outer.from().size() != 1
                || outer.where() != null
                || outer.groupBy() != null
                || !(outer.from().get(0) instanceof TableSource.Factor source)) {
            return null;
        }
        TableSource.Alias alias = source.alias();
        if (alias != null && !alias.columns().isEmpty()) {
            return null;
        }
        if (source instanceof Derived derived) {
            return derived.query().select();
        }
        for (With.Cte cte : statement.descendants(With.Cte.class)) {
            List<CteReference> uses = statement.descendants(CteReference.class).stream()
                    .filter(use -> use.definition() == cte.span().start())
                    .toList();
            if (uses.size() == 1
                    && Scopes.isSame(uses.get(0), source)
                    && cte.columns().isEmpty()
                    && cte.body() instanceof Query query) {
                return query.select();
            }
        }
        return null;
    }

    /** Returns the items of the inner query in the order of the outer one; none if the outer query computes with them. */
    private static List<SelectItem> findPassedItems(Select outer, Select inner) {
        List<SelectItem> items = new ArrayList<>();
        for (SelectItem item : outer.items()) {
            Name name = item.value().asName();
            List<SelectItem> passed = item.isStar()
                    ? inner.items()
                    : isConstantOrClock(item.value())
                            ? List.of(item)
                            : inner.items().stream()
                                    .filter(source ->
                                            name != null && labelOf(source).equalsIgnoreCase(name.last()))
                                    .toList();
            if (passed.isEmpty() || (!item.isStar() && passed.size() > 1)) {
                return List.of();
            }
            items.addAll(passed);
        }
        return items;
    }

    /** PostgreSQL names the result of {@code count(*)} {@code count}. */
    private static String labelOf(SelectItem item) {
        Name name = item.value().asName();
        Expression.Call call = item.value().asCall();
        return !item.alias().isEmpty()
                ? item.alias()
                : name != null ? name.last() : call != null ? call.name().last() : "";
    }

    static boolean isConstantOrClock(Expression value) {
        return value.span().tokens().stream().allMatch(Token::isLiteral) || isClock(value.text());
    }

    static boolean isClock(String expression) {
        return expression.matches("(?i)(now|current_timestamp|localtimestamp|utc_timestamp)(\\(\\d?\\))?");
    }

    List<Assignment> assignments() {
        return Objects.requireNonNull(insert.upsert()).assignments();
    }

    /** Whether the upsert adds to a stored value, as opposed to overwriting the copy of a row. */
    boolean addsUp() {
        return assignments().stream()
                .anyMatch(assignment -> items.stream().anyMatch(item -> classify(assignment, item) == Combination.SUM));
    }

    /** Whether the stored values are sums, maximums, minimums or constants, for which the order of chunks is irrelevant. */
    boolean isCommutative() {
        Set<Combination> commutative = Set.of(Combination.SUM, Combination.MAXIMUM, Combination.MINIMUM);
        return assignments().stream()
                .allMatch(assignment -> isConstantOrClock(assignment.value())
                        || items.stream().anyMatch(item -> commutative.contains(classify(assignment, item))));
    }

    /** Classifies an assignment, given the item whose value the upsert inserts into the same column. */
    Combination classify(Assignment assignment, SelectItem item) {
        if (assignment.columns().size() > 1 || !assignment.subscripts().isEmpty()) {
            return Combination.UNKNOWN;
        }
        String column = assignment.columns().get(0).last();
        String stored = "(" + Pattern.quote(insert.target().qualifier()) + "\\.)?" + Pattern.quote(column);
        String added = describeNewValue(column, item);
        String value = normalize(assignment.value());
        if (combines(value, "%s\\+%s", withDefaultOfZero(stored), withDefaultOfZero(added))) {
            return Combination.SUM;
        } else if (combines(value, "GREATEST\\(%s,%s\\)", stored, added)) {
            return Combination.MAXIMUM;
        } else if (combines(value, "LEAST\\(%s,%s\\)", stored, added)) {
            return Combination.MINIMUM;
        }
        return value.matches("(?i)" + added) || value.equalsIgnoreCase(normalize(item.value()))
                ? Combination.REPLACEMENT
                : Combination.UNKNOWN;
    }

    /** Returns a regular expression for the new value of a column. MySQL can also name the column of a derived table. */
    private String describeNewValue(String column, SelectItem item) {
        String pattern = "VALUES\\(" + Pattern.quote(column) + "\\)|EXCLUDED\\." + Pattern.quote(column);
        Select outer = Objects.requireNonNull(insert.source().select());
        if (!Scopes.isSame(outer, select)
                && !item.alias().isEmpty()
                && !insert.span().source().isPostgres()) {
            pattern += "|(" + Pattern.quote(outer.factors().get(0).qualifier()) + "\\.)?" + Pattern.quote(item.alias());
        }
        return "(" + pattern + ")";
    }

    private static String withDefaultOfZero(String pattern) {
        return "(" + pattern + "|(COALESCE|IFNULL)\\(" + pattern + ",0\\))";
    }

    private static boolean combines(String value, String format, String one, String other) {
        return value.matches("(?i)" + format.formatted(one, other) + "|" + format.formatted(other, one));
    }

    /** Returns an expression without whitespace and without the quotes of names. */
    static String normalize(Expression value) {
        Span span = value.span();
        SqlTemplate sql = span.source();
        return IntStream.range(span.start(), span.end())
                .mapToObj(i -> sql.tokens.get(i).kind() == Token.Kind.NAME
                        ? sql.qualifiedNameAt(i).get(0)
                        : sql.textOfTokenRange(i, i + 1))
                .collect(Collectors.joining());
    }
}
