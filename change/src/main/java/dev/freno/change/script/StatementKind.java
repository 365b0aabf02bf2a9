package dev.freno.change.script;

import dev.freno.change.syntax.SqlTemplate;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** What a statement of a script does, as far as its text shows. A statement that is not recognised is {@link #OTHER}. */
enum StatementKind {
    /** A statement that changes rows, and becomes a job. */
    CHANGE,
    /** {@code SET}, {@code RESET}, {@code USE}, or a {@code SELECT} that assigns MySQL's variables. */
    SETTING,
    BEGIN,
    COMMIT,
    /** A query that only returns rows. */
    QUERY,
    /** {@code ANALYZE}, or {@code VACUUM} without {@code FULL}. */
    MAINTENANCE,

    /** A statement that freno does not run, and that changes no row or definition, such as {@code OPTIMIZE}. */
    UPKEEP,
    /** A statement that freno does not run, and that works in any session, such as {@code CREATE INDEX}. */
    FOR_CLIENT,
    /** A statement that defines or runs a procedure. */
    PROCEDURE,
    TEMPORARY_TABLE,
    /** {@code LOCK TABLES} or {@code UNLOCK TABLES}. */
    LOCK,
    /** A statement that only pauses or controls the client's output, such as {@code \timing}. */
    NEEDLESS,
    ROLLBACK,
    OTHER;

    private static final Set<String> CHANGES = Set.of("DELETE", "UPDATE", "INSERT", "REPLACE", "WITH", "MERGE");
    private static final Set<String> QUERIES = Set.of("SELECT", "TABLE", "VALUES");

    private static final Set<String> UPKEEP_VERBS = Set.of(
            "VACUUM",
            "OPTIMIZE",
            "REINDEX",
            "CLUSTER",
            "PURGE",
            "CHECKPOINT",
            "CHECK",
            "CHECKSUM",
            "SHOW",
            "DESCRIBE",
            "DESC");

    private static final Set<String> CLIENT_VERBS = Set.of(
            "CREATE",
            "ALTER",
            "DROP",
            "TRUNCATE",
            "RENAME",
            "COMMENT",
            "GRANT",
            "REVOKE",
            "REFRESH",
            "REPAIR",
            "NOTIFY",
            "ANALYZE",
            "EXPLAIN");

    private static final Set<String> TEMPORARY = Set.of("TEMP", "TEMPORARY");
    private static final Set<String> ROUTINES = Set.of("PROCEDURE", "FUNCTION");

    private static final Pattern BEGINS = Pattern.compile(
            "(?i)BEGIN( WORK| TRANSACTION)?|START TRANSACTION|SET (SESSION |@@)?autocommit ?= ?(0|OFF|FALSE)");
    private static final Pattern COMMITS =
            Pattern.compile("(?i)(COMMIT|END)( WORK| TRANSACTION)?|SET (SESSION |@@)?autocommit ?= ?(1|ON|TRUE)");
    private static final Pattern PAUSES_OR_PRINTS = Pattern.compile("(?i)(SELECT|DO) (pg_)?sleep ?\\([\\d. ]++\\)"
            + "|SELECT (ROW_COUNT|FOUND_ROWS) ?\\(\\)( AS)?( [^ ,]++| '[^']*+')?|DELIMITER ;"
            + "|\\\\(timing|x|pset|set ON_ERROR_STOP|set ECHO|echo)( [^\\\\]*+)?");

    /** Matches a statement that fills a table from a file, or writes one, unless the data follows in the script. */
    private static final Pattern TRANSFERS_FILE =
            Pattern.compile("(?is)(\\\\copy|COPY|LOAD (DATA|XML))\\b(?!.*\\bSTDIN\\b).*");

    /** Classifies a statement whose whitespace is collapsed. */
    static StatementKind of(SqlTemplate statement) {
        String text = statement.toString();
        if (BEGINS.matcher(text).matches()) {
            return BEGIN;
        }
        if (COMMITS.matcher(text).matches()) {
            return COMMIT;
        }
        if (PAUSES_OR_PRINTS.matcher(text).matches()) {
            return NEEDLESS;
        }
        if (TRANSFERS_FILE.matcher(text).matches()) {
            return FOR_CLIENT;
        }
        if (SessionSettings.isSessionSettingStatement(statement)) {
            return SETTING;
        }
        if (beginsLikeChange(statement) || statement.isKeyword(0, QUERIES) || statement.tokenEquals(0, "(")) {
            return ofChangeOrQuery(statement);
        }
        return MaintenanceSyntax.findTables(statement) != null ? MAINTENANCE : ofOtherStatement(statement);
    }

    static boolean beginsLikeChange(SqlTemplate statement) {
        return statement.isKeyword(0, CHANGES);
    }

    private static StatementKind ofChangeOrQuery(SqlTemplate statement) {
        if (isInsertOfValues(statement)) {
            return FOR_CLIENT;
        }
        int into = statement.findKeyword(0, "INTO");
        if (statement.tokenEquals(0, "SELECT") && into < statement.tokens.size()) {
            return findTemporaryKeyword(statement) >= 0 ? TEMPORARY_TABLE : FOR_CLIENT;
        }
        if (statement.tokenEquals(1, "setval") || statement.tokenEquals(3, "setval")) {
            return statement.tokenEquals(0, "SELECT") ? FOR_CLIENT : CHANGE;
        }
        boolean isWithQuery = statement.tokenEquals(0, "WITH")
                && IntStream.range(0, statement.tokens.size())
                        .noneMatch(i -> statement.beginsQuery(i) && !statement.tokenEquals(i, "SELECT"));
        return beginsLikeChange(statement) && !isWithQuery ? CHANGE : QUERY;
    }

    static boolean isInsertOfValues(SqlTemplate statement) {
        int rows = statement.findKeyword(0, "VALUES", "VALUE", "SET", "SELECT", "TABLE", "WITH", "ON");
        return statement.isKeyword(0, Set.of("INSERT", "REPLACE"))
                && statement.isKeyword(rows, Set.of("VALUES", "VALUE", "SET"))
                && !statement.tokenEquals(rows - 2, "OVERRIDING")
                && !statement.tokenEquals(rows - 1, "INTO");
    }

    private static StatementKind ofOtherStatement(SqlTemplate statement) {
        if (statement.isKeyword(0, Set.of("ROLLBACK", "ABORT"))) {
            return ROLLBACK;
        }
        if (statement.isKeyword(0, Set.of("LOCK", "UNLOCK"))) {
            return LOCK;
        }
        if (statement.isKeyword(0, Set.of("DELIMITER", "CALL"))
                || (statement.isPostgres() && statement.tokenEquals(0, "DO"))
                || (statement.tokenEquals(0, "DROP") && statement.isKeyword(1, ROUTINES))) {
            return PROCEDURE;
        }
        if (ScriptText.beginsBlock(statement, 0, statement.tokens.size())) {
            return OTHER;
        }
        int temporary = findTemporaryKeyword(statement);
        if (temporary >= 0) {
            return statement.tokenEquals(temporary + 1, "TABLE") ? TEMPORARY_TABLE : OTHER;
        }
        boolean onlyExplains =
                statement.tokenEquals(0, "EXPLAIN") && !statement.containsKeyword(Set.of("ANALYZE", "ANALYSE"));
        boolean onlyAnalyzes = statement.tokenEquals(0, "ANALYZE") && statement.tokenEquals(1, "TABLE");
        if (statement.isKeyword(0, UPKEEP_VERBS) || onlyExplains || onlyAnalyzes) {
            return UPKEEP;
        }
        return statement.isKeyword(0, CLIENT_VERBS) ? FOR_CLIENT : OTHER;
    }

    /** Returns the index of {@code TEMPORARY} in a {@code CREATE}, {@code DROP} or {@code SELECT … INTO}, or else -1. */
    static int findTemporaryKeyword(SqlTemplate statement) {
        int at = statement.tokenEquals(0, "SELECT") ? statement.findKeyword(0, "INTO") + 1 : 1;
        boolean isName = statement.tokenEquals(0, "SELECT") && statement.tokenEquals(at + 1, "FROM");
        while (statement.isKeyword(at, Set.of("GLOBAL", "LOCAL", "OR", "REPLACE"))) {
            at++;
        }
        return statement.isKeyword(0, Set.of("CREATE", "DROP", "SELECT"))
                        && statement.isKeyword(at, TEMPORARY)
                        && !isName
                ? at
                : -1;
    }

    /** Returns the advice for a statement that only the database's client can run, and on which later ones may depend. */
    static String describeHowToRunInPlace(SqlTemplate statement) {
        return "Otherwise, divide the script here, and run this statement with "
                + (statement.isPostgres() ? "psql" : "mysql")
                + " between the two parts, because later statements may depend on it";
    }

    /** Returns whether freno executes such a statement between its jobs. */
    boolean isSideStatement() {
        return this == QUERY || this == MAINTENANCE;
    }
}
