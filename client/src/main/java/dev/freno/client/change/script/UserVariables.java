package dev.freno.client.change.script;

import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.regex.Pattern;

/** The user variables of MySQL and MariaDB, such as {@code @cutoff}, which exist on one connection only. */
final class UserVariables {
    private static final Pattern CONSTANT = Pattern.compile("NULL|-?[\\d.]++([eE][-+]?\\d++)?|X'\\p{XDigit}*+'"
            + "|CONVERT\\(X'\\p{XDigit}*+' USING \\w++\\) COLLATE \\w++");

    private UserVariables() {}

    /** The variable that begins at a token, with its {@code @}; empty if none does, as in {@code @@sql_mode}. */
    static String at(Template statement, int token) {
        if (statement.isPostgres()
                || !statement.is(token, "@")
                || statement.is(token - 1, "@")
                || statement.is(token + 1, "@")
                || token + 1 == statement.tokens.size()) {
            return "";
        }
        int nameTokens = Math.max(1, 2 * statement.name(token + 1).size() - 1);
        return statement.text(token, token + 1 + nameTokens);
    }

    /** A constant with the value, the type and the collation that a variable has on this connection. */
    static String constant(Connection connection, String variable) throws SQLException {
        String query = "SELECT %1$s, HEX(%1$s), CHARSET(%1$s), COLLATION(%1$s)".replace("%1$s", variable);
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            if (row.getString(2) == null) {
                return "NULL";
            }
            return switch (row.getMetaData().getColumnType(1)) {
                case Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT, Types.DECIMAL -> row.getString(1);
                case Types.DOUBLE, Types.FLOAT, Types.REAL ->
                    row.getString(1).matches(".*[eE].*") ? row.getString(1) : row.getString(1) + "e0";
                default ->
                    row.getString(3).equals("binary")
                            ? "X'" + row.getString(2) + "'"
                            : "CONVERT(X'" + row.getString(2) + "' USING " + row.getString(3) + ") COLLATE "
                                    + row.getString(4);
            };
        }
    }

    /** Other accounts can write to {@code freno_jobs}, so a saved value must not be anything but a constant. */
    static String requireConstant(String saved) {
        if (!CONSTANT.matcher(saved).matches()) {
            throw new IllegalStateException("freno_jobs has a damaged value for a variable of this script: " + saved);
        }
        return saved;
    }

    /** Refuses a statement with a variable that is {@code NULL} because the script does not set it. */
    static void requireSet(Connection connection, Template statement, String earlierSettings) throws SQLException {
        for (int i = 0; i < statement.tokens.size(); i++) {
            String variable = at(statement, i);
            if (!variable.isEmpty()
                    && !Pattern.compile("(?i)" + Pattern.quote(variable) + "(?![\\w$])")
                            .matcher(earlierSettings)
                            .find()
                    && Sql.text(connection, "SELECT " + variable + " IS NULL").equals("1")) {
                throw new IllegalArgumentException(variable + " is not set, so it would be NULL in each chunk. Put SET "
                        + variable + " = … before this statement");
            }
        }
    }
}
