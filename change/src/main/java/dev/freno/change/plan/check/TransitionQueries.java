package dev.freno.change.plan.check;

import dev.freno.change.plan.effects.Names;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SetOperation;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.With;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The queries of transition tables in one step of a trigger. A transition table has only the rows of one chunk, so a query
 * must treat each of its rows alone.
 */
final class TransitionQueries {
    private static final Pattern TEST_FOR_NULL = Pattern.compile("(?i)\\bIS\\s*NULL\\b");
    private static final Pattern EQUALS_SIGN = Pattern.compile("[^<>!]=");
    private static final Pattern COUNT_OR_SUM = Pattern.compile("(?i)\\b(count|sum)\\s*\\(");

    private final List<SqlStatement> statements;

    /** The lower-case names of the trigger's transition tables, and of the {@code WITH} queries that read them. */
    private final Set<String> sourceNames;

    private final Set<String> key;

    /** @param key the key of the chunked table */
    TransitionQueries(SqlTemplate step, List<String> transitionTables, List<String> key) {
        this.statements = EmbeddedStatement.findAll(step).stream()
                .map(EmbeddedStatement::tree)
                .toList();
        this.key = Names.normalize(key);
        this.sourceNames = new HashSet<>(transitionTables);
        for (With.Cte query : findAll(With.Cte.class).toList()) {
            if (hasSource(query)) {
                sourceNames.add(Names.normalize(query.name().last()));
            }
        }
    }

    /**
     * Finds {@code WHERE id IN (SELECT customer_id FROM gone)} in a step that reads the changed rows nowhere else. That holds
     * once for all rows of a customer, but in each chunk that has one of them.
     */
    boolean onlyTestsForRows() {
        List<Node> tests = findAll(Query.class)
                .filter(query -> isTest(query) && hasSource(query) && !testsKey(query))
                .map(Node.class::cast)
                .toList();
        List<Node> definitions = findAll(With.Cte.class)
                .filter(query -> query.body() instanceof Query)
                .map(Node.class::cast)
                .toList();
        return !tests.isEmpty()
                && findAll(Factor.class)
                        .filter(this::isSource)
                        .allMatch(source -> isWithin(source, tests) || isWithin(source, definitions));
    }

    /** Whether a set operation merges equal values of several rows, or a row can come from no transition table. */
    boolean mergesOrAddsRows() {
        List<Node> tests = findAll(Query.class)
                .filter(TransitionQueries::isTest)
                .map(Node.class::cast)
                .toList();
        return findAll(TableSource.Join.class).anyMatch(this::keepsRowsWithoutSource)
                || findAll(SetOperation.class)
                        .filter(operation -> hasSource(operation) && !isWithin(operation, tests))
                        .anyMatch(this::mergesOrAddsRows);
    }

    private boolean mergesOrAddsRows(SetOperation operation) {
        boolean keepsDuplicates = operation.operators().stream().allMatch("UNION ALL"::equals);
        return IntStream.range(0, operation.operands().size())
                .filter(i -> i == 0 || operation.operators().get(i - 1).startsWith("UNION"))
                .mapToObj(operation.operands()::get)
                .anyMatch(operand -> keepsDuplicates ? !hasSource(operand) : !selectsKey(operand));
    }

    /** Whether a transition table is joined with itself, or searched for a row that another chunk can have. */
    boolean needsOtherChunks() {
        return findAll(RowSelection.class).anyMatch(query -> joinsSourceWithItself(query) || isAntiJoin(query))
                || findAll(SetOperation.class).anyMatch(this::subtractsSource);
    }

    /** Finds old and new rows that are joined or looked up by anything but their key. Totals may be joined by their groups. */
    boolean pairsDifferentRows() {
        return findAll(RowSelection.class).anyMatch(this::pairsDifferentRows);
    }

    private boolean pairsDifferentRows(RowSelection query) {
        List<Factor> sources = query.factors().stream().filter(this::hasSource).toList();
        if (sources.stream().allMatch(this::isTotal)) {
            return false;
        }
        if (sources.size() > 1 && !findPairing(sources.stream()).hasEqualKeys(query)) {
            return true;
        }
        return query.descendantsOutsideOfSubqueries(Expression.class).stream()
                .flatMap(expression -> expression.subqueries().stream())
                .filter(subquery -> !isTotal(subquery))
                .flatMap(subquery -> subquery.descendants(Select.class).stream())
                .filter(inner -> inner.factors().stream().anyMatch(this::isSource))
                .anyMatch(inner -> {
                    RowPairing pairing = findPairing(Stream.concat(sources.stream(), inner.factors().stream()));
                    return !pairing.hasEqualKeys(inner) && !pairing.looksUpKey(query, inner);
                });
    }

    private RowPairing findPairing(Stream<Factor> factors) {
        return new RowPairing(
                key, factors.filter(this::hasSource).map(Factor::qualifier).toList());
    }

    /** Whether a subquery, a derived table or a {@code WITH} query counts or sums rows. */
    private boolean isTotal(Node node) {
        Stream<? extends Node> definitions = node instanceof TableSource.CteReference reference
                ? findAll(With.Cte.class)
                        .filter(query -> Names.normalize(query.name().last()).equals(nameOf(reference)))
                : Stream.of(node);
        return definitions.anyMatch(query -> COUNT_OR_SUM.matcher(query.text()).find());
    }

