package dev.freno.change.syntax;

import static dev.freno.change.syntax.TokenCursor.words;

import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.QueryBody.GroupBy;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Parses queries, and the clauses that they share with other statements. Not thread-safe. */
final class QueryParser {
    /** MySQL rejects a deeper nesting itself. */
    private static final int MAX_NESTED_QUERIES = 64;

    private static final Set<String> SET_OPERATORS = words("UNION INTERSECT EXCEPT");
    private static final Set<String> AFTER_QUERY_IN_PARENTHESES =
            words("UNION INTERSECT EXCEPT ORDER LIMIT OFFSET FETCH FOR LOCK )");
    private static final Set<String> QUANTIFIERS = words("ALL DISTINCT");
    private static final Set<String> DISTINCT = words("DISTINCT DISTINCTROW UNIQUE");
    private static final Set<String> DIRECTIONS = words("ASC DESC");
    private static final Set<String> FIRST_OR_LAST = words("FIRST LAST");
    private static final Set<String> FIRST_OR_NEXT = words("FIRST NEXT");
    private static final Set<String> ROWS = words("ROW ROWS");
    private static final Set<String> LOCK_STRENGTHS = words("UPDATE SHARE");
    private static final Set<String> SEARCH_ORDERS = words("BREADTH DEPTH");

    /** The options of MySQL's {@code SELECT} that do not change its rows. */
    private static final Set<String> SELECT_OPTIONS = words("""
            ALL HIGH_PRIORITY STRAIGHT_JOIN SQL_SMALL_RESULT SQL_BIG_RESULT SQL_BUFFER_RESULT SQL_CACHE SQL_NO_CACHE
            SQL_CALC_FOUND_ROWS""");

    final ExpressionParser expressions;
    final FromParser tables;
    private final TokenCursor in;
    private final Supplier<SqlStatement> statementParser;

    /** The names of the {@code WITH} queries that are visible at the cursor, innermost last. */
    private final List<Name> visibleCtes = new ArrayList<>();

    private int depth;

    QueryParser(TokenCursor in, Supplier<SqlStatement> statementParser) {
        this.in = in;
        this.statementParser = statementParser;
        this.expressions = new ExpressionParser(in, this);
        this.tables = new FromParser(in, this, expressions);
    }

    /** Returns whether the current token is a parenthesis that encloses a query, as opposed to an expression or join. */
    boolean isAtSubquery() {
        int ahead = 0;
        while (in.word(ahead).equals("(")) {
            // In ((SELECT 1) + 1), only the inner parentheses enclose a query.
            int after = in.sql.findClosingParenthesis(in.position() + ahead) + 1 - in.position();
            if (ahead > 0 && !AFTER_QUERY_IN_PARENTHESES.contains(in.word(after))) {
                return false;
            }
            ahead++;
        }
        return ahead > 0
                && switch (in.word(ahead)) {
                    case "SELECT", "WITH", "TABLE" -> true;
                    case "VALUES" -> in.word(ahead + 1).equals("ROW") || beginsRowsOfValues(ahead + 1);
                    default -> false;
                };
    }

    /** On MySQL and MariaDB, {@code VALUES(column)} is also a function of {@code ON DUPLICATE KEY UPDATE}. */
    private boolean beginsRowsOfValues(int ahead) {
        Token.Kind first = in.kind(ahead + 1);
        boolean isColumn = (first == Token.Kind.NAME || first == Token.Kind.WORD)
                && !in.sql.tokens.get(in.position() + ahead + 1).isLiteral();
        return in.word(ahead).equals("(") && (in.isPostgres || !isColumn);
    }

    /** Parses a query in parentheses. */
    Query parseSubquery() {
        in.expect("(");
        Query query = parseQuery();
        in.expect(")");
        return query;
    }

    Query parseQuery() {
        return inScopeOfWith((start, with) -> parseQueryAfterWith(start, with));
    }

