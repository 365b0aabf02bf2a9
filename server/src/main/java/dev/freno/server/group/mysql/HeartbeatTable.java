package dev.freno.server.group.mysql;

import dev.freno.server.group.HealthyNodesAndDomainLeaders;
import dev.freno.server.group.MemberStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes this node's heartbeat to {@code service_health}, and reads the other nodes' heartbeats and the leaders of the
 * share domain. Confined to one thread, except for {@link #services} and {@link #members}. Leader election and the
 * rules do not depend on these lists.
 */
final class HeartbeatTable {
    static final Duration INTERVAL = Duration.ofSeconds(1);

    static final int MAX_SERVICES = 1000;

    private static final HealthyNodesAndDomainLeaders NONE = new HealthyNodesAndDomainLeaders(Map.of(), List.of());
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatTable.class);

    private static final String WRITE =
            "insert into service_health (service_id, domain, share_domain, last_seen_active)"
                    + " values (?, ?, ?, now()) on duplicate key update domain = values(domain),"
                    + " share_domain = values(share_domain), last_seen_active = values(last_seen_active)";
    private static final String FRESH = " last_seen_active >= now() - interval 5 second";

    /**
     * Selects the freno nodes that wrote a heartbeat in the last hour. A crashed node stays listed that long, whereas a
     * node that stops cleanly deletes its row.
     */
    private static final String SEEN = "select convert(service_id using utf8mb4)," + FRESH
            + ", timestampdiff(second, last_seen_active, now()) from service_health"
            + " where domain = ? and last_seen_active >= now() - interval 1 hour"
            + " order by last_seen_active desc limit " + MAX_SERVICES;

    private static final String LEADERS = "select convert(domain using utf8mb4), convert(service_id using utf8mb4)"
            + " from service_election where share_domain = ? and domain <> ? and service_id <> '' and" + FRESH
            + " order by domain limit " + MAX_SERVICES;
    private static final String REMOVE = "delete from service_health where service_id = ? and domain = ?";

    private final BackendConnection backendConnection;
    private final BackendNodeIdentity self;
    private final BackendErrors failures;
    private volatile HealthyNodesAndDomainLeaders services = NONE;
    private volatile List<HeartbeatRow> heartbeats = List.of();
    private boolean isMissingTableLogged;
    private boolean hasLeft;

    /**
     * One node of this domain, as listed in {@code service_health}.
     *
     * @param isHealthy whether its heartbeat is recent; null while the backend is unreachable
     * @param sinceSeen the age of its heartbeat on the backend's clock; null while the backend is unreachable
     */
    private record HeartbeatRow(
            String id,
            @Nullable Boolean isHealthy,
            @Nullable Duration sinceSeen) {
        static HeartbeatRow rowWithUnknownHealth(String id) {
            return new HeartbeatRow(id, null, null);
        }
    }

    HeartbeatTable(BackendConnection backendConnection, BackendNodeIdentity self, String backend) {
        this.backendConnection = backendConnection;
        this.self = self;
        this.failures = new BackendErrors(
                "the services at the " + backend + " cannot be listed",
                "The status lists no healthy nodes; nothing else is affected");
    }

    /**
     * Returns the healthy nodes of this domain and the leaders of the other domains in the share domain, as of the last
     * poll. The lists are empty while the MySQL backend is unreachable.
     */
    HealthyNodesAndDomainLeaders healthyNodesAndDomainLeaders() {
        return services;
    }

    /** Returns the nodes of this domain: all nodes with a heartbeat in the last hour, this node, and the leader. */
    List<MemberStatus> members(@Nullable String leader) {
        Map<String, HeartbeatRow> all = new TreeMap<>();
        all.put(self.serviceId(), HeartbeatRow.rowWithUnknownHealth(self.serviceId()));
        if (leader != null) {
            all.put(leader, HeartbeatRow.rowWithUnknownHealth(leader));
        }
        heartbeats.forEach(service -> all.put(service.id(), service));
        return all.values().stream().map(service -> toMember(service, leader)).toList();
    }

    private MemberStatus toMember(HeartbeatRow service, @Nullable String leader) {
        boolean isSelf = service.id().equals(self.serviceId());
        return new MemberStatus(
                service.id(),
                BackendNodeIdentity.parseHttpAddress(service.id()),
                isSelf,
                service.id().equals(leader),
                isSelf ? Boolean.TRUE : service.isHealthy(),
                null,
                isSelf ? null : service.sinceSeen());
    }

    /** Writes this node's heartbeat and reads those of the other nodes. Blocks. */
    void sendHeartbeatAndPollPeers() {
        if (hasLeft) {
            return;
        }
        boolean isRead = failures.runAndLogFailure(() -> backendConnection.run(connection -> {
            Map<String, String> leaders = readLeaders(connection);
            heartbeats = writeAndReadHeartbeats(connection);
            services = new HealthyNodesAndDomainLeaders(
                    leaders,
                    heartbeats.stream()
                            .filter(service -> Boolean.TRUE.equals(service.isHealthy()))
                            .map(HeartbeatRow::id)
                            .sorted()
                            .toList());
            return true;
        }));
        if (!isRead) {
            services = NONE;
            heartbeats = heartbeats.stream()
                    .map(service -> HeartbeatRow.rowWithUnknownHealth(service.id()))
                    .toList();
        }
    }

    private Map<String, String> readLeaders(Connection connection) throws SQLException {
        Map<String, String> leaders = new TreeMap<>();
        if (!self.shareDomain().isEmpty()) {
            JdbcStatements.queryRows(
                    connection,
                    LEADERS,
                    row -> leaders.put(row.getString(1), row.getString(2)),
                    self.shareDomain(),
                    self.domain());
        }
        return leaders;
    }

    private List<HeartbeatRow> writeAndReadHeartbeats(Connection connection) throws SQLException {
        try {
            JdbcStatements.executeUpdate(connection, WRITE, self.serviceId(), self.domain(), self.shareDomain());
            return JdbcStatements.queryRows(
                    connection,
                    SEEN,
                    row -> new HeartbeatRow(
                            row.getString(1), row.getInt(2) != 0, Duration.ofSeconds(Math.max(0, row.getLong(3)))),
                    self.domain());
        } catch (SQLException e) {
            if (BackendErrors.isMissingTable(e)) {
                return warnOfMissingTable();
            }
            throw e;
        }
    }

    /** Logs once that {@code service_health} is missing. The original freno's documentation omits that table. */
    private List<HeartbeatRow> warnOfMissingTable() {
        if (!isMissingTableLogged) {
            isMissingTableLogged = true;
            LOG.warn("the backend has no table service_health: no healthy services are listed, all else works."
                    + " `freno schema` prints it");
        }
        return List.of();
    }

    /**
     * Deletes this node's row from {@code service_health} at shutdown, so that a leader that stops later does not wait
     * for this node to succeed it.
     */
    void deleteOwnHeartbeat() {
        hasLeft = true;
        try {
            backendConnection.run(
                    connection -> JdbcStatements.executeUpdate(connection, REMOVE, self.serviceId(), self.domain()));
        } catch (SQLException e) {
            LOG.debug("this node stays in the list for an hour: {}", BackendErrors.describeError(e));
        }
    }
}
