package dev.freno.change.syntax;

import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlStatement.MergeVerb;
import dev.freno.change.syntax.SqlStatement.Modifier;
import dev.freno.change.syntax.TableSource.Table;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses {@code DELETE}, {@code UPDATE}, {@code INSERT}, {@code REPLACE}, {@code MERGE} and queries of MySQL, MariaDB
 * and PostgreSQL. The parser accepts some text that a server rejects, so it does not replace the server's own check.
 */
public final class SqlParser {
    private final TokenCursor in;
    private final QueryParser queries;

    private SqlParser(SqlTemplate sql) {
        OptimizerHints.check(sql);
        this.in = new TokenCursor(sql);
        this.queries = new QueryParser(in, this::parseStatement);
    }

    /**
     * Parses one statement, which may contain {@code {chunk}} and end with a semicolon.
     *
     * @throws RefusedException with the line of the first token for which the grammar has no place
     */
    public static SqlStatement parse(SqlTemplate statement) {
        SqlParser parser = new SqlParser(statement);
        SqlStatement parsed = parser.parseStatement();
        parser.in.accept(";");
        parser.expectEnd();
        return parsed;
    }

    /**
     * Parses a text that is one expression, such as the value of {@code --where}.
     *
     * @throws RefusedException with the line of the first token for which the grammar has no place
     */
    public static Expression parseExpression(SqlTemplate expression) {
        SqlParser parser = new SqlParser(expression);
        Expression parsed = parser.queries.expressions.parseExpression();
        parser.expectEnd();
        return parsed;
    }

    private void expectEnd() {
        if (!in.isAtEnd()) {
            throw in.unexpected();
        }
    }

    private SqlStatement parseStatement() {
        return queries.inScopeOfWith((start, with) -> switch (in.word(0)) {
            case "DELETE" -> parseDelete(start, with);
            case "UPDATE" -> parseUpdate(start, with);
            case "INSERT", "REPLACE" -> parseInsert(start, with);
            case "MERGE" -> parseMerge(start, with);
            default -> queries.parseQueryAfterWith(start, with);
        });
    }

    /** Consumes the statement's first keyword, and returns the modifiers after it. */
    private Set<Modifier> parseVerb() {
        in.advance();
        Set<Modifier> modifiers = EnumSet.noneOf(Modifier.class);
        for (int before = -1; before < in.position() && !in.isPostgres; ) {
            before = in.position();
            for (Modifier modifier : Modifier.values()) {
                boolean isTable = modifier == Modifier.QUICK && !in.word(-1).matches("DELETE|LOW_PRIORITY|IGNORE");
                if (!isTable && in.accept(modifier.name())) {
                    modifiers.add(modifier);
                }
            }
        }
        return Set.copyOf(modifiers);
    }

    private SqlStatement parseDelete(int start, @Nullable With with) {
        Set<Modifier> modifiers = parseVerb();
        List<Table> targets;
        List<TableSource> from = new ArrayList<>();
        if (in.isPostgres || isAtSingleTableOfMySql()) {
            in.expect("FROM");
            targets = List.of(queries.tables.parseTable(true));
            from.addAll(targets);
            if (in.isPostgres && in.accept("USING")) {
                from.addAll(queries.tables.parseTableSources());
            }
        } else {
            if (in.isAt("HISTORY", "FROM")) {
                throw in.unexpected();
            }
            boolean hasUsing = in.accept("FROM");
            List<Name> names = in.readList(this::parseDeletedTable);
            in.expect(hasUsing ? "USING" : "FROM");
            from.addAll(queries.tables.parseTableSources());
            targets = names.stream()
                    .map(name -> findDeletedTable(name, from))
                    .distinct()
                    .toList();
        }
        Expression where = queries.parseCondition("WHERE");
        Query.OrderBy orderBy = queries.parseOrderBy();
        Query.Limit limit = queries.parseLimit();
        List<SelectItem> returning = parseReturning();
        return new SqlStatement.Delete(
                in.spanFrom(start), with, modifiers, targets, List.copyOf(from), where, orderBy, limit, returning);
    }