    /** Parses what follows an optional {@code WITH} clause. */
    interface AfterWith<T> {
        T parse(int start, @Nullable With with);
    }

    /** Parses an optional {@code WITH} clause, and then a statement that can use its names. */
    <T> T inScopeOfWith(AfterWith<T> statement) {
        if (++depth > MAX_NESTED_QUERIES) {
            throw in.refusal(
                    Reason.INPUT_TOO_LARGE,
                    "queries are nested more than " + MAX_NESTED_QUERIES + " deep. Write the keys of the rows into a"
                            + " table first, and use the condition id IN (SELECT id FROM that_table)");
        }
        int start = in.position();
        int outerCtes = visibleCtes.size();
        T parsed = statement.parse(start, in.isAt("WITH") ? parseWith() : null);
        visibleCtes.subList(outerCtes, visibleCtes.size()).clear();
        depth--;
        return parsed;
    }

    private With parseWith() {
        int start = in.position();
        in.expect("WITH");
        boolean isRecursive = in.accept("RECURSIVE");
        if (isRecursive) {
            // With RECURSIVE, a query can use its own name and the later names, so collect the names first.
            int first = in.position();
            visibleCtes.addAll(in.readList(this::skipCte));
            in.moveTo(first);
        }
        List<With.Cte> queries = in.readList(() -> {
            With.Cte cte = parseCte();
            visibleCtes.add(cte.name());
            return cte;
        });
        return new With(in.spanFrom(start), isRecursive, queries);
    }

    private Name skipCte() {
        Name name = in.readIdentifier();
        parseCteHead();
        in.skipParentheses();
        parseSearchAndCycle();
        return name;
    }

    private With.Cte parseCte() {
        int start = in.position();
        Name name = in.readIdentifier();
        List<Name> columns = parseCteHead();
        in.expect("(");
        SqlStatement body = statementParser.get();
        in.expect(")");
        Span searchAndCycle = parseSearchAndCycle();
        return new With.Cte(in.spanFrom(start), name, columns, body, searchAndCycle);
    }

    /** Parses the tokens between the name and the body of a {@code WITH} query, and returns the names of its columns. */
    private List<Name> parseCteHead() {
        List<Name> columns = in.isAt("(") ? in.readNamesInParentheses() : List.of();
        in.expect("AS");
        if (!in.accept("NOT", "MATERIALIZED")) {
            in.accept("MATERIALIZED");
        }
        return columns;
    }

    private @Nullable Span parseSearchAndCycle() {
        int start = in.position();
        if (in.accept("SEARCH")) {
            in.expectAny(SEARCH_ORDERS);
            in.expect("FIRST", "BY");
            in.readList(in::readIdentifier);
            in.expect("SET");
            in.readIdentifier();
        }
        if (in.accept("CYCLE")) {
            in.readList(in::readIdentifier);
            if (!in.accept("RESTRICT")) {
                in.expect("SET");
                in.readIdentifier();
                if (in.accept("TO")) {
                    expressions.parseExpression();
                    in.expect("DEFAULT");
                    expressions.parseExpression();
                }
                in.expect("USING");
                in.readIdentifier();
            }
        }
        return in.position() == start ? null : in.spanFrom(start);
    }

    /** Returns the name in the definition of the {@code WITH} query that a table name refers to; null for a table. */
    @Nullable Name findCte(Name table) {
        for (int i = visibleCtes.size() - 1; i >= 0 && table.parts().size() == 1; i--) {
            Name cte = visibleCtes.get(i);
            boolean isSame = in.sql.syntax.ignoresCaseOfCteNames
                    ? cte.last().equalsIgnoreCase(table.last())
                    : cte.last().equals(table.last());
            if (isSame && !in.isPostgres && cte.span().start() > table.span().start()) {
                throw in.refusal(
                        Reason.UNSUPPORTED_SYNTAX,
                        table.text() + " is used before WITH defines it, which MySQL and MariaDB read differently");
            }
            if (isSame) {
                return cte;
            }
        }
        return null;
    }

