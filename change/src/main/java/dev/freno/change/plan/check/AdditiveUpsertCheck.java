package dev.freno.change.plan.check;

import static dev.freno.change.plan.check.GroupedUpsert.normalize;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer.Token;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.With;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks the one form of grouping in which a group may span several chunks: an upsert that adds each chunk's sums to
 * the stored sums, or keeps the greater or the lesser of the two values.
 *
 * <pre>{@code
 * INSERT INTO totals SELECT customer, COUNT(*) FROM orders GROUP BY customer
 *   ON CONFLICT (customer) DO UPDATE SET n = totals.n + EXCLUDED.n
 * }</pre>
 */
final class AdditiveUpsertCheck {
    private static final Set<Integer> INTEGER_TYPES =
            Set.of(Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT);
    private static final Set<Integer> DECIMAL_TYPES = Set.of(Types.DECIMAL, Types.NUMERIC);

    private static final Set<Integer> TIME_TYPES =
            Set.of(Types.DATE, Types.TIME, Types.TIMESTAMP, Types.TIMESTAMP_WITH_TIMEZONE);

    /** Matches what may stand around a sum, with {@code #} in place of the sum: a default of zero, and one cast. */
    private static final Pattern AROUND_SUM =
            Pattern.compile("(?i)(CAST\\(|\\(|COALESCE\\(|IFNULL\\()*#(?<before>(,0\\)|\\))*)"
                    + "(?<cast>(::|AS)\\w+(\\(\\d+(,\\d+)?\\))?)?(?<after>(,0\\)|\\))*)");

    private final Connection connection;
    private final Dialect dialect;
    private final GroupedUpsert upsert;
    private final Insert insert;
    private final Select select;
    private final AggregateFinder aggregates;
    private final SqlTemplate sql;

    AdditiveUpsertCheck(Connection connection, Dialect dialect, GroupedUpsert upsert, AggregateFinder aggregates) {
        this.connection = connection;
        this.dialect = dialect;
        this.upsert = upsert;
        this.insert = upsert.insert();
        this.select = upsert.select();
        this.aggregates = aggregates;
        this.sql = insert.span().source();
    }

    /** Returns why the chunks' results might not add up to the plain statement's result; empty if they always do. */
    String findObstacle() throws SQLException {
        String table =
                dialect.quotedTableName(connection, insert.target().name().text());
        List<String> columns = insert.columns().isEmpty()
                ? List.copyOf(Sql.readColumnTypes(connection, table).keySet())
                : insert.columns().stream().map(Name::text).toList();
        Map<String, Assignment> assignments = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (Assignment assignment : upsert.assignments()) {
            if (assignments.put(assignment.columns().get(0).last(), assignment) != null) {
                return assignment.columns().get(0).text() + " is assigned twice";
            }
        }
        Set<String> summed = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        assignments.forEach((column, assignment) -> {
            if (!GroupedUpsert.isClock(assignment.value().text())) {
                summed.add(column);
            }
        });
        String trigger = findTriggerOnColumns(table, summed);
        if (!trigger.isEmpty()) {
            return "the trigger " + trigger + " would see the partial sums of each chunk";
        }
        Catalog catalog = Catalog.of(connection, dialect);
        for (Catalog.ColumnDefinition column : catalog.columns(catalog.resolveExisting(table))) {
            boolean isListed = columns.stream().map(sql::unquoteIdentifier).anyMatch(column.name()::equalsIgnoreCase);
            Assignment assignment = assignments.get(column.name());
            boolean getsTimeEitherWay = assignment != null
                    && GroupedUpsert.isClock(assignment.value().text())
                    && GroupedUpsert.isClock(column.defaultValue())
                    && columns.stream()
                            .limit(upsert.items().size())
                            .map(sql::unquoteIdentifier)
                            .noneMatch(column.name()::equalsIgnoreCase);
            if (getsTimeEitherWay) {
                assignments.remove(column.name());
            }
            if (column.isSetOnUpdate()
                    && column.generation().isEmpty()
                    && !isListed
                    && !column.defaultValue().matches("(?i)current_timestamp.*")) {
                return "ON UPDATE would set " + column.name()
                        + " in the rows that the job has inserted. Insert NOW() into that column";
            }
        }
        Set<String> grouped = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (int i = 0; i < upsert.items().size(); i++) {
            Expression value = upsert.items().get(i).value();
            String column = i < columns.size() ? sql.unquoteIdentifier(columns.get(i)) : "";
            Assignment assignment = assignments.remove(column);
            String obstacle = assignment != null
                    ? findObstacleInAssignment(assignment, upsert.items().get(i), table, columns.get(i))
                    : aggregates.containsAggregate(List.of(value)) ? value.text() + " is not added up" : "";
            if (!obstacle.isEmpty()) {
                return obstacle;
            }
            if (isSameForWholeGroup(value)) {
                grouped.add(column);
            }
        }
        if (!assignments.isEmpty()) {
            return "the SELECT has no sum for " + String.join(", ", assignments.keySet());
        }
        boolean hasKey = UniqueKeyFinder.findAll(connection, dialect, table).stream()
                .anyMatch(key -> key.stream().map(sql::unquoteIdentifier).allMatch(grouped::contains));
        return hasKey
                ? ""
                : insert.target().name().text() + " has no unique key on the grouped columns that is NOT NULL, so each"
                        + " chunk could insert its own row for a group";
    }

