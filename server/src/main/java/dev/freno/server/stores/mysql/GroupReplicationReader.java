package dev.freno.server.stores.mysql;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.QueryResult;
import dev.freno.server.topology.ServerStatus;
import dev.freno.server.topology.ServerStatus.ClusterView;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of a Group Replication member. The group's primaries count as the member's sources, although
 * {@code SHOW REPLICA STATUS} does not list them.
 */
final class GroupReplicationReader {
    private static final String MEMBERS = "select member_host, member_port, member_id, member_role, member_state"
            + " from performance_schema.replication_group_members";
    /** The query for MySQL 5.7, whose {@code replication_group_members} has no {@code member_role} column. */
    private static final String MEMBERS_WITHOUT_ROLES = MEMBERS.replace("member_role", "null");

    /** Reads the primary's {@code server_uuid} on MySQL 5.7. The value is empty in multi-primary mode. */
    private static final String PRIMARY_MEMBER = "show global status like 'group_replication_primary_member'";

    private static final String SUPER_READ_ONLY = "select @@global.super_read_only";

    private GroupReplicationReader() {}

    static ServerStatus readStatus(MySqlConnection connection, String id, ParsedPositionCache positions)
            throws SQLException {
        List<SourceChannel> primaries = new ArrayList<>();
        String ownState = "OFFLINE";
        int reachable = 0;
        QueryResult members;
        String primary = "";
        try {
            members = connection.query(MEMBERS);
        } catch (SQLException refused) {
            if (!MySqlFailure.isColumnError(refused)) {
                throw refused;
            }
            members = connection.query(MEMBERS_WITHOUT_ROLES);
            primary = connection.query(PRIMARY_MEMBER).firstRowText(1);
        }
        for (@Nullable Object[] member : members.rows()) {
            String memberId = String.valueOf(member[2]);
            if (memberId.isEmpty()) {
                // An empty member_id is the server's own row before it has joined the group.
                continue;
            }
            boolean isPrimary =
                    member[3] == null ? primary.isEmpty() || primary.equals(memberId) : "PRIMARY".equals(member[3]);
            if (memberId.equals(id)) {
                ownState = String.valueOf(member[4]);
            } else if (isPrimary) {
                primaries.add(new SourceChannel(
                        new InstanceKey(String.valueOf(member[0]), Integer.parseInt(String.valueOf(member[1]))),
                        memberId,
                        true));
            }
            reachable += "UNREACHABLE".equals(member[4]) ? 0 : 1;
        }
        ReadingExplanation note = ReadingExplanation.of("its state in the group is " + ownState);
        if (ownState.equals("OFFLINE") || ownState.equals("ERROR")) {
            String superReadOnly = connection.query(SUPER_READ_ONLY).firstRowText(0);
            return ServerStatus.ofError(id, ProbeFailureKind.REPLICATION_BROKEN, note)
                    .withClusterView(ServerDialect.isVariableOff(superReadOnly) ? null : ClusterView.OUTSIDE);
        }
        String executed = connection.query("select @@global.gtid_executed").firstRowText(0);
        ReplicationPosition applied = positions.parseCached(executed, false, GtidSet::parse);
        return ownState.equals("ONLINE")
                ? new ServerStatus(id, primaries, applied, false, null).withClusterView(new ClusterView(reachable))
                : new ServerStatus(id, primaries, applied, false, note);
    }
}
