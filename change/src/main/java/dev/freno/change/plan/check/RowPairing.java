package dev.freno.change.plan.check;

import dev.freno.change.plan.effects.Names;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.TableSource;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells whether a query pairs the old and the new version of the same row, which are always in the same chunk.
 *
 * @param key the lower-case key columns of the chunked table
 * @param qualifiers the names under which the query knows the transition tables
 */
record RowPairing(Set<String> key, List<String> qualifiers) {
    /** Qualifiers, casts to text, quotes and spaces. */
    private static final Pattern IRRELEVANT_TEXT = Pattern.compile("(?iU)[\\w\"]+\\s*\\.|::text\\b|[\"\\s]");

    /** Matches {@code o.id = n.id} and {@code (o.a, o.b) = (n.a, n.b)}, without the irrelevant text. */
    private static final Pattern SAME_COLUMNS = Pattern.compile("(?U)\\(*([\\w,()]+)(=|isnotdistinctfrom)\\1\\)*");

    private static final Pattern COLUMNS_BEFORE_IN = Pattern.compile("(?U)[\\w,()]+?(in|=any)\\(select.*");

    /** Whether the joins and the condition of a query require equal keys. */
    boolean hasEqualKeys(RowSelection query) {
        List<TableSource.Join> joins = query.from().stream()
                .flatMap(chain -> chain.descendantsOutsideOfSubqueries(TableSource.Join.class).stream())
                .toList();
        Stream<Expression> terms = Stream.concat(
                query.whereTerms().stream(),
                joins.stream().flatMap(join -> Stream.ofNullable(join.on())).flatMap(on -> on.conjuncts().stream()));
        Stream<Name> compared = terms.filter(this::comparesSameColumns).flatMap(term -> term.names().stream());
        return joins.stream().anyMatch(this::isNaturalJoinOfWholeRows)
                || coversKey(Stream.concat(compared, joins.stream().flatMap(join -> join.using().stream())));
    }

    /** Finds {@code id IN (SELECT id FROM became)} among the terms of a condition. */
    boolean looksUpKey(RowSelection query, QueryBody.Select subquery) {
        Stream<Name> selected = subquery.items().stream()
                .flatMap(item -> Stream.ofNullable(item.value().asName()));
        Stream<Name> sought = query.whereTerms().stream()
                .filter(term -> term.span().contains(subquery.span()) && matches(COLUMNS_BEFORE_IN, term))
                .flatMap(term -> term.names().stream());
        return coversKey(selected) && coversKey(sought);
    }

    private boolean comparesSameColumns(Expression term) {
        List<String> compared = term.names().stream()
                .map(Name::qualifier)
                .filter(qualifier -> !qualifier.isEmpty())
                .toList();
        return matches(SAME_COLUMNS, term) && qualifiers.containsAll(compared);
    }

    private boolean isNaturalJoinOfWholeRows(TableSource.Join join) {
        return join.isNatural()
                && Stream.of(join.left(), join.right())
                        .allMatch(side ->
                                side instanceof TableSource.Table table && qualifiers.contains(table.qualifier()));
    }

    private boolean coversKey(Stream<Name> columns) {
        return !key.isEmpty()
                && columns.map(column -> Names.normalize(column.last()))
                        .toList()
                        .containsAll(key);
    }

    private static boolean matches(Pattern shape, Expression term) {
        String text = IRRELEVANT_TEXT.matcher(term.text()).replaceAll("");
        return shape.matcher(text.toLowerCase(Locale.ROOT)).matches();
    }
}
