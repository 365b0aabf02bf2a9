package dev.freno.change.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.sql.SqlFailure.Kind;
import dev.freno.change.table.ErrorLocation;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.sql.SQLTransientConnectionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlFailureTest {
    /** Regression: each error that was not known to be permanent was retried for a minute, like a lost connection. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "FINAL   | 08P01 | 0    | ERROR: bind message supplies 0 parameters, but prepared statement requires 1",
                "FINAL   | 55000 | 0    | ERROR: cannot delete from table t because it does not have a replica identity",
                "FINAL   | 44000 | 0    | ERROR: new row violates check option for view v",
                "FINAL   | XX000 | 0    | ERROR: parse error - invalid geometry",
                "FINAL   | XX001 | 0    | ERROR: invalid page in block 7",
                "FINAL   | U0001 | 0    | ERROR: raised by a trigger",
                "FINAL   | 53100 | 0    | ERROR: could not extend file",
                "FINAL   | HY000 | 1364 | Field a has no default value",
                "FINAL   | HY000 | 1267 | Illegal mix of collations",
                "FINAL   | 01000 | 1265 | Data truncated for column a",
                "FINAL   | HY000 | 1114 | The table is full",
                "PASSING | 08P01 | 0    | FATAL: server conn crashed?",
                "PASSING | 08006 | 0    | An I/O error occurred while sending to the backend",
                "PASSING | 57P03 | 0    | FATAL: the database system is starting up",
                "PASSING | 53300 | 0    | FATAL: sorry, too many clients already",
                "PASSING | 25006 | 0    | ERROR: cannot execute DELETE in a read-only transaction",
                "PASSING | XX000 | 0    | ERROR: cache lookup failed for index 16400",
                "PASSING | 08S01 | 1047 | WSREP has not yet prepared node for application use",
                "PASSING | HY000 | 1290 | The server is running with the --read-only option",
                "PASSING | HY000 | 1197 | Multi-statement transaction required more than max_binlog_cache_size",
                "PASSING | HY000 | 1412 | Table definition has changed, please retry transaction",
                "BUSY    | 40001 | 1213 | Deadlock found when trying to get lock",
                "BUSY    | 55P03 | 0    | ERROR: canceling statement due to lock timeout",
                "SLOW    | 57014 | 0    | ERROR: canceling statement due to statement timeout",
            })
    void onlyErrorsThatAreKnownToPassAreRetried(Kind kind, String state, int code, String message) {
        assertThat(SqlFailure.of(new SQLException(message, state, code)).kind()).isEqualTo(kind);
    }

    /** Regression: a few seconds of maintenance, or an error of PgCat, ended a job at once. */
    @ParameterizedTest
    @CsvSource({
        "55000, FATAL: database shop is not currently accepting connections",
        "55000, ERROR: recovery is in progress",
        "58000, FATAL: could not get connection from the pool",
    })
    void errorsOfMaintenanceAndOfPoolersAreRetried(String state, String message) {
        assertThat(SqlFailure.of(new SQLException(message, state)).kind()).isEqualTo(Kind.PASSING);
    }

    /** The MariaDB driver uses its transient class for each SQLSTATE that it does not know. */
    @Test
    void stateCountsMoreThanTheDriversClass() {
        assertThat(SqlFailure.of(new SQLTransientConnectionException("Parameter is not set", "07004"))
                        .kind())
                .isEqualTo(Kind.FINAL);
        assertThat(SqlFailure.of(new SQLSyntaxErrorException("max_user_connections", "42000", 1226))
                        .kind())
                .isEqualTo(Kind.PASSING);
    }

    @Test
    void errorOfAConnectionPoolIsRetried() {
        assertThat(SqlFailure.of(new SQLException("Connection is closed")).kind())
                .isEqualTo(Kind.PASSING);
    }

    /** Regression: the position was 8 too high, because it counted the word EXPLAIN. */
    @Test
    void positionOfAnErrorIsReplacedByTheSqlAtThatPlace() {
        SQLException error = new SQLException("ERROR: column \"idd\" does not exist\n  Position: 29", "42703");
        ErrorLocation.attachQuotation(error, "EXPLAIN DELETE FROM t WHERE idd < 3");
        assertThat(SqlFailure.of(error).message()).isEqualTo("ERROR: column \"idd\" does not exist");
        assertThat(ErrorLocation.describe(error)).contains("The error occurred at: idd < 3");
    }
}
