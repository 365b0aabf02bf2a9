package dev.freno.change.script;

import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Recognises the forms of {@code ANALYZE} and {@code VACUUM} that let the application read and write meanwhile. */
final class MaintenanceSyntax {
    private static final Set<String> KEYWORDS = Set.of("FREEZE", "VERBOSE", "ANALYZE", "ANALYSE");

    /** The options that can stand in parentheses. {@code FULL} is not among them. */
    private static final Set<String> OPTIONS = Set.of(
            "FREEZE",
            "VERBOSE",
            "ANALYZE",
            "ANALYSE",
            "DISABLE_PAGE_SKIPPING",
            "SKIP_LOCKED",
            "INDEX_CLEANUP",
            "PROCESS_MAIN",
            "PROCESS_TOAST",
            "TRUNCATE",
            "PARALLEL",
            "SKIP_DATABASE_STATS",
            "ONLY_DATABASE_STATS",
            "BUFFER_USAGE_LIMIT");

    private MaintenanceSyntax() {}

    /** Returns the names of the statement's tables, if any; null for any other statement. */
    static @Nullable List<Span> findTables(SqlTemplate sql) {
        int at = sql.isPostgres() ? skipOptionsOfPostgresql(sql) : skipKeywordsOfMySql(sql);
        List<Span> tables = new ArrayList<>();
        while (at >= 0 && at < sql.tokens.size()) {
            int end = at + 2 * sql.qualifiedNameAt(at).size() - 1;
            if (end <= at || sql.tokenEquals(at, "FULL")) {
                return null;
            }
            tables.add(new Span(sql, at, end));
            end = sql.isPostgres() && sql.tokenEquals(end, "(") ? sql.findClosingParenthesis(end) + 1 : end;
            at = end == sql.tokens.size() ? end : sql.tokenEquals(end, ",") ? end + 1 : -1;
        }
        return at < 0 ? null : tables;
    }

    /** On MariaDB, {@code ANALYZE} without {@code TABLE} executes the statement that follows. */
    private static int skipKeywordsOfMySql(SqlTemplate sql) {
        int table = sql.isKeyword(1, Set.of("LOCAL", "NO_WRITE_TO_BINLOG")) ? 2 : 1;
        return sql.tokenEquals(0, "ANALYZE") && sql.isKeyword(table, Set.of("TABLE", "TABLES")) ? table + 1 : -1;
    }

    private static int skipOptionsOfPostgresql(SqlTemplate sql) {
        if (!sql.isKeyword(0, Set.of("VACUUM", "ANALYZE", "ANALYSE"))) {
            return -1;
        }
        if (sql.tokenEquals(1, "(")) {
            int close = sql.findClosingParenthesis(1);
            boolean areKnown = IntStream.range(2, close)
                    .filter(i -> i == 2 || sql.tokenEquals(i - 1, ","))
                    .allMatch(i -> sql.isKeyword(i, OPTIONS));
            return areKnown ? close + 1 : -1;
        }
        int at = 1;
        while (sql.isKeyword(at, KEYWORDS)) {
            at++;
        }
        return at;
    }
}
