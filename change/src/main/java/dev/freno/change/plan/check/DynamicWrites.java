package dev.freno.change.plan.check;

import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the texts in a PL/pgSQL routine reveal about the SQL that it runs with {@code EXECUTE}. */
final class DynamicWrites {
    /** Matches the text {@code 'UPDATE %I SET …'}, but not the {@code 'UPDATE'} that a trigger compares with {@code TG_OP}. */
    private static final Pattern WRITING_SQL = Pattern.compile("(?i)\\b(INSERT|UPDATE|DELETE|MERGE)\\s");

    private static final String AGGREGATE_BEFORE_TABLE =
            "(?is)\\b(count|sum|avg|min|max|\\w+_agg)\\s*\\(.*\\b(FROM|JOIN)\\s+";

    private final List<SqlTemplate> statements;

    DynamicWrites(SqlTokenizer syntax, Routine routine) {
        statements = Stream.ofNullable(SqlCode.ofSource(syntax, routine.source()))
                .filter(source -> source.sql().containsKeyword(Set.of("EXECUTE")))
                .flatMap(source -> source.sql().splitStatements().stream())
                .filter(statement -> !statement.containsKeyword(Set.of("RAISE")))
                .toList();
    }

    boolean exist() {
        return statements.stream().anyMatch(statement -> hasLiteral(statement, WRITING_SQL));
    }

    /** Whether the routine also computes a total of a table, in a text or in plain SQL. */
    boolean mayStoreTotalOf(TableId table) {
        return exist() && statements.stream().anyMatch(statement -> computesTotal(statement, table));
    }

    private static boolean computesTotal(SqlTemplate statement, TableId table) {
        List<String> qualified = statement.of(table.name()).qualifiedNameAt(0);
        String name = Names.normalize(qualified.get(qualified.size() - 1));
        // The name can also replace a placeholder of format(), or be appended to the text.
        Pattern total = Pattern.compile(AGGREGATE_BEFORE_TABLE + "([%']|(\\S+\\.)?\"?" + Pattern.quote(name) + "\\b)");
        return total.matcher(statement.toString()).find()
                && !Collections.disjoint(
                        Names.findWords(statement.toString()), List.of(name, "tg_table_name", "tg_relid"));
    }

    private static boolean hasLiteral(SqlTemplate statement, Pattern text) {
        return statement.tokens.stream()
                .anyMatch(
                        token -> token.isLiteral() && text.matcher(token.text()).find());
    }
}
