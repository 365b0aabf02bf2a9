package dev.freno.server.http.check;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import org.jspecify.annotations.Nullable;

/**
 * The remedies for a node that {@code freno serve --database} has started, where the usual remedy names a key or a
 * reload of the configuration file, which such a node lacks.
 */
final class RemediesForFlags {
    private static final String TO_SET_PRIMARY =
            " `Primary` is a key of a configuration file, which" + " `freno config init --database URL` writes.";

    private static final String CORRECT_PASSWORD =
            "Correct the account on the server, or the password in `~/.my.cnf` or"
                    + " `~/.pgpass`. freno reads these files again at its next login. A password in a variable or in"
                    + " `--database` needs a restart of freno.";

    private static final String USE_TLS =
            "add `?sslmode=verify-full` (PostgreSQL) or `?ssl-mode=VERIFY_IDENTITY` (MySQL) to `--database`";

    private RemediesForFlags() {}

    /** Returns the remedy for a diagnosed problem, or else for a kind of failure. */
    static String adapt(String remedy, @Nullable KnownProblem cause, @Nullable ProbeFailureKind failure) {
        String own = cause != null ? findRemedy(cause) : failure != null ? findRemedy(failure) : null;
        return own != null ? own : remedy.contains("`Primary`") ? remedy + TO_SET_PRIMARY : remedy;
    }

    private static @Nullable String findRemedy(KnownProblem cause) {
        return switch (cause) {
            case UNKNOWN_NAME ->
                "Correct the name in `--database` or `--replica`, or add the name to the DNS. If jobs can do without"
                        + " this server, leave it out with `freno skip-host`.";
            case TLS_DEMANDED -> "Restart freno, and " + USE_TLS + ".";
            case BAD_CERTIFICATE ->
                "Renew the server's certificate, or correct `ssl-ca`, `sslrootcert` or the host name. If the certificate"
                        + " lacks the address at which freno has found a replica, name all replicas with `--replica`.";
            case WRONG_PASSWORD -> CORRECT_PASSWORD;
            case NOT_LET_IN_PLAIN ->
                "Add an entry to `pg_hba.conf` for freno's account, database and address, and run `select"
                        + " pg_reload_conf()`. If the file has a `hostssl` entry for freno, " + USE_TLS + ".";
            case NO_SUCH_DATABASE -> "Correct the database in `--database`, or create the database.";
            case OTHER_CLUSTER ->
                "Rebuild the standby from the primary with `pg_basebackup`, or remove it from `--replica`.";
            default -> null;
        };
    }

    private static @Nullable String findRemedy(ProbeFailureKind failure) {
        return switch (failure) {
            case AUTH -> "Fix the reported problem. freno logs in again by itself, and at once after a restart.";
            case LOGIN_METHOD -> "Change the account's authentication method, or " + USE_TLS + ".";
            case QUERY -> "freno's log has the error. Check the account's privileges.";
            default -> null;
        };
    }
}
