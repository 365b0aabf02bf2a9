package dev.freno.change.syntax;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An expression, as a range of tokens in which subqueries, calls and names are located. The calls and names of a
 * subquery belong to the expressions of that subquery.
 *
 * @param subqueries the subqueries, without their parentheses
 * @param names the names that are not called. These are the columns, but also unreserved words such as the {@code DAY}
 *     of an interval, and the types of casts. MySQL's variables are not included
 */
public record Expression(Span span, List<Query> subqueries, List<Call> calls, List<Name> names) implements Node {
    /**
     * A name that is followed by parentheses, other than syntax such as {@code IN}, {@code EXISTS} and {@code ANY}.
     * {@code NEXT VALUE FOR s} counts as a call of {@code NEXTVAL}, and {@code PREVIOUS VALUE FOR s} of {@code LASTVAL}.
     *
     * @param span the name and the parentheses
     * @param arguments the tokens between the parentheses
     * @param window what follows {@code OVER}: a name, or a definition in parentheses. Null without {@code OVER}
     */
    public record Call(
            Span span, Name name, Span arguments, @Nullable Span window) {
        /** Returns whether this calls an unqualified function of this name, ignoring case. */
        public boolean isNamed(String function) {
            return name.parts().size() == 1 && name.last().equalsIgnoreCase(function);
        }
    }

    @Override
    public List<Node> children() {
        return Nodes.of(subqueries);
    }

    /** Returns the name of which this expression consists, such as {@code o.id}; null for any other expression. */
    public @Nullable Name asName() {
        return names.size() == 1 && names.get(0).span().equals(span) ? names.get(0) : null;
    }

    /** Returns the call of which this expression consists, such as {@code sum(total)}; null for any other expression. */
    public @Nullable Call asCall() {
        return !calls.isEmpty() && calls.get(0).span().equals(span) ? calls.get(0) : null;
    }

    /** Returns a part of this expression. The token indexes are those of the statement. */
    public Expression part(int start, int end) {
        Span part = new Span(span.source(), start, end);
        return new Expression(
                part,
                within(subqueries, Query::span, part),
                within(calls, Call::span, part),
                within(names, Name::span, part));
    }

    /** Selects by binary search, so that splitting a condition of many terms takes linear time. */
    private static <T> List<T> within(List<T> sorted, Function<T, Span> spanOf, Span range) {
        int low = 0;
        int high = sorted.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (spanOf.apply(sorted.get(middle)).start() < range.start()) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        while (high < sorted.size() && range.contains(spanOf.apply(sorted.get(high)))) {
            high++;
        }
        return sorted.subList(low, high);
    }

    /** Splits this condition into the terms that {@code AND} joins. A row that matches satisfies each of them. */
    public List<Expression> conjuncts() {
        return Conjuncts.split(span).stream()
                .map(term -> part(term.start(), term.end()))
                .toList();
    }

    /** Returns the arguments of one of this expression's calls. */
    public List<Expression> argumentsOf(Call call) {
        return splitAtCommas(call.arguments().start(), call.arguments().end());
    }

    /** Returns the values of a row in parentheses, such as one after {@code VALUES}. */
    public List<Expression> elements() {
        return splitAtCommas(span.start() + 1, span.end() - 1);
    }

    private List<Expression> splitAtCommas(int first, int end) {
        SqlTemplate sql = span.source();
        List<Expression> arguments = new ArrayList<>();
        int start = first;
        int brackets = 0;
        for (int i = start; i < end; i = sql.tokenEquals(i, "(") ? sql.findClosingParenthesis(i) : i + 1) {
            brackets += sql.tokenEquals(i, "[") ? 1 : sql.tokenEquals(i, "]") ? -1 : 0;
            if (brackets == 0 && sql.tokenEquals(i, ",")) {
                arguments.add(part(start, i));
                start = i + 1;
            }
        }
        if (start < end) {
            arguments.add(part(start, end));
        }
        return arguments;
    }
}
