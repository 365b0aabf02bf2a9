package dev.freno.change.syntax;

import static dev.freno.change.syntax.TokenCursor.words;

import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.TableSource.Alias;
import dev.freno.change.syntax.TableSource.JoinType;
import dev.freno.change.syntax.TableSource.Table;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Parses table references and joins. Not thread-safe. */
final class FromParser {
    /** MySQL joins at most 61 tables. The limit bounds the recursion for joins whose {@code ON} clauses come last. */
    private static final int MAX_NESTED_JOINS = 200;

    private static final Set<String> JOIN_KEYWORDS = words("JOIN INNER CROSS NATURAL LEFT RIGHT FULL STRAIGHT_JOIN");
    private static final Set<String> HINT_VERBS = words("USE FORCE IGNORE");
    private static final Set<String> INDEX_OR_KEY = words("INDEX KEY");

    private final TokenCursor in;
    private final QueryParser queries;
    private final ExpressionParser expressions;
    private int depth;

    FromParser(TokenCursor in, QueryParser queries, ExpressionParser expressions) {
        this.in = in;
        this.queries = queries;
        this.expressions = expressions;
    }

    List<TableSource> parseTableSources() {
        return in.readList(this::parseJoins);
    }

    /** Parses a table with the joins that follow it. */
    TableSource parseJoins() {
        if (++depth > MAX_NESTED_JOINS) {
            throw in.refusal(Reason.INPUT_TOO_LARGE, "joins are nested more than " + MAX_NESTED_JOINS + " deep");
        }
        TableSource source = parseFactor();
        while (in.isAtAny(JOIN_KEYWORDS)) {
            source = parseJoin(source);
        }
        depth--;
        return source;
    }

    private TableSource parseJoin(TableSource left) {
        boolean isNatural = in.accept("NATURAL");
        boolean isCross = in.accept("CROSS");
        JoinType type = parseJoinType();
        // A join that needs a condition takes further joins into its right side: a LEFT JOIN b JOIN c ON … ON ….
        // MySQL's inner joins need no condition.
        boolean needsCondition = !isNatural && !isCross && (in.isPostgres || type != JoinType.INNER);
        TableSource right = needsCondition ? parseJoins() : parseFactor();
        Expression on = null;
        List<Name> using = List.of();
        boolean takesCondition = !isNatural && !(isCross && in.isPostgres);
        if (takesCondition && isAtOnOfJoin()) {
            on = queries.parseCondition("ON");
        } else if (takesCondition && in.accept("USING")) {
            using = in.readNamesInParentheses();
            if (in.isPostgres && in.accept("AS")) {
                in.readIdentifier();
            }
        } else if (needsCondition) {
            throw in.unexpected();
        }
        return new TableSource.Join(in.spanFrom(left.span().start()), type, isNatural, left, right, on, using);
    }

    private JoinType parseJoinType() {
        if (!in.isPostgres && in.accept("STRAIGHT_JOIN")) {
            return JoinType.INNER;
        }
        // On MySQL and MariaDB, FULL is an alias, so "t FULL JOIN u" is an inner join. It is refused as a mistake.
        JoinType type = in.accept("LEFT")
                ? JoinType.LEFT
                : in.accept("RIGHT")
                        ? JoinType.RIGHT
                        : in.isPostgres && in.accept("FULL") ? JoinType.FULL : JoinType.INNER;
        in.accept(type == JoinType.INNER ? "INNER" : "OUTER");
        in.expect("JOIN");
        return type;
    }

    private boolean isAtOnOfJoin() {
        return in.isAt("ON") && !in.isAt("ON", "DUPLICATE", "KEY");
    }

    private TableSource parseFactor() {
        int start = in.position();
        boolean isLateral = (in.isPostgres || in.word(1).equals("(")) && in.accept("LATERAL");
        if (queries.isAtSubquery()) {
            Query query = queries.parseSubquery();
            Alias alias = parseAlias();
            return new TableSource.Derived(in.spanFrom(start), query, alias, isLateral);
        }
        if (in.accept("(")) {
            List<TableSource> items = parseTableSources();
            in.expect(")");
            Alias alias = parseAlias();
            return new TableSource.Group(in.spanFrom(start), items, alias);
        }
        Expression call = parseFunctionCall();
        if (call != null) {
            in.accept("WITH", "ORDINALITY");
            Alias alias = parseFunctionAlias();
            return new TableSource.TableFunction(in.spanFrom(start), call, alias);
        }
        return resolveCte(parseTable(true));
    }

