package dev.freno.server.stores.mysql;

import dev.freno.core.position.Position;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.stores.probe.SqlSession.Query;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads the replication sources and the position of a MySQL or MariaDB server. One instance per connection. */
final class ReplicationReader {
    /** How often the full replication status is read. In between, only the position is read. */
    private static final Duration WHOLE = Duration.ofSeconds(1);

    private static final String GTID_MODE = "select @@global.gtid_mode";
    private static final String EXECUTED = "select @@global.gtid_executed";
    private static final String LOGS_REPLICATED = "select @@log_bin and @@log_slave_updates";
    private static final String MARIADB_APPLIED = "select concat(@@gtid_slave_pos, ';', @@gtid_binlog_state)";
    private static final String MARIADB_LOGGED =
            "select if(@@log_slave_updates, concat(@@gtid_slave_pos, ';', @@gtid_binlog_state), null)";

    private final InstanceKey address;
    private final MySqlConnection connection;
    private final ServerDialect dialect;
    private final PermanentGtidGaps gaps;
    private final FilteredGtidDomains unsent;
    private final boolean isPrimaryConfigured;
    private final Moments moments;
    private final PositionCache positions = new PositionCache();
    private @Nullable ClusterKind cluster;
    private long clusterNanos;

    /**
     * The source addresses in the last replication status, which exclude the other members of a Galera cluster or
     * group.
     */
    private Set<InstanceKey> followed = Set.of();

    private @Nullable ServerState state;
    private long wholeNanos;
    /** The query that reads only the server's position; null if each probe must read the full replication status. */
    private @Nullable Query<Position> positionAlone;

    /**
     * Creates the reader for one connection.
     *
     * @param gaps the permanent GTID gaps of all servers of the store
     * @param unsent the filtered GTID domains of all servers of the store
     * @param isPrimaryConfigured whether {@code Primary} is configured, so that the replication status is optional
     */
    ReplicationReader(
            InstanceKey address,
            MySqlConnection connection,
            ServerDialect dialect,
            PermanentGtidGaps gaps,
            FilteredGtidDomains unsent,
            boolean isPrimaryConfigured,
            Moments moments) {
        this.address = address;
        this.connection = connection;
        this.dialect = dialect;
        this.gaps = gaps;
        this.unsent = unsent;
        this.isPrimaryConfigured = isPrimaryConfigured;
        this.moments = moments;
    }

    /**
     * Returns whether the server uses Galera, Group Replication or Aurora. A running server can join a replication
     * group, so a server that uses none of them is queried again each second.
     */
    ClusterKind cluster() throws SQLException {
        long now = moments.now().nanos();
        ClusterKind cached = cluster;
        if (cached == null || (cached == ClusterKind.NONE && now - clusterNanos >= WHOLE.toNanos())) {
            cached = ClusterKind.ask(connection);
            cluster = cached;
            clusterNanos = now;
        }
        return cached;
    }

    /**
     * Returns the server's replication state. The full status is large, so it is read once a second, and only the
     * position in between. A local write triggers a full read at once, because the server may have been promoted.
     */
    ServerState state() throws SQLException {
        long now = moments.now().nanos();
        ServerState cached = state;
        Query<Position> positionQuery = positionAlone;
        if (cached != null && positionQuery != null && now - wholeNanos < WHOLE.toNanos()) {
            Position latest = positionQuery.ask();
            Position before = cached.applied();
            if (before != null && latest.writtenBy(dialect.id()).equals(before.writtenBy(dialect.id()))) {
                return cached.at(latest);
            }
        }
        positionAlone = null;
        ServerState latest = readFullState();
        state = latest;
        wholeNanos = now;
        return latest;
    }

    /**
     * Returns whether the last replication status that freno read had these replication sources. If not, the next probe
     * reads the full status.
     */
    boolean hasReported(List<ServerState.Source> sources) {
        if (state == null || followed.equals(addresses(sources))) {
            return true;
        }
        state = null;
        return false;
    }

    private static Set<InstanceKey> addresses(List<ServerState.Source> sources) {
        return sources.stream().map(ServerState.Source::address).collect(Collectors.toUnmodifiableSet());
    }

