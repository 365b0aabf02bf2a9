package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a PostgreSQL server reports about its replication.
 *
 * @param source the address from which a standby receives WAL; null if there is none, or the account may not see it
 * @param standbyHosts the client addresses of a primary's standbys
 * @param hiddenStandbys the number of WAL senders whose positions the account may not see
 * @param role the account's role, quoted for a {@code GRANT}
 */
record PostgresReport(
        ServerIdentity identity,
        boolean isStandby,
        @Nullable InstanceKey source,
        List<String> standbyHosts,
        long hiddenStandbys,
        boolean canMonitor,
        String role)
        implements ServerPoller.Report {
    private static final String SERVER = """
            select system_identifier, pg_is_in_recovery(), extract(epoch from pg_postmaster_start_time()),
              quote_ident(current_user), pg_has_role('pg_read_all_stats', 'usage')
            from pg_control_system()
            """;

    private static final String TIMELINE =
            "select ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::bigint";

    private static final String SOURCE = "select sender_host, sender_port from pg_stat_wal_receiver";

    private static final String STANDBYS = """
            select host(client_addr), state is null from pg_stat_replication
            where (state is null or replay_lsn is not null)
              and pid in (select pid from pg_stat_activity where datid is null)
            """;

    /** The SQL states with which Aurora refuses the functions of WAL shipping. */
    private static final Set<String> UNSUPPORTED_STATES = Set.of("0A000", "55000");

    static PostgresReport read(SqlConnection connection) throws SQLException {
        QueryResult server = connection.query(SERVER);
        String systemId = server.firstRowText(0);
        boolean isStandby = server.firstRowText(1).equals("t");
        QueryResult receiver = isStandby ? queryIfSupported(connection, SOURCE) : QueryResult.EMPTY;
        String timeline =
                isStandby ? "" : queryIfSupported(connection, TIMELINE).firstRowText(0);
        List<String> standbyHosts = new ArrayList<>();
        long hiddenStandbys = 0;
        for (@Nullable Object[] standby : connection.query(STANDBYS).rows()) {
            standbyHosts.add(Objects.toString(standby[0], ""));
            hiddenStandbys += "t".equals(standby[1]) ? 1 : 0;
        }
        return new PostgresReport(
                new ServerIdentity(
                        systemId,
                        "",
                        server.firstRowText(2),
                        Set.of(systemId),
                        timeline.isEmpty() ? 0 : Long.parseLong(timeline)),
                isStandby,
                receiver.firstRowText(1).isEmpty()
                        ? null
                        : MySqlReportReader.toAddress(
                                // A host that begins with a slash is the directory of a Unix socket.
                                receiver.firstRowText(0).replaceFirst("^/.*", "localhost"),
                                Integer.parseInt(receiver.firstRowText(1))),
                standbyHosts,
                hiddenStandbys,
                server.firstRowText(4).equals("t"),
                server.firstRowText(3));
    }

    private static QueryResult queryIfSupported(SqlConnection connection, String sql) throws SQLException {
        try {
            return connection.query(sql);
        } catch (SQLException refused) {
            if (!UNSUPPORTED_STATES.contains(String.valueOf(refused.getSQLState()))) {
                throw refused;
            }
            return QueryResult.EMPTY;
        }
    }

    /** Always returns false, because a {@code GRANT} applies to open sessions on PostgreSQL. */
    @Override
    public boolean lacksPrivilege() {
        return false;
    }
}