    Query parseQueryAfterWith(int start, @Nullable With with) {
        QueryBody body = parseSetOperation();
        Query.OrderBy orderBy = parseOrderBy();
        Query.Limit limit = parseLimit();
        Span locking = parseLocking();
        // PostgreSQL also accepts the locking clause before LIMIT.
        limit = limit == null && in.isPostgres ? parseLimit() : limit;
        return new Query(in.spanFrom(start), with, body, orderBy, limit, locking);
    }

    private QueryBody parseSetOperation() {
        int start = in.position();
        List<QueryBody> operands = new ArrayList<>(List.of(parseOperand()));
        List<String> operators = new ArrayList<>();
        while (in.isAtAny(SET_OPERATORS)) {
            String operator = in.word(0);
            in.advance();
            operators.add(in.isAt("ALL") ? operator + " ALL" : operator);
            in.acceptAny(QUANTIFIERS);
            operands.add(parseOperand());
        }
        return operators.isEmpty()
                ? operands.get(0)
                : new QueryBody.SetOperation(in.spanFrom(start), List.copyOf(operands), List.copyOf(operators));
    }

    private QueryBody parseOperand() {
        int start = in.position();
        if (in.isAt("(")) {
            return parseSubquery();
        }
        if (in.accept("VALUES")) {
            return parseRows(start);
        }
        if (in.accept("TABLE")) {
            List<TableSource> from = List.of(tables.parseTableName());
            return new Select(in.spanFrom(start), false, List.of(), List.of(), from, null, null, null, List.of());
        }
        return parseSelect();
    }

    /** Parses the rows after {@code VALUES}. */
    QueryBody.Values parseRows(int start) {
        List<Expression> rows = in.readList(() -> {
            in.accept("ROW");
            return expressions.parseParentheses();
        });
        return new QueryBody.Values(in.spanFrom(start), rows);
    }

    private Select parseSelect() {
        int start = in.position();
        in.expect("SELECT");
        boolean isDistinct = false;
        while (in.isPostgres ? in.isAtAny(QUANTIFIERS) : in.isAtAny(SELECT_OPTIONS) || in.isAtAny(DISTINCT)) {
            isDistinct |= in.isAtAny(DISTINCT);
            in.advance();
        }
        List<Expression> distinctOn = List.of();
        if (isDistinct && in.accept("ON", "(")) {
            distinctOn = in.readList(expressions::parseExpression);
            in.expect(")");
        }
        boolean hasNoItems = in.isPostgres && (in.isAt("FROM") || in.isAt("WHERE") || in.isAt(")") || in.isAtEnd());
        List<SelectItem> items = hasNoItems ? List.of() : in.readList(this::parseSelectItem);
        boolean hasTables = !(!in.isPostgres && in.accept("FROM", "DUAL")) && in.accept("FROM");
        List<TableSource> from = hasTables ? tables.parseTableSources() : List.of();
        Expression where = parseCondition("WHERE");
        GroupBy groupBy = in.isAt("GROUP") ? parseGroupBy() : null;
        Expression having = parseCondition("HAVING");
        List<Expression> windows = in.accept("WINDOW") ? in.readList(this::parseWindow) : List.of();
        return new Select(in.spanFrom(start), isDistinct, distinctOn, items, from, where, groupBy, having, windows);
    }

    /** Parses a condition if its keyword is next, and returns null otherwise. */
    @Nullable Expression parseCondition(String keyword) {
        if (!in.accept(keyword)) {
            return null;
        }
        if (in.isAt("CURRENT", "OF")) {
            throw in.unexpected();
        }
        return expressions.parseExpression();
    }

    SelectItem parseSelectItem() {
        int start = in.position();
        Expression value = in.accept("*") ? expressions.locateParts(start) : expressions.parseExpression();
        String alias = "";
        boolean hasAs = in.accept("AS");
        if (!in.isPostgres && in.kind(0) == Token.Kind.TEXT) {
            String quoted = in.sql.tokens.get(in.position()).text();
            alias = quoted.substring(1, quoted.length() - 1);
            in.advance();
        } else if (hasAs || in.isAtAlias()) {
            alias = in.readIdentifier().last();
        }
        return new SelectItem(in.spanFrom(start), value, alias);
    }