    private String findObstacleInAssignment(Assignment assignment, SelectItem item, String table, String column)
            throws SQLException {
        Expression value = item.value();
        String unknown = assignment.text() + " neither adds the new value, nor keeps the GREATEST or LEAST of the two";
        return switch (upsert.classify(assignment, item)) {
            case SUM -> findObstacleInSum(value, table, column);
            case MAXIMUM -> findObstacleInExtreme(value, "MAX", table, column);
            case MINIMUM -> findObstacleInExtreme(value, "MIN", table, column);
            case REPLACEMENT -> GroupedUpsert.isConstantOrClock(value) ? "" : unknown;
            case UNKNOWN -> unknown;
        };
    }

    /** The stored value must sort as the original does, which text with another collation would not. */
    private String findObstacleInExtreme(Expression value, String function, String table, String column)
            throws SQLException {
        Call call = value.asCall();
        if (call == null || !call.isNamed(function)) {
            return value.text() + " is not a plain " + function;
        }
        Expression argument = value.argumentsOf(call).get(0);
        NumberType source = readType(argument.text(), select.fromText());
        String order = readType(column, table).order();
        if (order.isEmpty() || !order.equals(source.order())) {
            return value.text() + " and " + column + " are not both numbers, or both times of the same type";
        }
        // Only PostgreSQL's GREATEST and LEAST ignore NULL.
        return sql.isPostgres()
                        || (select.groupBy() != null && !findType(argument).isNullable())
                ? ""
                : value.text() + " can be NULL for one chunk, which would make the result NULL";
    }

