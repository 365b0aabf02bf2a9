package dev.freno.cli.login;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.server.net.ServerVersion;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Builds the {@code GRANT} statements that give an account a missing privilege, and no more than the job needs. */
final class GrantStatements {
    private static final int DATABASE_DENIED_IN_MYSQL = 1044;
    private static final Set<Integer> TABLE_DENIED_IN_MYSQL = Set.of(1142, 1143);
    private static final String DENIED_IN_POSTGRESQL = "42501";

    private static final Pattern MYSQL_TABLE =
            Pattern.compile("(?<privileges>[A-Z]{4,}(?:, ?[A-Z]{4,})*)[a-z ]* command denied"
                    + ".* table (?:`(?<database>[^`]+)`\\.)?[`'](?<table>[^`']+)[`']");

    /** Matches the last, and narrowest, of the privileges that MySQL lists in an "Access denied; you need" error. */
    private static final Pattern MYSQL_GLOBAL = Pattern.compile("(?<privilege>[A-Z_]+(?: [A-Z_]+)*) privilege\\(s\\)");

    private static final Pattern POSTGRESQL_OBJECT =
            Pattern.compile("permission denied for (?<type>table|view|schema|database|sequence) \"?(?<name>[^\"\\n]+)");

    private static final String IDENTIFIER = "(?:`[^`]+`|\"[^\"]+\"|[\\p{L}\\p{N}_$]+)";
    private static final String TABLE_NAME = "(?:(?<schema>" + IDENTIFIER + ")\\.)?(?<table>" + IDENTIFIER + ")";

    /**
     * Matches the target table of most DELETE, INSERT and UPDATE statements. For a table that the pattern misses,
     * MySQL's error message names the missing privilege.
     */
    private static final Pattern WRITE =
            Pattern.compile("(?i)\\b(?<verb>DELETE\\s+FROM|INSERT(?:\\s+IGNORE)?\\s+INTO|UPDATE)"
                    + "(?<!KEY UPDATE|FOR UPDATE|DO UPDATE)\\s+(?:ONLY\\s+)?" + TABLE_NAME);

    private static final String CHECKPOINT_TABLE = "freno_jobs";

    private final Connection connection;
    private final DatabaseUrl url;
    private final String statements;

    /**
     * Prepares the {@code GRANT} statements for the account of a session.
     *
     * @param connection a session of the account that lacks a privilege
     * @param statements the job's SQL; empty if there is no job
     */
    GrantStatements(Connection connection, DatabaseUrl url, List<String> statements) {
        this.connection = connection;
        this.url = url;
        this.statements = String.join(";\n", statements);
    }

    static boolean isPermissionError(SQLException failure) {
        int code = failure.getErrorCode();
        return DENIED_IN_POSTGRESQL.equals(failure.getSQLState())
                || TABLE_DENIED_IN_MYSQL.contains(code)
                || code == DATABASE_DENIED_IN_MYSQL
                || code == Database.MISSING_RIGHT_IN_MYSQL;
    }

    String forPrivilege(Privilege right) throws SQLException {
        if (url.kind() == DatabaseProduct.POSTGRESQL) {
            return "GRANT pg_monitor TO " + currentAccount();
        }
        ServerVersion version = ServerVersion.parse(Sql.queryString(connection, "SELECT VERSION()"));
        // MariaDB 10.5.2 split the replication privileges.
        boolean isSplit = version.mariaDb() && version.isAtLeast(10, 5, 2);
        String readPosition = !isSplit
                ? "REPLICATION CLIENT"
                : version.isAtLeast(10, 5, 9) ? "REPLICA MONITOR" : "REPLICATION SLAVE ADMIN";
        String listReplicas = isSplit ? "REPLICATION MASTER ADMIN" : "REPLICATION SLAVE";
        return buildGrant(
                switch (right) {
                    case LIST_REPLICAS -> List.of(listReplicas, readPosition, "PROCESS");
                    case SEE_SESSIONS -> List.of("PROCESS");
                    case READ_POSITION -> List.of(readPosition);
                },
                "*.*");
    }

    /**
     * Returns the {@code GRANT} statements that fix an error; none if the error does not show which privilege is
     * missing.
     */
    List<String> grantsToFixError(SQLException failure) throws SQLException {
        String message = String.valueOf(failure.getMessage());
        return url.kind() == DatabaseProduct.MYSQL
                ? forMySqlError(failure.getErrorCode(), message)
                : forPostgresError(message);
    }

    private List<String> forMySqlError(int code, String message) throws SQLException {
        if (code == Database.MISSING_RIGHT_IN_MYSQL) {
            Matcher global = MYSQL_GLOBAL.matcher(message);
            return global.find() ? List.of(buildGrant(List.of(global.group("privilege")), "*.*")) : List.of();
        }
        Map<String, Set<String>> privilegesByTable = new LinkedHashMap<>();
        Matcher denied = MYSQL_TABLE.matcher(message);
        if (denied.find()) {
            String table = denied.group("table");
            Set<String> privileges = privilegesNeededOn(table);
            Stream.of(denied.group("privileges").split(", ?")).forEach(privileges::add);
            String database = denied.group("database") == null ? findDatabaseOfTable(table) : denied.group("database");
            privilegesByTable.put(backquote(database) + "." + backquote(table), privileges);
        } else if (code == DATABASE_DENIED_IN_MYSQL && message.contains("'" + url.database() + "'")) {
            for (Matcher write = WRITE.matcher(statements); write.find(); ) {
                String table = unquote(write.group("table"));
                privilegesByTable.put(
                        backquote(findDatabaseOfTable(table)) + "." + backquote(table), privilegesNeededOn(table));
            }
            if (privilegesByTable.isEmpty()) {
                privilegesByTable.put(backquote(url.database()) + ".*", Set.of("SELECT"));
            }
        }
        List<String> grants = new ArrayList<>();
        for (Map.Entry<String, Set<String>> table : privilegesByTable.entrySet()) {
            grants.add(buildGrant(List.copyOf(table.getValue()), table.getKey()));
        }
        return grants;
    }