    /** Distinguishes {@code DELETE FROM t WHERE} from {@code DELETE FROM t USING} and {@code DELETE t FROM}. */
    private boolean isAtSingleTableOfMySql() {
        int start = in.position();
        boolean isSingle = in.accept("FROM");
        if (isSingle) {
            parseDeletedTable();
            isSingle = !in.isAt(",") && !in.isAt("USING");
        }
        in.moveTo(start);
        return isSingle;
    }

    private Name parseDeletedTable() {
        Name name = in.readName();
        in.accept(".", "*");
        return name;
    }

    /** Finds the table that MySQL's multi-table {@code DELETE} names. Aliases can differ in nothing but case. */
    private Table findDeletedTable(Name name, List<TableSource> from) {
        List<Table> candidates = from.stream()
                .flatMap(source -> source.descendantsOutsideOfSubqueries(Table.class).stream())
                .filter(table -> table.qualifier().equalsIgnoreCase(name.last()))
                .toList();
        List<Table> found = candidates.size() <= 1
                ? candidates
                : candidates.stream()
                        .filter(table -> table.alias() == null
                                ? table.name().parts().equals(name.parts())
                                : name.parts().equals(List.of(table.qualifier())))
                        .toList();
        if (found.size() != 1) {
            in.moveTo(name.span().start());
            throw in.refusal(Reason.UNSUPPORTED_SYNTAX, "freno cannot tell which table " + name.text() + " is");
        }
        return found.get(0);
    }

    private SqlStatement parseUpdate(int start, @Nullable With with) {
        Set<Modifier> modifiers = parseVerb();
        List<TableSource> from = new ArrayList<>(
                in.isPostgres ? List.of(queries.tables.parseTable(true)) : queries.tables.parseTableSources());
        in.expect("SET");
        List<Assignment> assignments = in.readList(this::parseAssignment);
        if (in.isPostgres && in.accept("FROM")) {
            from.addAll(queries.tables.parseTableSources());
        }
        Expression where = queries.parseCondition("WHERE");
        Query.OrderBy orderBy = queries.parseOrderBy();
        Query.Limit limit = queries.parseLimit();
        List<SelectItem> returning = parseReturning();
        return new SqlStatement.Update(
                in.spanFrom(start), with, modifiers, List.copyOf(from), assignments, where, orderBy, limit, returning);
    }

    private Assignment parseAssignment() {
        int start = in.position();
        List<Expression> subscripts = new ArrayList<>();
        boolean isList = in.accept("(");
        List<Name> columns =
                isList ? in.readList(() -> parseAssignedColumn(subscripts)) : List.of(parseAssignedColumn(subscripts));
        if (isList) {
            in.expect(")");
        }
        in.expect("=");
        Expression value = queries.expressions.parseExpression();
        return new Assignment(in.spanFrom(start), columns, List.copyOf(subscripts), value);
    }

    private Name parseAssignedColumn(List<Expression> subscripts) {
        Name column = in.readName();
        while (in.isPostgres && in.isAt("[")) {
            subscripts.add(queries.expressions.parseBrackets());
            if (in.accept(".")) {
                in.readName();
            }
        }
        return column;
    }

    private List<SelectItem> parseReturning() {
        return in.accept("RETURNING") ? in.readList(queries::parseSelectItem) : List.of();
    }

    private SqlStatement parseInsert(int start, @Nullable With with) {
        boolean isReplace = in.isAt("REPLACE");
        Set<Modifier> modifiers = parseVerb();
        in.accept("INTO");
        Table target = parseInsertTarget();
        List<Name> columns = in.isAt("(") && !queries.isAtSubquery() ? in.readNamesInParentheses() : List.of();
        Span overriding = parseOverriding();
        Query source = parseInsertedRows();
        SqlStatement.Upsert upsert = in.isAt("ON") ? parseUpsert() : null;
        List<SelectItem> returning = parseReturning();
        return new SqlStatement.Insert(
                in.spanFrom(start), with, isReplace, modifiers, target, columns, overriding, source, upsert, returning);
    }

    private Table parseInsertTarget() {
        Table table = queries.tables.parseTable(false);
        if (!in.isPostgres || !in.accept("AS")) {
            return table;
        }
        TableSource.Alias alias = new TableSource.Alias(in.readIdentifier(), List.of());
        return new Table(in.spanFrom(table.span().start()), table.name(), alias, false, List.of(), null, null);
    }

