package dev.freno.server.net;

import java.sql.SQLException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a MySQL or MariaDB server reports about the account of a session, which needs no privilege.
 *
 * @param canBeLocked whether wrong passwords can lock the account. An account in LDAP or PAM counts, because the server
 *     cannot report the directory's policy
 * @param loginsPerHour {@code MAX_CONNECTIONS_PER_HOUR}; 0 for no limit
 * @param fingerprint changes when the password may have changed. MariaDB shows the password's hash. MySQL hides it, so
 *     the server's counts of {@code ALTER USER} and similar statements are included
 */
public record MySqlAccountState(boolean canBeLocked, long loginsPerHour, int fingerprint) {
    private static final MySqlAccountState UNKNOWN = new MySqlAccountState(false, 0, 0);
    private static final Pattern LOCK_POLICY =
            Pattern.compile("FAILED_LOGIN_ATTEMPTS [1-9]|(WITH|VIA) \\W?\\w*(pam|ldap)");
    private static final Pattern HOURLY_LIMIT = Pattern.compile("MAX_CONNECTIONS_PER_HOUR (\\d{1,10})");
    private static final String ACCOUNT_STATEMENTS =
            "show global status where variable_name in" + " ('Com_alter_user', 'Com_set_password', 'Com_create_user')";

    /** Reads the state. PostgreSQL, and a proxy or old server that rejects the statements, count as having no limits. */
    public static MySqlAccountState read(SqlConnection connection) {
        if (!(connection instanceof MySqlConnection mySql)) {
            return UNKNOWN;
        }
        try {
            boolean isMariaDb = mySql.version().mariaDb();
            String definition = mySql.query("show create user current_user()").firstRowText(0);
            boolean canBeLocked = LOCK_POLICY.matcher(definition).find()
                    || (isMariaDb
                            && mySql.query("select @@max_password_errors < 4294967295")
                                    .firstRowText(0)
                                    .equals("1"));
            Map<String, String> counts =
                    canBeLocked && !isMariaDb ? mySql.query(ACCOUNT_STATEMENTS).valuesByName() : Map.of();
            Matcher limit = HOURLY_LIMIT.matcher(definition);
            return new MySqlAccountState(
                    canBeLocked, limit.find() ? Long.parseLong(limit.group(1)) : 0, (definition + counts).hashCode());
        } catch (SQLException unsupported) {
            return UNKNOWN;
        }
    }
}