    private GroupBy parseGroupBy() {
        int start = in.position();
        in.expect("GROUP", "BY");
        if (in.isPostgres) {
            in.acceptAny(QUANTIFIERS);
        }
        List<Expression> keys = new ArrayList<>();
        boolean hasSubtotals = false;
        do {
            boolean isSet = in.accept("GROUPING", "SETS")
                    || ((in.isAt("ROLLUP", "(") || in.isAt("CUBE", "(")) && in.accept(in.word(0)));
            hasSubtotals |= isSet;
            keys.add(isSet ? expressions.parseParentheses() : expressions.parseExpression());
            in.acceptAny(DIRECTIONS);
        } while (in.accept(","));
        hasSubtotals |= in.accept("WITH", "ROLLUP");
        return new GroupBy(in.spanFrom(start), List.copyOf(keys), hasSubtotals);
    }

    private Expression parseWindow() {
        in.readIdentifier();
        in.expect("AS");
        return expressions.parseParentheses();
    }

    Query.@Nullable OrderBy parseOrderBy() {
        int start = in.position();
        if (!in.accept("ORDER", "BY")) {
            return null;
        }
        List<Query.SortKey> keys = in.readList(this::parseSortKey);
        return new Query.OrderBy(in.spanFrom(start), keys);
    }

    private Query.SortKey parseSortKey() {
        int start = in.position();
        Expression value = expressions.parseExpression();
        boolean isAscending = !in.isAt("DESC") && !in.isAt("USING");
        if (in.isPostgres && in.accept("USING")) {
            while (in.kind(0) == Token.Kind.SIGN && !in.isAt(",") && !in.isAt(")")) {
                in.advance();
            }
        } else {
            in.acceptAny(DIRECTIONS);
        }
        if (in.accept("NULLS")) {
            in.expectAny(FIRST_OR_LAST);
        }
        return new Query.SortKey(in.spanFrom(start), value, isAscending);
    }

    Query.@Nullable Limit parseLimit() {
        int start = in.position();
        List<Expression> values = new ArrayList<>();
        boolean hasOffset = false;
        while (true) {
            if (in.accept("LIMIT")) {
                List<Expression> numbers = in.accept("ALL") ? List.of() : in.readList(expressions::parseExpression);
                hasOffset |= numbers.size() > 1;
                values.addAll(numbers);
            } else if (in.accept("OFFSET")) {
                hasOffset = true;
                values.add(expressions.parseExpression());
                in.acceptAny(ROWS);
            } else if (in.accept("FETCH")) {
                in.expectAny(FIRST_OR_NEXT);
                if (!in.isAtAny(ROWS)) {
                    values.add(expressions.parseExpression());
                }
                in.expectAny(ROWS);
                if (!in.accept("WITH", "TIES")) {
                    in.expect("ONLY");
                }
            } else {
                return in.position() == start
                        ? null
                        : new Query.Limit(in.spanFrom(start), hasOffset, List.copyOf(values));
            }
        }
    }

    private @Nullable Span parseLocking() {
        int start = in.position();
        while (in.accept("LOCK", "IN", "SHARE", "MODE")
                || in.accept("FOR", "NO", "KEY", "UPDATE")
                || in.accept("FOR", "KEY", "SHARE")
                || (LOCK_STRENGTHS.contains(in.word(1)) && in.accept("FOR", in.word(1)))) {
            if (in.accept("OF")) {
                in.readList(in::readName);
            }
            if (in.accept("WAIT")) {
                expressions.parseExpression();
            } else if (!in.accept("SKIP", "LOCKED")) {
                in.accept("NOWAIT");
            }
        }
        return in.position() == start ? null : in.spanFrom(start);
    }
}
