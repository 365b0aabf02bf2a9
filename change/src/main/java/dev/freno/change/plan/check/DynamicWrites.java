package dev.freno.change.plan.check;

import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the texts in a PL/pgSQL routine reveal about the SQL that it runs with {@code EXECUTE}. */
final class DynamicWrites {
    /** Matches the text {@code 'UPDATE %I SET …'}, but not the {@code 'UPDATE'} that a trigger compares with {@code TG_OP}. */
    private static final Pattern WRITING_SQL = Pattern.compile("(?i)\\b(INSERT|UPDATE|DELETE|MERGE)\\s");

    private static final String BEFORE_QUERIED_TABLE =
            "(?i)(?<!DELETE\\s{1,99}|DISTINCT\\s{1,99})\\b(FROM|JOIN|USING)\\s+(ONLY\\s+)?(\\S*\\.)?\"?";

    /** Matches a query of a placeholder of {@code format()}, or of a name that is appended to the text. */
    private static final Pattern QUERY_OF_COMPUTED_TABLE =
            Pattern.compile(BEFORE_QUERIED_TABLE + "(\\w*_)?(%(\\d+\\$)?[Is]|('|\\$\\w*\\$)$)");

    private static final Pattern ROW_LOCK = Pattern.compile("(?i)\\bFOR\\s+UPDATE\\b");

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

    /** Returns the routine's statements; none if the routine has no {@code EXECUTE}. */
    List<SqlTemplate> statements() {
        return statements;
    }

    /**
     * Whether a text in a statement queries this table, or a table whose name is computed. With {@code FOR UPDATE}, the
     * latter is taken for a counter that the trigger itself changes.
     */
    static boolean mayQueryInText(SqlTemplate statement, TableId table) {
        List<String> qualified = statement.of(table.name()).qualifiedNameAt(0);
        String name = Pattern.quote(qualified.get(qualified.size() - 1));
        return hasLiteral(statement, Pattern.compile(BEFORE_QUERIED_TABLE + name + "\\b"))
                || (hasLiteral(statement, QUERY_OF_COMPUTED_TABLE) && !hasLiteral(statement, ROW_LOCK));
    }

    private static boolean hasLiteral(SqlTemplate statement, Pattern text) {
        return statement.tokens.stream()
                .anyMatch(
                        token -> token.isLiteral() && text.matcher(token.text()).find());
    }
}
