package dev.freno.server.stores.mysql;

import dev.freno.core.position.Position;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.Table;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.View;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of a Group Replication member. The group's primaries count as the member's sources, although
 * {@code SHOW REPLICA STATUS} does not list them.
 */
final class GroupMember {
    private static final String MEMBERS = "select member_host, member_port, member_id, member_role, member_state"
            + " from performance_schema.replication_group_members";
    /** The query for MySQL 5.7, whose {@code replication_group_members} has no {@code member_role} column. */
    private static final String MEMBERS_WITHOUT_ROLES = MEMBERS.replace("member_role", "null");

    /** Reads the primary's {@code server_uuid} on MySQL 5.7. The value is empty in multi-primary mode. */
    private static final String PRIMARY_MEMBER = "show global status like 'group_replication_primary_member'";

    private static final String SUPER_READ_ONLY = "select @@global.super_read_only";

    private GroupMember() {}

    static ServerState state(MySqlConnection connection, String id, PositionCache positions) throws SQLException {
        List<Source> primaries = new ArrayList<>();
        String own = "OFFLINE";
        int reachable = 0;
        Table members;
        String primary = "";
        try {
            members = connection.query(MEMBERS);
        } catch (SQLException refused) {
            if (!MySqlFailure.isColumnError(refused)) {
                throw refused;
            }
            members = connection.query(MEMBERS_WITHOUT_ROLES);
            primary = connection.query(PRIMARY_MEMBER).firstText(1);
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
                own = String.valueOf(member[4]);
            } else if (isPrimary) {
                primaries.add(new Source(
                        new InstanceKey(String.valueOf(member[0]), Integer.parseInt(String.valueOf(member[1]))),
                        memberId,
                        true));
            }
            reachable += "UNREACHABLE".equals(member[4]) ? 0 : 1;
        }
        Note note = Note.of("its state in the group is " + own);
        if (own.equals("OFFLINE") || own.equals("ERROR")) {
            String superReadOnly = connection.query(SUPER_READ_ONLY).firstText(0);
            return ServerState.refusing(id, FailureKind.REPLICATION_BROKEN, note)
                    .in(ServerDialect.isOff(superReadOnly) ? null : View.OUTSIDE);
        }
        String executed = connection.query("select @@global.gtid_executed").firstText(0);
        Position applied = positions.parse(executed, false, GtidSet::ofMySql);
        return own.equals("ONLINE")
                ? new ServerState(id, primaries, applied, false, null).in(new View(reachable))
                : new ServerState(id, primaries, applied, false, note);
    }
}