    private @Nullable Span parseOverriding() {
        int start = in.position();
        return in.accept("OVERRIDING", "SYSTEM", "VALUE") || in.accept("OVERRIDING", "USER", "VALUE")
                ? in.spanFrom(start)
                : null;
    }

    private Query parseInsertedRows() {
        int start = in.position();
        QueryBody.Values values;
        if (in.accept("DEFAULT", "VALUES")) {
            values = new QueryBody.Values(in.spanFrom(start), List.of());
        } else if (!in.isPostgres && in.accept("SET")) {
            List<Expression> row = in.readList(() -> parseAssignment().value());
            values = new QueryBody.Values(in.spanFrom(start), row);
        } else if (!in.isPostgres && in.accept("VALUE")) {
            values = queries.parseRows(start);
        } else {
            return queries.parseQuery();
        }
        return new Query(values.span(), null, values, null, null, null);
    }

    private SqlStatement.Upsert parseUpsert() {
        int start = in.position();
        List<Expression> conflictTarget = new ArrayList<>();
        if (in.isPostgres) {
            in.expect("ON", "CONFLICT");
            if (in.accept("ON", "CONSTRAINT")) {
                in.readIdentifier();
            } else if (in.isAt("(")) {
                conflictTarget.add(queries.expressions.parseParentheses());
                if (in.accept("WHERE")) {
                    conflictTarget.add(queries.expressions.parseExpression());
                }
            }
            if (in.accept("DO", "NOTHING")) {
                return new SqlStatement.Upsert(in.spanFrom(start), List.copyOf(conflictTarget), List.of(), null);
            }
            in.expect("DO", "UPDATE", "SET");
        } else {
            in.expect("ON", "DUPLICATE", "KEY", "UPDATE");
        }
        List<Assignment> assignments = in.readList(this::parseAssignment);
        Expression where = in.isPostgres ? queries.parseCondition("WHERE") : null;
        return new SqlStatement.Upsert(in.spanFrom(start), List.copyOf(conflictTarget), assignments, where);
    }

    private SqlStatement parseMerge(int start, @Nullable With with) {
        in.expect("MERGE", "INTO");
        Table target = queries.tables.parseTable(true);
        in.expect("USING");
        TableSource source = queries.tables.parseJoins();
        in.expect("ON");
        Expression on = queries.expressions.parseExpression();
        List<SqlStatement.MergeAction> actions = new ArrayList<>();
        do {
            actions.add(parseMergeAction());
        } while (in.isAt("WHEN"));
        List<SelectItem> returning = parseReturning();
        return new SqlStatement.Merge(in.spanFrom(start), with, target, source, on, List.copyOf(actions), returning);
    }

    /** {@code NOT MATCHED BY SOURCE} is not in the grammar: each chunk would take the other chunks' rows for missing. */
    private SqlStatement.MergeAction parseMergeAction() {
        int start = in.position();
        in.expect("WHEN");
        boolean isMatched = !in.accept("NOT");
        in.expect("MATCHED");
        in.accept("BY", "TARGET");
        Expression condition = queries.parseCondition("AND");
        in.expect("THEN");
        MergeVerb verb;
        List<Assignment> assignments = List.of();
        Expression values = null;
        if (in.accept("UPDATE", "SET")) {
            verb = MergeVerb.UPDATE;
            assignments = in.readList(this::parseAssignment);
        } else if (in.accept("INSERT")) {
            verb = MergeVerb.INSERT;
            values = parseRowOfMerge();
        } else if (in.accept("DELETE")) {
            verb = MergeVerb.DELETE;
        } else {
            in.expect("DO", "NOTHING");
            verb = MergeVerb.NOTHING;
        }
        return new SqlStatement.MergeAction(in.spanFrom(start), isMatched, condition, verb, assignments, values);
    }

    private @Nullable Expression parseRowOfMerge() {
        if (in.isAt("(")) {
            in.readNamesInParentheses();
        }
        parseOverriding();
        if (in.accept("DEFAULT", "VALUES")) {
            return null;
        }
        in.expect("VALUES");
        return queries.expressions.parseParentheses();
    }
}
