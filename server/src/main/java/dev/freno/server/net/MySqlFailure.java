package dev.freno.server.net;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Classifies a MySQL or network error of a probe. Only a failure to reach a database server counts as "could not
 * connect", which {@code IgnoreDialTcpErrors} can excuse. A server that is up and refuses the login is never excused.
 *
 * @param why the reason, of bounded length
 * @param retry how soon to reconnect, if the login has failed
 */
public record MySqlFailure(ProbeFailureKind kind, ReadingExplanation why, ReconnectPolicy retry) {
    /** The MySQL error codes that identify a cause by themselves, such as 1045 for a wrong password. */
    private static final Map<Integer, KnownProblem> CAUSES = Map.ofEntries(
            Map.entry(1040, KnownProblem.NO_CONNECTION_LEFT),
            Map.entry(1203, KnownProblem.NO_CONNECTION_LEFT),
            Map.entry(1226, KnownProblem.NO_CONNECTION_LEFT),
            Map.entry(1045, KnownProblem.WRONG_PASSWORD),
            Map.entry(1130, KnownProblem.WRONG_PASSWORD),
            Map.entry(1698, KnownProblem.WRONG_PASSWORD),
            Map.entry(1044, KnownProblem.RIGHT_MISSING),
            Map.entry(1142, KnownProblem.RIGHT_MISSING),
            Map.entry(1143, KnownProblem.RIGHT_MISSING),
            Map.entry(1227, KnownProblem.RIGHT_MISSING),
            Map.entry(1370, KnownProblem.RIGHT_MISSING),
            Map.entry(1049, KnownProblem.NO_SUCH_DATABASE),
            Map.entry(1053, KnownProblem.STARTING_OR_STOPPING),
            Map.entry(1820, KnownProblem.PASSWORD_EXPIRED),
            Map.entry(1862, KnownProblem.PASSWORD_EXPIRED),
            Map.entry(3032, KnownProblem.OFFLINE_MODE),
            Map.entry(3118, KnownProblem.ACCOUNT_LOCKED),
            Map.entry(3955, KnownProblem.ACCOUNT_LOCKED),
            Map.entry(4151, KnownProblem.ACCOUNT_LOCKED),
            Map.entry(3159, KnownProblem.TLS_DEMANDED));

    /**
     * The MySQL error codes for unsupported syntax, an unknown table, column, routine or variable, and a disabled
     * feature.
     */
    private static final Set<Integer> UNSUPPORTED_ERRORS = Set.of(1054, 1064, 1109, 1146, 1193, 1235, 1305, 3167);

    private static final int UNKNOWN_COLUMN = 1054;
    private static final int COLUMN_DENIED = 1143;

    /**
     * The MySQL error codes that deny access: wrong password, unknown account or schema, missing privilege, host not
     * allowed, expired password, locked account, TLS required, and TLS not offered ("bad handshake").
     */
    private static final Set<Integer> ACCESS_ERRORS = Set.of(
            1043, 1044, 1045, 1049, 1130, 1142, 1143, 1227, 1370, 1524, 1698, 1820, 1862, 3118, 3159, 3955, 4151);

    /** The MySQL error codes for an authentication plugin that the client does not support or cannot load. */
    private static final Set<Integer> METHOD_ERRORS = Set.of(1251, 2059);

    private static final int HOST_IS_BLOCKED = 1129;
    private static final int BAD_HANDSHAKE = 1043;

    /**
     * The MySQL error codes for too many connections: to the server, for this account, and for this account per hour.
     */
    private static final Set<Integer> FULL_ERRORS = Set.of(1040, 1203, 1226);

    /** The error codes for an exceeded statement timeout, in MariaDB and in MySQL. */
    private static final Set<Integer> LIMIT_ERRORS = Set.of(1969, 3024);

    /** The failure message for a query that the server has cancelled at its statement timeout. */
    public static final String STOPPED = "the query was stopped at its time limit";

    private static final String ACCESS_STATES = "28";
    private static final int MAX_DETAIL = 200;

    /** Matches the driver's message about an authentication plugin that it lacks or may not use. */
    private static final Pattern METHOD = Pattern.compile("plugin.*'([\\w.-]{1,64})'");

    /** The authentication plugins that send the password to the server in clear text. */
    private static final Set<String> METHODS_IN_CLEAR = Set.of("mysql_clear_password", "dialog");

    /** Matches the TLS failures that the driver reports only in a message, without an {@link SSLException}. */
    private static final Pattern BAD_TLS =
            Pattern.compile("(?:Trying to connect with ssl, but |SSL hostname verification failed : )([^\n]*)");

    private static final Pattern CONNECTION_NUMBER = Pattern.compile("^\\(conn=(-?\\d{1,18})\\) ");
    /**
     * Matches {@code 'user@host:port'}, the form in which a replica's connection errors name its replication source.
     */
    private static final Pattern SOURCE = Pattern.compile("'[^'\\s]*@([^'\\s]*:\\d+)'");

    private static final Pattern ACCOUNT = Pattern.compile("user '(.*?'@'[^']*'|[^']*')");

    /** Classifies a failure to open a connection to the host. */
    public static MySqlFailure of(IOException unreachable) {
        String text = truncate(sanitizedMessage(unreachable));
        ReadingExplanation why = unreachable instanceof UnknownHostException
                ? new ReadingExplanation("unknown name " + text, KnownProblem.UNKNOWN_NAME)
                : ReadingExplanation.of(text);
        return new MySqlFailure(ProbeFailureKind.CONNECT, why, ReconnectPolicy.SOON);
    }