    private boolean joinsSourceWithItself(RowSelection query) {
        List<String> joined = Stream.concat(
                        query.from().stream(),
                        query.whereTerms().stream()
                                .flatMap(term -> term.subqueries().stream())
                                .filter(TransitionQueries::isTest))
                .flatMap(part -> part.descendants(Factor.class).stream())
                .map(TransitionQueries::nameOf)
                .toList();
        return query.factors().stream()
                .anyMatch(factor -> isSource(factor) && Collections.frequency(joined, nameOf(factor)) > 1);
    }

    /** Finds {@code LEFT JOIN gone … WHERE gone.id IS NULL}. */
    private boolean isAntiJoin(RowSelection query) {
        return TEST_FOR_NULL.matcher(query.whereText()).find()
                && query.from().stream()
                        .flatMap(chain -> chain.descendantsOutsideOfSubqueries(TableSource.Join.class).stream())
                        .anyMatch(this::keepsRowsWithoutSource);
    }

    private boolean keepsRowsWithoutSource(TableSource.Join join) {
        boolean isLeft = hasSource(join.left());
        boolean isRight = hasSource(join.right());
        return switch (join.type()) {
            case INNER -> false;
            case LEFT -> isRight && !isLeft;
            case RIGHT -> isLeft && !isRight;
            case FULL -> isLeft != isRight;
        };
    }

    /** In contrast, {@code SELECT * FROM became EXCEPT SELECT * FROM was} compares each row with itself. */
    private boolean subtractsSource(SetOperation operation) {
        List<QueryBody> operands = operation.operands();
        return IntStream.range(1, operands.size())
                .filter(i -> operation.operators().get(i - 1).startsWith("EXCEPT") && hasSource(operands.get(i)))
                .anyMatch(i -> !selectsKey(operands.get(0)) || !selectsKey(operands.get(i)));
    }

    /** Whether a subquery after {@code IN} selects the key, or one after {@code EXISTS} compares it. */
    private boolean testsKey(Query test) {
        Select select = test.select();
        if (select == null || !follows(test, Set.of("EXISTS"))) {
            return selectsKey(test);
        }
        return hasKey(
                select,
                select.whereTerms().stream()
                        .filter(term -> EQUALS_SIGN.matcher(term.text()).find())
                        .flatMap(term -> term.names().stream())
                        .toList());
    }

    /** Whether each row of a result belongs to one changed row, because it has the key or the whole row. */
    private boolean selectsKey(QueryBody body) {
        if (body instanceof Query query) {
            return selectsKey(query.body());
        }
        if (body instanceof SetOperation operation) {
            return operation.operands().stream().allMatch(this::selectsKey);
        }
        if (!(body instanceof Select select) || !hasSource(select)) {
            return false;
        }
        List<Expression> values =
                select.items().stream().map(QueryBody.SelectItem::value).toList();
        List<String> qualifiers = findQualifiersOfSources(select);
        boolean selectsWholeRow = values.isEmpty()
                || select.items().stream().anyMatch(QueryBody.SelectItem::isStar)
                || values.stream()
                        .flatMap(value -> value.names().stream())
                        .anyMatch(name -> name.parts().size() == 1 && qualifiers.contains(name.last()));
        // A cast keeps the keys apart. An operator, as in id % 3, may not.
        return selectsWholeRow
                || hasKey(
                        select,
                        values.stream()
                                .filter(value ->
                                        value.asName() != null || value.text().contains("::"))
                                .flatMap(value -> value.names().stream())
                                .toList());
    }

    private boolean hasKey(Select select, List<Name> columns) {
        List<String> qualifiers = findQualifiersOfSources(select);
        return !key.isEmpty()
                && columns.stream()
                        .filter(column -> column.qualifier().isEmpty() || qualifiers.contains(column.qualifier()))
                        .map(column -> Names.normalize(column.last()))
                        .toList()
                        .containsAll(key);
    }

    private List<String> findQualifiersOfSources(Select select) {
        return select.factors().stream()
                .filter(this::hasSource)
                .map(Factor::qualifier)
                .toList();
    }

    private static boolean isTest(Query subquery) {
        return follows(subquery, Set.of("IN", "ANY", "EXISTS"));
    }

    /** Whether one of these keywords stands before the parentheses of a subquery, or before the {@code ARRAY} around them. */
    private static boolean follows(Query subquery, Set<String> keywords) {
        SqlTemplate sql = subquery.span().source();
        int before = subquery.span().start() - 2;
        return sql.isKeyword(sql.isKeyword(before, Set.of("ARRAY")) ? before - 2 : before, keywords);
    }

    private static boolean isWithin(Node node, List<Node> others) {
        return others.stream()
                .anyMatch(other -> other.descendants(Node.class).stream().anyMatch(node::equals));
    }

    private boolean hasSource(Node node) {
        return node.descendants(Factor.class).stream().anyMatch(this::isSource);
    }

    private boolean isSource(Factor factor) {
        return sourceNames.contains(nameOf(factor));
    }

    /** Returns the lower-case name of an unqualified table or of a {@code WITH} query; empty for any other item. */
    private static String nameOf(Factor factor) {
        if (factor instanceof TableSource.CteReference query) {
            return Names.normalize(query.name().last());
        }
        return factor instanceof TableSource.Table table
                        && table.name().qualifier().isEmpty()
                ? Names.normalize(table.name().last())
                : "";
    }

    private <T> Stream<T> findAll(Class<T> type) {
        return statements.stream().flatMap(statement -> statement.descendants(type).stream());
    }
}
