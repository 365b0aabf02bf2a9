package dev.freno.server.stores.mysql;

import dev.freno.core.position.Position;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.stores.probe.SqlSession.Question;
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

/** Asks a server whom it follows, and how far it has come. For one connection. */
final class Replication {
    /** For how long the state of a server is reused, except for its position. */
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

    /** The sources in the replication status when {@link #state} was read: without the other members of a cluster. */
    private Set<InstanceKey> followed = Set.of();

    private @Nullable ServerState state;
    private long wholeNanos;
    /** Asks for the position of the server alone; null if that takes the whole state. */
    private @Nullable Question<Position> positionAlone;

    /**
     * The replication of the server at this address.
     *
     * @param gaps what is known of all servers of the store, as is {@code unsent}
     * @param isPrimaryConfigured whether the store knows its primary, so that the server need not say whom it follows
     */
    Replication(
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

    /** A running server can become a member of a group, so one that is in no cluster is asked again once a second. */
    ClusterKind cluster() throws SQLException {
        long now = moments.now().nanos();
        ClusterKind known = cluster;
        if (known == null || (known == ClusterKind.NONE && now - clusterNanos >= WHOLE.toNanos())) {
            known = ClusterKind.ask(connection);
            cluster = known;
            clusterNanos = now;
        }
        return known;
    }

    /**
     * The whole state is long. It is read once a second, and only the position in between. If somebody has written to
     * the server itself, it is read at once: the server may be the primary now, and others lack what was written.
     */
    ServerState state() throws SQLException {
        long now = moments.now().nanos();
        ServerState known = state;
        Question<Position> asked = positionAlone;
        if (known != null && asked != null && now - wholeNanos < WHOLE.toNanos()) {
            Position latest = asked.ask();
            Position before = known.applied();
            if (before != null && latest.writtenBy(dialect.id()).equals(before.writtenBy(dialect.id()))) {
                return known.at(latest);
            }
        }
        positionAlone = null;
        ServerState latest = wholeState();
        state = latest;
        wholeNanos = now;
        return latest;
    }

    /** Whether these are the sources of the last {@link #state}. If not, the next one has them. */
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

    private ServerState wholeState() throws SQLException {
        dialect.readId();
        String id = dialect.id();
        ReplicationStatus status;
        try {
            status = dialect.status();
        } catch (SQLException refused) {
            // If the primary is configured, the position alone is enough.
            Position applied =
                    isPrimaryConfigured && MySqlFailure.of(refused).kind() == FailureKind.AUTH ? gtids() : null;
            if (applied == null) {
                throw refused;
            }
            return new ServerState(id, List.of(), applied, false, null);
        }
        followed = addresses(status.sources());
        if (!status.isEmpty()) {
            ServerState replica = dialect.isMariaDb() ? mariaDbReplica(id, status) : mySqlReplica(id, status);
            // Asked only once: a running server does not become such a node.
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

    /** How far the server has come, which every account may read; null if it has no GTIDs. */
    private @Nullable Position gtids() throws SQLException {
        boolean isMariaDb = dialect.isMariaDb();
        if (!isMariaDb && !hasGtids()) {
            return null;
        }
        String sql = isMariaDb ? MARIADB_APPLIED : EXECUTED;
        BiFunction<String, Boolean, Position> parser = isMariaDb ? MariaDbPosition::of : GtidSet::ofMySql;
        Question<Position> asked = () -> positions.parse(connection.query(sql).firstText(0), false, parser);
        positionAlone = asked;
        return asked.ask();
    }

    private boolean hasGtids() throws SQLException {
        return connection.query(GTID_MODE).firstText(0).startsWith("ON");
    }

    private ServerState mariaDbReplica(String id, ReplicationStatus status) throws SQLException {
        boolean isByFile = status.text("Using_Gtid").equalsIgnoreCase("No");
        boolean choosesDomains = status.choosesDomains();
        if (choosesDomains && !status.isRunning()) {
            // What one source has written may be noted as applied, because another one has sent it and it was left out
            // there.
            return new ServerState(
                    id, status.sources(), null, false, status.note(), FailureKind.REPLICATION_BROKEN, null, null, null);
        }
        // The column Gtid_Slave_Pos of the status has what the replica wrote itself.
        String sql = choosesDomains ? MARIADB_LOGGED : MARIADB_APPLIED;
        String text = connection.query(sql).firstText(0);
        if (text.isEmpty()) {
            return new ServerState(id, status.sources(), null, false, status.note());
        }
        BiFunction<String, Boolean, Position> parser = choosesDomains ? MariaDbPosition::ofLog : MariaDbPosition::of;
        MariaDbPosition applied = (MariaDbPosition) positions.parse(text, isByFile, parser);
        Domains lacking = unsent.of(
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
        // One by file and position may have come by a dump to what it has no GTIDs of.
        GtidSet lacking = (executed.gaps().isEmpty() && !isByFile) || cluster() != ClusterKind.NONE
                ? GtidSet.NONE
                : gaps.of(id, executed, channels, moments.now().nanos());
        if (lacking.isEmpty() && place == null) {
            positionAlone = () -> positions.parse(connection.query(EXECUTED).firstText(0), isByFile, GtidSet::ofMySql);
            return new ServerState(id, status.sources(), executed, false, status.note());
        }
        // Here the whole state is read each time: it has the place in the log, and as soon as an operator has the
        // replica
        // get what it lacks, that is missing.
        GtidSet unfilled = lacking.intersect(executed.gaps());
        Note note = unfilled.isEmpty() ? null : Note.of("it lacks " + unfilled.shown() + " for good");
        return new ServerState(id, status.sources(), executed.union(lacking), false, Note.all(status.note(), note));
    }

    /** Gives the replicas of a MySQL server the end of its log, if one of them needs it. */
    private void reportLogEnd(String id, boolean followsNobody) throws SQLException {
        long now = moments.now().nanos();
        if (dialect.isMariaDb() || !gaps.needsLogOf(id, now)) {
            return;
        }
        // In this order: what is executed is in the log.
        GtidSet executed = GtidSet.ofMySql(connection.query(EXECUTED).firstText(0), false);
        BinlogCoordinates log = logEnd();
        if (log != null) {
            gaps.logEnds(id, new PermanentGtidGaps.LogEnd(executed, log), followsNobody, now);
        }
    }

    /** Null if the server has no log, or does not show it. Then a replica is behind by all that it lacks. */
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

    /** How far a primary has come in writing. */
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
        boolean isFollowedByFile = gaps.needsLogOf(dialect.id(), moments.now().nanos());
        return new LatestWrite(isFollowedByFile ? executed.at(logEnd()) : executed, isReadOnly);
    }
}