    private @Nullable Expression parseFunctionCall() {
        int start = in.position();
        if (in.accept("ROWS", "FROM")) {
            return expressions.parseParentheses();
        }
        if (!in.isAtIdentifier() || in.isAtReservedWord()) {
            return null;
        }
        in.readName();
        if (!in.isAt("(")) {
            in.moveTo(start);
            return null;
        }
        in.skipParentheses();
        return expressions.locateParts(start);
    }

    /** Parses the alias of a function, whose parentheses can also define the types of the columns. */
    private @Nullable Alias parseFunctionAlias() {
        boolean hasName = in.accept("AS") ? !in.isAt("(") : in.isAtAlias();
        Name name = hasName ? in.readIdentifier() : null;
        List<Name> columns = List.of();
        if (in.accept("(")) {
            columns = in.readList(this::parseColumnDefinition);
            in.expect(")");
        }
        return name == null ? null : new Alias(name, columns);
    }

    private Name parseColumnDefinition() {
        Name column = in.readIdentifier();
        while (!in.isAt(",") && !in.isAt(")")) {
            if (in.isAt("(")) {
                in.skipParentheses();
            } else {
                in.advance();
            }
        }
        return column;
    }

    /** Parses the name after {@code TABLE}. */
    TableSource parseTableName() {
        return resolveCte(parseTable(false));
    }

    private TableSource resolveCte(Table table) {
        Name cte = queries.findCte(table.name());
        return cte == null
                ? table
                : new TableSource.CteReference(
                        table.span(), table.name(), table.alias(), cte.span().start());
    }

    /** Parses a name as a table, even if a {@code WITH} query has that name, as the server does for a changed table. */
    Table parseTable(boolean allowsAlias) {
        int start = in.position();
        boolean isOnly = in.isPostgres && in.accept("ONLY");
        boolean isEnclosed = isOnly && in.accept("(");
        if (in.isAtReservedWord()) {
            throw in.unexpected();
        }
        Name name = in.readName();
        if (isEnclosed) {
            in.expect(")");
        } else if (in.isPostgres) {
            in.accept("*");
        }
        List<Name> partitions = !in.isPostgres && in.accept("PARTITION") ? in.readNamesInParentheses() : List.of();
        Alias alias = allowsAlias ? parseAlias() : null;
        Span indexHints = allowsAlias && !in.isPostgres ? parseIndexHints() : null;
        Span sample = allowsAlias && in.isPostgres && in.isAt("TABLESAMPLE") ? parseSample() : null;
        return new Table(in.spanFrom(start), name, alias, isOnly, partitions, indexHints, sample);
    }

    /** Without a constant seed, each chunk would draw another sample. Other methods than these two count rows. */
    private Span parseSample() {
        int start = in.position();
        in.expect("TABLESAMPLE");
        boolean isRepeatable = (in.accept("SYSTEM") || in.accept("BERNOULLI"))
                && acceptNumberInParentheses()
                && in.accept("REPEATABLE")
                && acceptNumberInParentheses();
        if (!isRepeatable) {
            in.moveTo(start);
            throw in.refusal(
                    Reason.UNSUPPORTED_SYNTAX,
                    "TABLESAMPLE would draw another sample in each chunk. Write SYSTEM (percent) or BERNOULLI (percent), and add REPEATABLE (1)");
        }
        return in.spanFrom(start);
    }

    private boolean acceptNumberInParentheses() {
        return in.isAt("(") && expressions.parseParentheses().text().matches("\\([\\d. ]++\\)");
    }

    private @Nullable Alias parseAlias() {
        if (!in.accept("AS") && !in.isAtAlias()) {
            return null;
        }
        Name name = in.readIdentifier();
        return new Alias(name, in.isAt("(") ? in.readNamesInParentheses() : List.of());
    }

    private @Nullable Span parseIndexHints() {
        int start = in.position();
        while (in.acceptAny(HINT_VERBS)) {
            in.expectAny(INDEX_OR_KEY);
            if (in.accept("FOR") && !in.accept("JOIN") && !in.accept("ORDER", "BY")) {
                in.expect("GROUP", "BY");
            }
            in.readNamesInParentheses();
        }
        return in.position() == start ? null : in.spanFrom(start);
    }
}
