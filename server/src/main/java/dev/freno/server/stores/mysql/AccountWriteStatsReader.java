package dev.freno.server.stores.mysql;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.QueryResult;
import dev.freno.server.stores.probe.DatabaseSession.AccountStatistics;
import dev.freno.server.stores.probe.DatabaseSession.StatisticsUnavailable;
import dev.freno.server.stores.probe.DatabaseSession.WritesByAccount;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.WriterStatistics.WriteVolumeUnit;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads how much each account has written on a MySQL or MariaDB primary. MariaDB counts binlog bytes if
 * {@code userstat} is on; otherwise the performance schema counts changed rows. Both count a statement only when it
 * ends.
 */
final class AccountWriteStatsReader {
    private static final String OWN_USER = "substring_index(current_user(), '@', 1)";
    private static final String MARIADB_SETTINGS =
            "select @@server_id, @@userstat, @@log_bin, @@performance_schema, " + OWN_USER;
    private static final String MYSQL_SETTINGS = "select @@server_uuid, 0, 0, @@performance_schema, " + OWN_USER;

    private static final String BYTES = "select user, binlog_bytes_written from information_schema.user_statistics";

    /**
     * Sums the changed rows per user. {@code CALL} is left out, because it repeats the row count of its last statement.
     */
    private static final String ROWS = "select user, sum(sum_rows_affected)"
            + " from performance_schema.events_statements_summary_by_user_by_event_name"
            + " where user is not null and sum_rows_affected > 0 and event_name <> 'statement/sql/call_procedure'"
            + " group by user";

    private static final String USERS = "select count(*) from performance_schema.users";

    /**
     * The most accounts for which the performance schema is queried. The cost is quadratic: 75 ms for 250, almost 3 s
     * for 1,000.
     */
    private static final int MAX_PERFORMANCE_SCHEMA_ACCOUNTS = 250;

    private static final String MISSING_PRIVILEGE = "freno's account may not read the statistics: grant process on *.*";

    private AccountWriteStatsReader() {}

    static AccountStatistics readStatistics(MySqlConnection connection, boolean isMariaDb) throws SQLException {
        @Nullable Object[] settings = connection
                .query(isMariaDb ? MARIADB_SETTINGS : MYSQL_SETTINGS)
                .rows()
                .getFirst();
        boolean countsBytes = !ServerDialect.isVariableOff(settings[1]) && !ServerDialect.isVariableOff(settings[2]);
        if (!countsBytes && ServerDialect.isVariableOff(settings[3])) {
            return new StatisticsUnavailable(
                    isMariaDb
                            ? "the primary does not count writes: set global userstat = 1"
                            : "the primary does not count writes: it runs with performance_schema = off");
        }
        if (!countsBytes
                && Integer.parseInt(
                                String.valueOf(connection.query(USERS).rows().getFirst()[0]))
                        > MAX_PERFORMANCE_SCHEMA_ACCOUNTS) {
            return new StatisticsUnavailable("the primary has more than " + MAX_PERFORMANCE_SCHEMA_ACCOUNTS
                    + " accounts, which it takes too long to count");
        }
        QueryResult result = connection.query(countsBytes ? BYTES : ROWS, WritesByAccount.MAX_ACCOUNTS);
        if (result.rowCount() > WritesByAccount.MAX_ACCOUNTS) {
            return new StatisticsUnavailable("the primary has more than " + WritesByAccount.MAX_ACCOUNTS + " accounts");
        }
        if (countsBytes && result.rowCount() == 0) {
            // An empty user_statistics table means that freno lacks the PROCESS privilege, because otherwise at least
            // freno's own account would be listed.
            return new StatisticsUnavailable(MISSING_PRIVILEGE);
        }
        Map<String, Long> written = new HashMap<>();
        result.rows()
                .forEach(row -> written.merge(String.valueOf(row[0]), Long.valueOf(String.valueOf(row[1])), Long::sum));
        written.remove(String.valueOf(settings[4]));
        return new WritesByAccount(
                countsBytes ? WriteVolumeUnit.BYTES : WriteVolumeUnit.ROWS, String.valueOf(settings[0]), written, 0);
    }

    static String adviceForFailure(ServerException failure) {
        return failure.kind() == ProbeFailureKind.AUTH
                ? "freno's account may not read the statistics: grant select on performance_schema.*"
                : failure.detail();
    }
}