    private ServerState readFullState() throws SQLException {
        dialect.readId();
        String id = dialect.id();
        ReplicationStatus status;
        try {
            status = dialect.status();
        } catch (SQLException refused) {
            // freno's account may not run SHOW REPLICA STATUS. If Primary is configured, the GTID position is enough,
            // and reading that needs no privilege.
            Position applied = isPrimaryConfigured && MySqlFailure.of(refused).kind() == FailureKind.AUTH
                    ? readGtidPosition()
                    : null;
            if (applied == null) {
                throw refused;
            }
            return new ServerState(id, List.of(), applied, false, null);
        }
        followed = addresses(status.sources());
        if (!status.isEmpty()) {
            ServerState replica = dialect.isMariaDb() ? mariaDbReplica(id, status) : mySqlReplica(id, status);
            // Use the cached cluster kind if there is one, because a running server cannot become a Galera node.
            if ((cluster == null ? cluster() : cluster) != ClusterKind.GALERA) {
                return replica;
            }
            positionAlone = null;
            return GaleraNode.state(connection, replica);
        }
        unsent.forget(address, id);
        return switch (cluster()) {
            case GALERA -> GaleraNode.state(connection, id);
            case GROUP -> GroupMember.state(connection, id, positions);
            case AURORA -> new ServerState(id, List.of(), null, true, null);
            case NONE -> {
                reportLogEnd(id, true);
                yield new ServerState(id, List.of(), null, false, null);
            }
        };
    }

    /** Reads the server's GTID position, which needs no privilege; null if the server does not use GTIDs. */
    private @Nullable Position readGtidPosition() throws SQLException {
        boolean isMariaDb = dialect.isMariaDb();
        if (!isMariaDb && !hasGtids()) {
            return null;
        }
        String sql = isMariaDb ? MARIADB_APPLIED : EXECUTED;
        BiFunction<String, Boolean, Position> parser = isMariaDb ? MariaDbPosition::of : GtidSet::ofMySql;
        Query<Position> positionQuery =
                () -> positions.parse(connection.query(sql).firstText(0), false, parser);
        positionAlone = positionQuery;
        return positionQuery.ask();
    }

    private boolean hasGtids() throws SQLException {
        return connection.query(GTID_MODE).firstText(0).startsWith("ON");
    }

    private ServerState mariaDbReplica(String id, ReplicationStatus status) throws SQLException {
        boolean isByFile = status.text("Using_Gtid").equalsIgnoreCase("No");
        boolean choosesDomains = status.filtersDomainsPerChannel();
        if (choosesDomains && !status.isRunning()) {
            // While a channel is stopped, gtid_slave_pos is unreliable on this replica: a running channel that filters
            // out a domain still records that domain's GTIDs as applied.
            return new ServerState(
                    id, status.sources(), null, false, status.note(), FailureKind.REPLICATION_BROKEN, null, null, null);
        }
        // Read gtid_slave_pos from the server variable, because the column Gtid_Slave_Pos of the replication status
        // also includes the replica's own writes.
        String sql = choosesDomains ? MARIADB_LOGGED : MARIADB_APPLIED;
        String text = connection.query(sql).firstText(0);
        if (text.isEmpty()) {
            return new ServerState(id, status.sources(), null, false, status.note());
        }
        BiFunction<String, Boolean, Position> parser = choosesDomains ? MariaDbPosition::ofLog : MariaDbPosition::of;
        MariaDbPosition applied = (MariaDbPosition) positions.parse(text, isByFile, parser);
        GtidDomains lacking = unsent.of(
                address,
                id,
                status.filtered(),
                applied,
                MariaDbPosition.of(text.substring(text.indexOf(';') + 1), isByFile),
                moments.now().nanos());
        boolean isFiltered = !status.filters().isEmpty();
        boolean isFilteredRelay = isFiltered
                && !ServerDialect.isOff(connection.query(LOGS_REPLICATED).firstText(0));
        Function<String, Position> toPosition = gtids -> {
            MariaDbPosition position = ((MariaDbPosition) positions.parse(gtids, isByFile, parser))
                    .lacking(lacking)
                    .filtered(isFiltered);
            return isFilteredRelay ? position.relaying(gtids.substring(gtids.indexOf(';') + 1)) : position;
        };
        positionAlone = () -> toPosition.apply(connection.query(sql).firstText(0));
        return new ServerState(id, status.sources(), toPosition.apply(text), false, status.note());
    }

