package dev.freno.server.group.mysql;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the lease row of this node's domain in {@code service_election}. All methods block. Each change is
 * one conditional statement, so a statement that executes late does no harm.
 *
 * <p>Times come from the backend's clock, truncated to whole seconds: a 5 s lease written at 10.99 is stored as 10, and
 * has expired when {@code now()} returns 16.
 */
record LeaseTable(BackendConnection backendConnection, BackendNodeIdentity self) {
    static final Duration LEASE_DURATION = Duration.ofSeconds(5);

    /** The timeout of an operation on the lease row. A later response could not prove a lease. */
    static final Duration TIMEOUT = LeaseElection.CLAIM_DURATION;

    private static final String RELEASED = "'1970-01-01 00:00:01'";
    static final String EXPIRED =
            "(last_seen_active < now() - interval 5 second" + " or last_seen_active > now() + interval 5 second)";

    /** The SQL condition that matches the lease holder's name exactly, regardless of the column's collation. */
    private static final String HELD_BY = "convert(service_id using utf8mb4) collate utf8mb4_bin = ?";

    private static final String READ = "select convert(domain using utf8mb4), convert(service_id using utf8mb4),"
            + " cast(last_seen_active as char), " + EXPIRED + " from service_election where domain = ?";
    private static final String INSERT = "insert into service_election"
            + " (domain, share_domain, service_id, last_seen_active) values (?, ?, ?, now())";
    private static final String TAKE = "update service_election set service_id = ?, share_domain = ?,"
            + " last_seen_active = now() where domain = ? and " + HELD_BY
            + " and cast(last_seen_active as char) = ? and " + EXPIRED;
    private static final String RENEW = "update service_election set share_domain = ?, last_seen_active = now()"
            + " where domain = ? and " + HELD_BY;
    private static final String IF_UNCHANGED = " and cast(last_seen_active as char) = ?";
    private static final String RESUME = RENEW + IF_UNCHANGED;
    private static final String RELEASE = "update service_election set service_id = '', last_seen_active = " + RELEASED
            + " where domain = ? and " + HELD_BY + IF_UNCHANGED;
    private static final String WRITTEN =
            "select cast(last_seen_active as char) from service_election where domain = ? and " + HELD_BY;
    private static final String HELD =
            "select 1 from service_election where domain = ? and " + HELD_BY + " and not " + EXPIRED;
    private static final String HOLDER =
            "select convert(service_id using utf8mb4) from service_election" + " where domain = ? for update";

    /** Tests the connection, and logs in again if the backend does not answer within the given time. */
    void ensureConnected(Duration pingTimeout) throws SQLException {
        var _ = backendConnection.ensureConnected(pingTimeout);
    }

    /** Reads the lease row of this node's domain; null if the row does not exist. */
    @Nullable LeaseRow readLease() throws SQLException {
        List<LeaseRow> rows = backendConnection.run(
                connection -> JdbcStatements.queryRows(connection, READ, this::toLeaseRow, self.domain()));
        return rows.isEmpty() ? null : rows.getFirst();
    }

    private LeaseRow toLeaseRow(ResultSet row) throws SQLException {
        if (!self.domain().equals(row.getString(1))) {
            throw new SQLException("the backend's table treats the domains '" + row.getString(1) + "' and '"
                    + self.domain() + "' as equal; give service_election.domain a binary collation");
        }
        return new LeaseRow(row.getString(2), row.getString(3), row.getInt(4) != 0);
    }

    /** Inserts the missing lease row. Returns the stored timestamp, or null if another node inserted the row first. */
    @Nullable String insertLease() throws SQLException {
        try {
            return writeLeaseRow(TIMEOUT, INSERT, self.domain(), self.shareDomain(), self.serviceId());
        } catch (SQLException e) {
            if (BackendErrors.isDuplicateKey(e)) {
                return null;
            }
            throw e;
        }
    }

    /**
     * Takes over the leader lease if its row is expired and unchanged since it was read. Returns the new
     * {@code last_seen_active}, or null if the lease was not taken.
     */
    @Nullable String takeOverLease(LeaseRow seen) throws SQLException {
        return writeLeaseRow(
                TIMEOUT,
                TAKE,
                self.serviceId(),
                self.shareDomain(),
                self.domain(),
                seen.holder(),
                seen.lastSeenActive());
    }

    /**
     * Renews the leader lease if its row has this node's name, whichever process wrote the row. Returns the new
     * {@code last_seen_active}, or null if no row matched.
     */
    @Nullable String renewLease(Duration timeout) throws SQLException {
        return writeLeaseRow(timeout, RENEW, self.shareDomain(), self.domain(), self.serviceId());
    }

    /**
     * Renews the leader lease only if its row is exactly as this process last wrote it. Returns the new
     * {@code last_seen_active}, or null if no row matched.
     */
    @Nullable String renewIfUnchanged(String written, Duration timeout) throws SQLException {
        return writeLeaseRow(timeout, RESUME, self.shareDomain(), self.domain(), self.serviceId(), written);
    }

    /**
     * Releases the lease so that another node can take it at once, provided the row is as this process left it. Call
     * this only after this node has stopped acting as leader.
     *
     * @param written the {@code last_seen_active} value that this process last wrote
     */
    void releaseLease(String written) throws SQLException {
        backendConnection.run(connection ->
                JdbcStatements.executeUpdate(connection, RELEASE, self.domain(), self.serviceId(), written));
    }

    /** Runs a statement on the lease row, and returns the stored {@code last_seen_active}; null if no row matched. */
    private @Nullable String writeLeaseRow(Duration timeout, String sql, Object... values) throws SQLException {
        List<String> written = backendConnection.run(
                timeout,
                connection -> JdbcStatements.executeUpdate(connection, sql, values) == 1
                        ? JdbcStatements.queryRows(
                                connection, WRITTEN, row -> row.getString(1), self.domain(), self.serviceId())
                        : List.of());
        return written.isEmpty() ? null : written.getFirst();
    }

    /**
     * Returns whether the connected MySQL server has an unexpired lease row with this node's name. After a failover of
     * the backend, the demoted primary has only an outdated row.
     */
    static boolean holdsLease(Connection connection, BackendNodeIdentity self) throws SQLException {
        return !JdbcStatements.queryRows(connection, HELD, row -> row.getInt(1), self.domain(), self.serviceId())
                .isEmpty();
    }

    /**
     * Locks the lease row with {@code SELECT ... FOR UPDATE}, and returns whether this node holds the lease. If so, no
     * other node can take the lease before the transaction ends.
     */
    static boolean lockAndCheckLease(Connection transaction, BackendNodeIdentity self) throws SQLException {
        return JdbcStatements.queryRows(transaction, HOLDER, row -> row.getString(1), self.domain())
                .equals(List.of(self.serviceId()));
    }
}
