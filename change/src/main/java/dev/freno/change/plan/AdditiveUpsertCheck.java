package dev.freno.change.plan;

import dev.freno.change.sql.Catalog;
import dev.freno.change.sql.Dialect;
import dev.freno.change.sql.Routine;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.sql.SqlTokenizer.Token;
import dev.freno.change.sql.UniqueKeyFinder;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.With;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Checks the one form of grouping in which a group may span several chunks: an upsert that adds each chunk's sums to
 * the stored sums.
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

    private final Connection connection;
    private final Dialect dialect;
    private final Insert insert;
    private final Select select;
    private final AggregateFinder aggregates;
    private final SqlTemplate sql;

    AdditiveUpsertCheck(
            Connection connection, Dialect dialect, Insert insert, Select select, AggregateFinder aggregates) {
        this.connection = connection;
        this.dialect = dialect;
        this.insert = insert;
        this.select = select;
        this.aggregates = aggregates;
        this.sql = insert.span().source();
    }

    /** Whether a statement inserts the rows of this query directly, and each of its assignments adds the new value. */
    static boolean isCandidate(Insert insert, Select select) {
        SqlStatement.Upsert upsert = insert.upsert();
        return upsert != null
                && upsert.where() == null
                && !upsert.assignments().isEmpty()
                && upsert.assignments().stream().allMatch(assignment -> addsNewValue(insert, assignment))
                && select.equals(insert.source().select())
                && select.having() == null
                && select.items().stream().noneMatch(SelectItem::isStar)
                && insert.descendants(With.class).isEmpty();
    }

    private static boolean addsNewValue(Insert insert, Assignment assignment) {
        String column = Pattern.quote(assignment.columns().get(0).last());
        String stored = "(" + Pattern.quote(insert.target().qualifier()) + "\\.)?" + column;
        String added = "(VALUES\\(" + column + "\\)|EXCLUDED\\." + column + ")";
        return assignment.columns().size() == 1
                && assignment.subscripts().isEmpty()
                && normalize(assignment.value())
                        .matches("(?i)" + stored + "\\+" + added + "|" + added + "\\+" + stored);
    }

    private static String normalize(Expression value) {
        Span span = value.span();
        return IntStream.range(span.start(), span.end())
                .mapToObj(i -> span.source().tokens.get(i).kind() == Token.Kind.NAME
                        ? span.source().qualifiedNameAt(i).get(0)
                        : span.source().textOfTokenRange(i, i + 1))
                .collect(Collectors.joining());
    }

    /** Returns why the chunks' results might not add up to the plain statement's result; empty if they always do. */
    String findObstacle() throws SQLException {
        String table =
                dialect.quotedTableName(connection, insert.target().name().text());
        List<String> columns = insert.columns().isEmpty()
                ? List.copyOf(Sql.readColumnTypes(connection, table).keySet())
                : insert.columns().stream().map(Name::text).toList();
        Set<String> added = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        Objects.requireNonNull(insert.upsert())
                .assignments()
                .forEach(assignment -> added.add(assignment.columns().get(0).last()));
        String trigger = findTriggerOnColumns(table, added);
        if (!trigger.isEmpty()) {
            return "the trigger " + trigger + " would see the partial sums of each chunk";
        }
        Catalog catalog = Catalog.of(connection, dialect);
        for (Catalog.ColumnDefinition column : catalog.columns(catalog.resolveExisting(table))) {
            boolean isListed = columns.stream().map(sql::unquoteIdentifier).anyMatch(column.name()::equalsIgnoreCase);
            if (column.isSetOnUpdate()
                    && column.generation().isEmpty()
                    && !isListed
                    && !column.defaultValue().matches("(?i)current_timestamp.*")) {
                return "ON UPDATE would set " + column.name()
                        + " in the rows that the job has inserted. Insert NOW() into that column";
            }
        }
        Set<String> grouped = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (int i = 0; i < select.items().size(); i++) {
            Expression value = select.items().get(i).value();
            String column = i < columns.size() ? sql.unquoteIdentifier(columns.get(i)) : "";
            String obstacle = added.remove(column)
                    ? findObstacleInSum(value, table, columns.get(i))
                    : aggregates.containsAggregate(List.of(value)) ? value.text() + " is not added up" : "";
            if (!obstacle.isEmpty()) {
                return obstacle;
            }
            if (isSameForWholeGroup(value)) {
                grouped.add(column);
            }
        }
        if (!added.isEmpty()) {
            return "the SELECT has no sum for " + String.join(", ", added);
        }
        boolean hasKey = UniqueKeyFinder.findAll(connection, dialect, table).stream()
                .anyMatch(key -> key.stream().map(sql::unquoteIdentifier).allMatch(grouped::contains));
        return hasKey
                ? ""
                : insert.target().name().text() + " has no unique key on the grouped columns that is NOT NULL, so each"
                        + " chunk could insert its own row for a group";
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
        Expression sum = withoutDefaultOfZero(value);
        Call call = sum.asCall();
        boolean isSum = call != null && call.isNamed("SUM");
        if (call == null
                || !(isSum || call.isNamed("COUNT"))
                || sql.tokenEquals(call.arguments().start(), "DISTINCT")) {
            return value.text() + " is neither a plain SUM nor a plain COUNT";
        }
        if (!isSum) {
            return "";
        }
        Expression summand = sum.argumentsOf(call).get(0);
        NumberType source = findType(withoutDefaultOfZero(summand));
        boolean isSummandNeverNull = !withoutDefaultOfZero(summand).equals(summand) || !source.isNullable();
        if (sum.equals(value) && !(isSummandNeverNull && select.groupBy() != null)) {
            return value.text() + " can be NULL for one chunk, which would make the total NULL. Write COALESCE("
                    + value.text() + ", 0), which stores 0 for a group without values";
        }
        NumberType target = readType(column, table);
        return source.scale() < 0 || source.scale() > target.scale()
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

    /** The number of decimal places is -1 for a type whose sums depend on their order, such as {@code FLOAT}. */
    private record NumberType(int scale, boolean isNullable) {}

    /**
     * Determines the type of a summand. PostgreSQL reports neither the decimal places of {@code price * quantity} nor
     * whether it can be NULL, so sums and products of columns and numbers are computed from their operands.
     */
    private NumberType findType(Expression summand) throws SQLException {
        String from = select.from().stream().map(Node::text).collect(Collectors.joining(", "));
        boolean hasOnlyInnerJoins = select.factors().stream()
                .allMatch(factor -> factor instanceof TableSource.Table && !select.isOnNullableSide(factor));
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

    private NumberType readType(String value, String from) throws SQLException {
        String query = sql.of("SELECT " + value + " FROM " + from + " LIMIT 0").replacePlaceholders(alias -> "FALSE");
        try (PreparedStatement statement = connection.prepareStatement(query);
                ResultSet empty = statement.executeQuery()) {
            ResultSetMetaData type = empty.getMetaData();
            // PostgreSQL's numeric without a precision has any number of decimal places.
            int decimalPlaces = type.getPrecision(1) == 0 ? Integer.MAX_VALUE : type.getScale(1);
            int sqlType = type.getColumnType(1);
            return new NumberType(
                    INTEGER_TYPES.contains(sqlType) ? 0 : DECIMAL_TYPES.contains(sqlType) ? decimalPlaces : -1,
                    type.isNullable(1) != ResultSetMetaData.columnNoNulls);
        }
    }

    /** An update trigger runs for each chunk of a group, so it must not count its calls, as {@code NEW.n := NEW.n + 1} does. */
    private static boolean onlyAssignsFixedValues(SqlCode trigger) {
        SqlTemplate body = trigger.sql();
        return trigger.changes().isEmpty()
                && IntStream.range(0, body.tokens.size())
                        .filter(i -> (body.tokenEquals(i, "NEW") || body.tokenEquals(i, "OLD"))
                                && body.tokenEquals(i + 1, "."))
                        .allMatch(i -> body.tokenEquals(i + 3, "=") || body.tokenEquals(i + 3, ":"));
    }
}