    /** Names a trigger that may use one of the columns; empty if there is none. */
    private String findTriggerOnColumns(String table, Set<String> columns) throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        for (Catalog.TriggerEvent event : List.of(Catalog.TriggerEvent.INSERT, Catalog.TriggerEvent.UPDATE)) {
            for (Routine trigger : catalog.triggers(table, event)) {
                SqlCode body = SqlCode.ofBody(sql.syntax, trigger.source());
                if (body == null
                        || body.assignedColumnsOfRow() == null
                        || body.words().stream().anyMatch(columns::contains)
                        || (event == Catalog.TriggerEvent.UPDATE && !onlyAssignsFixedValues(body))) {
                    return trigger.name();
                }
            }
        }
        return "";
    }

    private boolean isSameForWholeGroup(Expression value) {
        QueryBody.GroupBy groupBy = select.groupBy();
        List<Expression> keys = groupBy == null ? List.of() : groupBy.keys();
        Name name = value.asName();
        return value.span().tokens().stream().allMatch(Token::isLiteral)
                || keys.stream()
                        .map(key -> UnchunkableClauseCheck.resolveOutputColumn(select.items(), key))
                        .anyMatch(key -> normalize(key).equalsIgnoreCase(normalize(value))
                                || (name != null && normalize(key).equalsIgnoreCase(name.last())));
    }

    private String findObstacleInSum(Expression value, String table, String column) throws SQLException {
        String unknown = value.text() + " is neither a plain SUM nor a plain COUNT";
        Call call = value.calls().stream()
                .filter(aggregate -> aggregate.isNamed("SUM") || aggregate.isNamed("COUNT"))
                .findFirst()
                .orElse(null);
        if (call == null || sql.tokenEquals(call.arguments().start(), "DISTINCT")) {
            return unknown;
        }
        int end = call.span().end();
        boolean hasFilter = end < value.span().end() && sql.tokens.get(end).matches("FILTER");
        Matcher around = AROUND_SUM.matcher(normalize(
                        value.part(value.span().start(), call.span().start())) + "#"
                + normalize(value.part(
                        hasFilter ? sql.findClosingParenthesis(end + 1) + 1 : end,
                        value.span().end())));
        if (!around.matches()) {
            return unknown;
        }
        int scaleOfCast = around.group("cast") == null
                ? Integer.MAX_VALUE
                : readType(value.text(), select.fromText()).scale();
        if (call.isNamed("COUNT")) {
            return scaleOfCast < 0 ? unknown : "";
        }
        Expression summand = value.argumentsOf(call).get(0);
        NumberType source = findType(withoutDefaultOfZero(summand));
        boolean isSummandNeverNull = !withoutDefaultOfZero(summand).equals(summand) || !source.isNullable();
        boolean hasDefault = (around.group("before") + around.group("after")).contains(",0");
        if (!hasDefault && !(isSummandNeverNull && !hasFilter && select.groupBy() != null)) {
            return value.text() + " can be NULL for one chunk, which would make the total NULL. Write COALESCE("
                    + value.text() + ", 0), which stores 0 for a group without values";
        }
        NumberType target = readType(column, table);
        return source.scale() < 0 || source.scale() > Math.min(target.scale(), scaleOfCast)
                ? value.text() + " could be rounded in each chunk. Give " + column
                        + " a decimal type that holds the exact sum, or cast the" + " summand to the type of " + column
                        + ", which rounds each row instead of the sum"
                : "";
    }

    /** Returns the {@code x} of {@code COALESCE(x, 0)}, and any other expression unchanged. */
    private static Expression withoutDefaultOfZero(Expression value) {
        Call call = value.asCall();
        List<Expression> arguments = call != null && (call.isNamed("COALESCE") || call.isNamed("IFNULL"))
                ? value.argumentsOf(call)
                : List.of();
        return arguments.size() == 2 && arguments.get(1).text().equals("0") ? arguments.get(0) : value;
    }

    /**
     * The type of a value that is summed up or compared.
     *
     * @param scale the number of decimal places; -1 for a type whose sums depend on their order, such as {@code FLOAT}
     * @param order the same text for types that sort alike; empty for a type that is neither a number nor a time
     */
    private record NumberType(int scale, boolean isNullable, String order) {
        NumberType(int scale, boolean isNullable) {
            this(scale, isNullable, "");
        }
    }

    /**
     * Determines the type of a summand. PostgreSQL reports neither the decimal places of {@code price * quantity} nor
     * whether it can be NULL, so sums and products of columns and numbers are computed from their operands.
     */
    private NumberType findType(Expression summand) throws SQLException {
        String from = select.fromText();
        boolean hasOnlyInnerJoins = Stream.<Node>concat(Stream.of(select), findEarlierQueries().stream())
                .flatMap(query -> query.descendants(RowSelection.class).stream())
                .filter(query -> !select.span().contains(query.span()) || Scopes.isSame(query, select))
                .allMatch(query -> query.factors().stream()
                        .allMatch(factor ->
                                (factor instanceof TableSource.Table || factor instanceof TableSource.CteReference)
                                        && !query.isOnNullableSide(factor)));
        long scale = 0;
        long scaleOfProduct = 0;
        boolean isNullable = false;
        int start = summand.span().start();
        int end = summand.span().end();
        for (int i = start; i <= end; i++) {
            if (i < end && !sql.tokenEquals(i, "*") && !sql.tokenEquals(i, "+") && !sql.tokenEquals(i, "-")) {
                continue;
            }
            Expression operand = summand.part(start, i);
            Name column = operand.asName();
            if (column == null && (start == i || !operand.text().matches("\\d+(\\.\\d+)?"))) {
                NumberType reported = readType(summand.text(), from);
                return new NumberType(reported.scale(), reported.isNullable() || !hasOnlyInnerJoins);
            }
            NumberType type = column == null
                    ? new NumberType(new BigDecimal(operand.text()).scale(), false)
                    : readType(operand.text(), from);
            if (type.scale() < 0) {
                return new NumberType(-1, isNullable);
            }
            isNullable |= column != null && (type.isNullable() || !hasOnlyInnerJoins) && !conditionExcludesNull(column);
            scaleOfProduct = (sql.tokenEquals(start - 1, "*") ? scaleOfProduct : 0) + type.scale();
            scale = Math.max(scale, scaleOfProduct);
            start = i + 1;
        }
        return new NumberType((int) Math.min(scale, Integer.MAX_VALUE), isNullable);
    }

    /** Whether the {@code WHERE} clause has a term such as {@code total IS NOT NULL} or {@code total > 0}. */
    private boolean conditionExcludesNull(Name column) {
        Expression where = select.where();
        for (Expression term : where == null ? List.<Expression>of() : where.conjuncts()) {
            Name tested = term.names().isEmpty() ? null : term.names().get(0);
            if (tested != null
                    && tested.span().start() == term.span().start()
                    && tested.parts().equals(column.parts())
                    && normalize(term.part(tested.span().end(), term.span().end()))
                            .matches("(?i)ISNOTNULL|([<>]=?|=|<>|!=)-?[\\d.]+")) {
                return true;
            }
        }
        return false;
    }

    /** Returns the {@code WITH} queries that the grouping query can read, such as {@code gone AS (DELETE … RETURNING …)}. */
    private List<With.Cte> findEarlierQueries() {
        return Stream.of(sql.tree().with(), insert.source().with())
                .filter(Objects::nonNull)
                .flatMap(with -> with.queries().stream())
                .filter(cte -> cte.span().end() <= select.span().start() && !(cte.body() instanceof Insert))
                .toList();
    }

    /** Writes a {@code WITH} query that changes rows as one that only selects what it returns. */
    private String withoutChange(With.Cte cte) {
        String head = sql.textOfTokenRange(cte.span().start(), cte.body().span().start());
        return cte.body() instanceof RowChange change
                ? head + "SELECT " + change.returning().stream().map(Node::text).collect(Collectors.joining(", "))
                        + " FROM " + change.fromText() + ")"
                : cte.text();
    }

    private NumberType readType(String value, String from) throws SQLException {
        String with = findEarlierQueries().stream().map(this::withoutChange).collect(Collectors.joining(", "));
        boolean isRecursive = sql.tree().descendants(With.class).stream().anyMatch(With::isRecursive);
        String query = sql.of((with.isEmpty() ? "" : (isRecursive ? "WITH RECURSIVE " : "WITH ") + with + " ")
                        + "SELECT " + value + " FROM " + from + " LIMIT 0")
                .replacePlaceholders(alias -> "FALSE");
        try (BoundStatement statement = Sql.prepare(connection, query);
                ResultSet empty = statement.executeQuery()) {
            ResultSetMetaData type = empty.getMetaData();
            // PostgreSQL's numeric without a precision has any number of decimal places.
            int decimalPlaces = type.getPrecision(1) == 0 ? Integer.MAX_VALUE : type.getScale(1);
            int sqlType = type.getColumnType(1);
            boolean isNumber = INTEGER_TYPES.contains(sqlType)
                    || DECIMAL_TYPES.contains(sqlType)
                    || (sqlType == Types.DOUBLE && !type.getColumnTypeName(1).equals("money"))
                    || sqlType == Types.REAL;
            return new NumberType(
                    INTEGER_TYPES.contains(sqlType) ? 0 : DECIMAL_TYPES.contains(sqlType) ? decimalPlaces : -1,
                    type.isNullable(1) != ResultSetMetaData.columnNoNulls,
                    isNumber ? "number" : TIME_TYPES.contains(sqlType) ? type.getColumnTypeName(1) : "");
        }
    }

    /** An update trigger runs for each chunk of a group, so it must not count its calls, as {@code NEW.n := NEW.n + 1} does. */
    private static boolean onlyAssignsFixedValues(SqlCode trigger) {
        SqlTemplate body = trigger.sql();
        return trigger.changes().isEmpty()
                && IntStream.range(0, body.tokens.size())
                        .filter(i -> (body.tokenEquals(i, "NEW") || body.tokenEquals(i, "OLD")) && body.isQualifier(i))
                        .allMatch(i -> body.tokenEquals(i + 3, "=") || body.tokenEquals(i + 3, ":"));
    }
}
