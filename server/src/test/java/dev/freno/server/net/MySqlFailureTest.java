package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import java.io.EOFException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class MySqlFailureTest {
    static Stream<Arguments> errors() {
        return Stream.of(
                Arguments.of(sql(1045, "28000"), ProbeFailureKind.AUTH),
                Arguments.of(sql(1043, "08S01"), ProbeFailureKind.AUTH),
                Arguments.of(sql(1044, "42000"), ProbeFailureKind.AUTH),
                Arguments.of(sql(1227, "42000"), ProbeFailureKind.AUTH),
                Arguments.of(sql(9999, "28000"), ProbeFailureKind.AUTH),
                Arguments.of(sql(3159, "HY000"), ProbeFailureKind.AUTH),
                Arguments.of(new SQLException("no", new SSLHandshakeException("untrusted")), ProbeFailureKind.AUTH),
                Arguments.of(sql(1251, "08004"), ProbeFailureKind.LOGIN_METHOD),
                Arguments.of(sql(2059, "28000"), ProbeFailureKind.LOGIN_METHOD),
                Arguments.of(sql(1129, "HY000"), ProbeFailureKind.BARRED),
                Arguments.of(sql(1049, "42000"), ProbeFailureKind.AUTH),
                Arguments.of(sql(1064, "42000"), ProbeFailureKind.QUERY),
                Arguments.of(sql(1040, "08004"), ProbeFailureKind.AUTH),
                Arguments.of(sql(1203, "42000"), ProbeFailureKind.AUTH),
                Arguments.of(sql(1969, "70100"), ProbeFailureKind.TIMEOUT),
                Arguments.of(sql(3024, "HY000"), ProbeFailureKind.TIMEOUT),
                Arguments.of(new SQLException("no", new ConnectException("another program")), ProbeFailureKind.CONNECT),
                Arguments.of(new SQLException("no", new EOFException("closed")), ProbeFailureKind.QUERY),
                Arguments.of(new SQLException("no", new SocketTimeoutException("late")), ProbeFailureKind.TIMEOUT));
    }

    private static SQLException sql(int code, String state) {
        return new SQLException("no", state, code);
    }

    @ParameterizedTest
    @MethodSource("errors")
    void errorsFromAReachableServerAreClassifiedByKind(SQLException error, ProbeFailureKind kind) {
        assertThat(MySqlFailure.of(error).kind()).isEqualTo(kind);
    }

    /** During a restart, freno advised checking the query and the account's privileges. */
    @Test
    void serverShutdownErrorIsClassifiedAsStartingOrStopping() {
        assertThat(MySqlFailure.of(sql(1053, "08S01")).why().cause()).isEqualTo(KnownProblem.STARTING_OR_STOPPING);
    }

    /** Regression: freno advised checking the password, whatever the reason for the refused login was. */
    @Test
    void errorCodesMapToTheirSpecificCauses() {
        assertThat(Stream.of(1040, 1045, 1227, 1862, 3032, 3118, 3159)
                        .map(code -> MySqlFailure.of(sql(code, "HY000")).why().cause()))
                .containsExactly(
                        KnownProblem.NO_CONNECTION_LEFT,
                        KnownProblem.WRONG_PASSWORD,
                        KnownProblem.RIGHT_MISSING,
                        KnownProblem.PASSWORD_EXPIRED,
                        KnownProblem.OFFLINE_MODE,
                        KnownProblem.ACCOUNT_LOCKED,
                        KnownProblem.TLS_DEMANDED);
        MySqlFailure misspelt = MySqlFailure.of(new UnknownHostException("replcia1"));
        assertThat(misspelt.why())
                .isEqualTo(new ReadingExplanation("unknown name replcia1", KnownProblem.UNKNOWN_NAME));
    }

    /** {@code IgnoreDialTcpErrors} applies to this kind of failure. */
    @Test
    void unreachableHostIsAConnectFailure() {
        assertThat(Stream.of(
                        new ConnectException("refused"),
                        new UnknownHostException("db1"),
                        new SocketTimeoutException("Connect timed out")))
                .allMatch(error -> MySqlFailure.of(error).kind() == ProbeFailureKind.CONNECT);
    }

    /** MySQL counts aborted logins, and blocks the client's host after too many. */
    @Test
    void reconnectIsFastForTransientErrorsAndRareForAbortedLogins() {
        assertThat(MySqlFailure.of(sql(1064, "42000")).retry()).isEqualTo(ReconnectPolicy.SOON);
        assertThat(Stream.of(sql(1040, "08004"), sql(1203, "42000"), sql(1226, "42000")))
                .allMatch(error -> MySqlFailure.of(error).retry() == ReconnectPolicy.SLOWLY);
        assertThat(Stream.of(sql(1045, "28000"), sql(1129, "HY000")))
                .allMatch(error -> MySqlFailure.of(error).retry() == ReconnectPolicy.LATER);
        assertThat(Stream.of(
                        new SQLException("no", new SSLHandshakeException("untrusted")),
                        new SQLException("no", new ProtocolException("asks for the password in clear")),
                        sql(2059, "28000"),
                        sql(1043, "08S01")))
                .allMatch(error -> MySqlFailure.of(error).retry() == ReconnectPolicy.RARELY);
    }

    @Test
    void accessDeniedDetailOmitsTheAccountName() {
        SQLException denied =
                new SQLException("(conn=12) Access denied for user 'a'@'b' (using password: YES)", "28000", 1045);
        assertThat(MySqlFailure.of(denied).detail()).isEqualTo("Access denied for user … (using password: YES)");
    }

    @Test
    void overlongErrorMessageIsTruncated() {
        assertThat(MySqlFailure.of(new ConnectException("x".repeat(10_000))).detail())
                .hasSizeLessThan(300);
        assertThat(MySqlFailure.of(new SQLException()).detail()).isEqualTo("SQLException");
    }
}