    private MySqlFailure(ProbeFailureKind kind, String detail, @Nullable KnownProblem cause, ReconnectPolicy retry) {
        this(kind, new ReadingExplanation(truncate(detail), cause), retry);
    }

    /** Returns the reason for the failure as text, with the names of database accounts removed. */
    public String detail() {
        return why.text();
    }

    /** Classifies an error that occurred after the host was reached, during the login or a query. */
    public static MySqlFailure of(SQLException error) {
        String text = sanitizedMessage(error);
        SSLException badTls = SqlConnection.findCause(error, SSLException.class);
        Matcher tlsMessage = BAD_TLS.matcher(text);
        if (badTls != null || tlsMessage.find()) {
            String why = badTls == null ? tlsMessage.group(1) : sanitizedMessage(badTls);
            return new MySqlFailure(
                    ProbeFailureKind.AUTH, "TLS failed: " + why, KnownProblem.BAD_CERTIFICATE, ReconnectPolicy.RARELY);
        }
        IOException broken = SqlConnection.findCause(error, IOException.class);
        if (broken instanceof ConnectException) {
            return new MySqlFailure(ProbeFailureKind.CONNECT, sanitizedMessage(broken), null, ReconnectPolicy.SLOWLY);
        }
        if (broken != null) {
            ProbeFailureKind kind =
                    broken instanceof SocketTimeoutException ? ProbeFailureKind.TIMEOUT : ProbeFailureKind.QUERY;
            // A ProtocolException means that freno aborted the login, because the server requested a clear-text
            // password.
            ReconnectPolicy retry = broken instanceof ProtocolException ? ReconnectPolicy.RARELY : ReconnectPolicy.SOON;
            return new MySqlFailure(kind, sanitizedMessage(broken), null, retry);
        }
        KnownProblem cause = CAUSES.get(error.getErrorCode());
        if (FULL_ERRORS.contains(error.getErrorCode())) {
            return new MySqlFailure(
                    ProbeFailureKind.AUTH,
                    "it has no connection left for freno: " + text,
                    cause,
                    ReconnectPolicy.SLOWLY);
        }
        if (LIMIT_ERRORS.contains(error.getErrorCode())) {
            return new MySqlFailure(ProbeFailureKind.TIMEOUT, STOPPED, null, ReconnectPolicy.SOON);
        }
        ProbeFailureKind kind = classifyError(error);
        return switch (kind) {
            case LOGIN_METHOD -> new MySqlFailure(kind, describeAuthPluginError(text), null, ReconnectPolicy.RARELY);
            case AUTH, BARRED ->
                new MySqlFailure(
                        kind,
                        text,
                        cause,
                        error.getErrorCode() == BAD_HANDSHAKE ? ReconnectPolicy.RARELY : ReconnectPolicy.LATER);
            default -> new MySqlFailure(kind, text, cause, ReconnectPolicy.SOON);
        };
    }

    /**
     * Returns true if the server lacks the syntax or an object that a statement uses, so that a fallback query may
     * work.
     */
    public static boolean isUnsupportedStatement(SQLException error) {
        return UNSUPPORTED_ERRORS.contains(error.getErrorCode());
    }

    /** Returns the id that the server gave to the connection of an error, even of a rejected login; -1 if unknown. */
    public static long connectionIdOf(SQLException error) {
        Matcher number = CONNECTION_NUMBER.matcher(String.valueOf(error.getMessage()));
        return number.find() ? Long.parseLong(number.group(1)) : -1;
    }

    /** Returns true if the error reports an unknown column, or a column that the account may not read. */
    public static boolean isColumnError(SQLException error) {
        return error.getErrorCode() == UNKNOWN_COLUMN || error.getErrorCode() == COLUMN_DENIED;
    }

    private static ProbeFailureKind classifyError(SQLException error) {
        int code = error.getErrorCode();
        String state = error.getSQLState();
        if (code == HOST_IS_BLOCKED) {
            return ProbeFailureKind.BARRED;
        }
        if (METHOD_ERRORS.contains(code)
                || (code == 0 && METHOD.matcher(sanitizedMessage(error)).find())) {
            return ProbeFailureKind.LOGIN_METHOD;
        }
        boolean isDenied = ACCESS_ERRORS.contains(code) || (state != null && state.startsWith(ACCESS_STATES));
        return isDenied ? ProbeFailureKind.AUTH : ProbeFailureKind.QUERY;
    }

    private static String describeAuthPluginError(String text) {
        Matcher named = METHOD.matcher(text);
        if (!named.find()) {
            return text;
        }
        String why = METHODS_IN_CLEAR.contains(named.group(1))
                ? " needs the password in clear text, which freno sends only with TLS mode verify-full"
                : " is not known to freno";
        return "the account's login method " + named.group(1) + why
                + "; use mysql_native_password, caching_sha2_password or ed25519";
    }

    private static String sanitizedMessage(Throwable error) {
        String message = error.getMessage();
        String text = message == null ? error.getClass().getSimpleName() : message;
        return redactAccountNames(CONNECTION_NUMBER.matcher(text).replaceFirst(""));
    }

    /** Removes the names of database accounts from a server's error message. */
    public static String redactAccountNames(String text) {
        return SOURCE.matcher(ACCOUNT.matcher(text).replaceAll("user …")).replaceAll("$1");
    }

    private static String truncate(String text) {
        return text.length() <= MAX_DETAIL ? text : text.substring(0, MAX_DETAIL) + "…";
    }
}