    private ServerState mySqlReplica(String id, ReplicationStatus status) throws SQLException {
        boolean isByFile = status.text("Auto_Position").equals("0");
        List<PermanentGtidGaps.Channel> channels = status.progress();
        BinlogCoordinates place = channels.size() == 1 ? channels.getFirst().applied() : null;
        GtidSet executed =
                ((GtidSet) positions.parse(status.text("Executed_Gtid_Set"), isByFile, GtidSet::ofMySql)).at(place);
        reportLogEnd(id, false);
        // A replica by file and position may have loaded older data from a dump, without its GTIDs.
        GtidSet lacking = (executed.gaps().isEmpty() && !isByFile) || cluster() != ClusterKind.NONE
                ? GtidSet.NONE
                : gaps.of(id, executed, channels, moments.now().nanos());
        if (lacking.isEmpty() && place == null) {
            positionAlone = () -> positions.parse(connection.query(EXECUTED).firstText(0), isByFile, GtidSet::ofMySql);
            return new ServerState(id, status.sources(), executed, false, status.note());
        }
        // This replica has permanent GTID gaps or replicates by file and position, so read the full replication status
        // in every probe. Only that status has the binlog coordinates, and shows at once if an operator repositions the
        // replica to fill a gap.
        GtidSet unfilled = lacking.intersect(executed.gaps());
        Note note = unfilled.isEmpty() ? null : Note.of("it lacks " + unfilled.shown() + " for good");
        return new ServerState(id, status.sources(), executed.union(lacking), false, Note.all(status.note(), note));
    }

    /** Records the end of a MySQL server's binary log, if a replica needs it to find permanent GTID gaps. */
    private void reportLogEnd(String id, boolean followsNobody) throws SQLException {
        long now = moments.now().nanos();
        if (dialect.isMariaDb() || !gaps.needsBinlogCoordinates(id, now)) {
            return;
        }
        // Read gtid_executed before the binlog coordinates, so that all transactions of the GTID set lie before the
        // coordinates.
        GtidSet executed = GtidSet.ofMySql(connection.query(EXECUTED).firstText(0), false);
        BinlogCoordinates log = logEnd();
        if (log != null) {
            gaps.recordLogEnd(id, new PermanentGtidGaps.LogEnd(executed, log), followsNobody, now);
        }
    }

    /**
     * Reads the end of the binary log; null if there is no log or the query is denied. All GTID gaps then count as lag.
     */
    private @Nullable BinlogCoordinates logEnd() throws SQLException {
        try {
            return dialect.logEnd();
        } catch (SQLException refused) {
            if (connection.isClosed()) {
                throw refused;
            }
            return null;
        }
    }

    /** Reads a primary's write position and its {@code read_only} setting. */
    LatestWrite latestWrite() throws SQLException {
        if (cluster() == ClusterKind.GALERA) {
            Position galera = GaleraNode.position(connection);
            String readOnly = connection.query("select @@global.read_only").firstText(0);
            return new LatestWrite(galera, galera == null || !ServerDialect.isOff(readOnly));
        }
        boolean isMariaDb = dialect.isMariaDb();
        @Nullable Object[] variables = connection
                .query(
                        isMariaDb
                                ? "select @@global.read_only, @@log_bin, concat(@@gtid_binlog_pos, ';', @@gtid_binlog_state)"
                                : "select @@global.read_only, @@log_bin, @@global.gtid_executed, @@global.gtid_mode")
                .rows()
                .getFirst();
        boolean isReadOnly = !ServerDialect.isOff(variables[0]);
        String gtids = String.valueOf(variables[2]);
        if (ServerDialect.isOff(variables[1])) {
            return new LatestWrite(null, isReadOnly);
        }
        if (isMariaDb) {
            MariaDbPosition logged = (MariaDbPosition) positions.parse(gtids, false, MariaDbPosition::of);
            return new LatestWrite(followed.isEmpty() ? logged : logged.by(dialect.id()), isReadOnly);
        }
        dialect.readId();
        if (!String.valueOf(variables[3]).startsWith("ON")) {
            return new LatestWrite(dialect.logEnd(), isReadOnly);
        }
        GtidSet executed = (GtidSet) positions.parse(gtids, false, GtidSet::ofMySql);
        boolean isFollowedByFile =
                gaps.needsBinlogCoordinates(dialect.id(), moments.now().nanos());
        return new LatestWrite(isFollowedByFile ? executed.at(logEnd()) : executed, isReadOnly);
    }
}