    /** Finds a table's database in the job's SQL, because MySQL's "command denied" error names only the table. */
    private String findDatabaseOfTable(String table) {
        for (Matcher name = Pattern.compile(TABLE_NAME).matcher(statements); name.find(); ) {
            if (name.group("schema") != null && unquote(name.group("table")).equals(table)) {
                return unquote(name.group("schema"));
            }
        }
        return url.database();
    }

    private List<String> forPostgresError(String message) throws SQLException {
        Matcher denied = POSTGRESQL_OBJECT.matcher(message);
        if (!denied.find()) {
            return List.of();
        }
        String name = denied.group("name");
        String quoted = Sql.queryString(connection, "SELECT quote_ident(?)", name);
        return switch (denied.group("type")) {
            case "database" -> List.of(buildGrant(List.of("CONNECT"), "DATABASE " + quoted));
            case "schema" -> {
                boolean mayUse = Sql.queryString(connection, "SELECT has_schema_privilege(?, 'USAGE')", name)
                        .equals("t");
                yield List.of(buildGrant(List.of(mayUse ? "CREATE" : "USAGE"), "SCHEMA " + quoted));
            }
            case "sequence" -> List.of(buildGrant(List.of("USAGE"), "SEQUENCE " + findRelation(name)));
            default -> forPostgresTable(name);
        };
    }

    /**
     * Returns the {@code GRANT} for a table in PostgreSQL's "permission denied". That error does not name the
     * privilege, so only tables that the job itself uses get a suggestion.
     */
    private List<String> forPostgresTable(String name) throws SQLException {
        boolean isUsed = name.equals(CHECKPOINT_TABLE)
                || statements.toLowerCase(Locale.ROOT).contains(name.toLowerCase(Locale.ROOT));
        String table = findRelation(name);
        List<String> missing = new ArrayList<>();
        for (String privilege : isUsed && !table.isEmpty() ? privilegesNeededOn(name) : Set.<String>of()) {
            if (Sql.queryString(connection, "SELECT has_table_privilege(?, ?)", table, privilege)
                    .equals("f")) {
                missing.add(privilege);
            }
        }
        return missing.isEmpty() ? List.of() : List.of(buildGrant(missing, table));
    }

    /**
     * Finds the schema of a table that PostgreSQL's error names without one: first from the job's SQL, then by the
     * search path.
     */
    private String findRelation(String name) throws SQLException {
        return Sql.queryString(
                connection,
                "SELECT format('%I.%I', nspname, relname) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
                        + " WHERE relname = ? ORDER BY strpos(lower(?), lower(nspname || '.' || relname)) > 0 DESC,"
                        + " pg_table_is_visible(c.oid) DESC LIMIT 1",
                name,
                statements.replace("\"", ""));
    }

    /** Returns the privileges that the job needs on a table: {@code SELECT}, and one for each kind of write to it. */
    private Set<String> privilegesNeededOn(String table) {
        if (table.equals(CHECKPOINT_TABLE)) {
            return new LinkedHashSet<>(List.of("SELECT", "INSERT", "UPDATE", "DELETE"));
        }
        Set<String> privileges = new LinkedHashSet<>(List.of("SELECT"));
        for (Matcher write = WRITE.matcher(statements); write.find(); ) {
            if (unquote(write.group("table")).equalsIgnoreCase(table)) {
                privileges.add(write.group("verb").replaceFirst("(?s)\\s.*", "").toUpperCase(Locale.ROOT));
            }
        }
        return privileges;
    }

    private String buildGrant(List<String> privileges, String object) throws SQLException {
        return "GRANT " + String.join(", ", privileges) + " ON " + object + " TO " + currentAccount();
    }

    /**
     * Returns the quoted grantee: the session's MySQL account, such as {@code 'job'@'%'}, or its current PostgreSQL
     * role.
     */
    private String currentAccount() throws SQLException {
        if (url.kind() == DatabaseProduct.POSTGRESQL) {
            return Sql.queryString(connection, "SELECT quote_ident(current_user)");
        }
        String account = Sql.queryString(connection, "SELECT CURRENT_USER()").replace("'", "''");
        int hostStart = account.lastIndexOf('@');
        return "'" + account.substring(0, hostStart) + "'@'" + account.substring(hostStart + 1) + "'";
    }

    private static String unquote(String identifier) {
        return identifier.replaceAll("^[`\"]|[`\"]$", "");
    }

    private static String backquote(String name) {
        return "`" + name.replace("`", "``") + "`";
    }
}
