package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.net.Table;
import dev.freno.server.stores.postgresql.PostgresQuery.Named;
import dev.freno.server.stores.probe.AnswerReader;
import dev.freno.server.stores.probe.BusySessions;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.SqlSession;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * A session with a PostgreSQL server. Each probe reads the server's role again, because a connection survives a
 * promotion.
 */
final class PostgresServer extends SqlSession {
    /**
     * Reads a standby's own estimate of its lag: the time since its last replayed commit, or since the last message
     * from the primary whose WAL end it has replayed. A message with equal send and receipt times is ignored, because a
     * starting WAL receiver sets both itself.
     */
    private static final String OWN_LAG = """
            select extract(epoch from clock_timestamp() - greatest(pg_last_xact_replay_timestamp(),
              (select last_msg_send_time from pg_stat_wal_receiver
                where latest_end_lsn <= pg_last_wal_replay_lsn() and last_msg_send_time <> last_msg_receipt_time)))::float8
            where pg_is_in_recovery()
            """;

    /** Counts the busy sessions. Returns no row, instead of a wrong 0, if the account may not see other sessions. */
    private static final String BUSY = """
            select count(*) from pg_stat_activity
            where state = 'active' and backend_type = 'client backend' and pid <> pg_backend_pid()
              and coalesce(wait_event_type, '') not in ('Client', 'Lock')
            having pg_has_role('pg_read_all_stats', 'usage')
            """;

    private final SqlConnection connection;
    private final List<PostgresQuery> queries;
    private final Function<String, WalConsumers> followersOf;
    private final WalStatusReader walStatus;
    private final WritingRoles roles = new WritingRoles();
    private final BusySessions busy = new BusySessions();

    /**
     * @param followersOf returns the state of the slots and standbys of the cluster with a given system identifier.
     *     That state is kept across connections
     */
    PostgresServer(
            SqlConnection connection,
            List<PostgresQuery> queries,
            Function<String, WalConsumers> followersOf,
            Moments moments) {
        super(connection);
        this.connection = connection;
        this.queries = queries;
        this.followersOf = followersOf;
        this.walStatus = new WalStatusReader(connection, moments);
    }

    @Override
    public Reading ask(int metric, long askedNanos) throws ServerException {
        return runMetricQuery(
                () -> switch (queries.get(metric)) {
                    case PostgresQuery.Select select -> number(select.text(), askedNanos);
                    case Named.LAG -> number(walStatus.isAurora() ? Aurora.LAG : OWN_LAG, askedNanos);
                    // Aurora's shared storage applies the WAL, so readers have no replay backlog.
                    case Named.UNREPLAYED -> number(walStatus.isAurora() ? "select 0" : OWN_LAG, askedNanos);
                    case PostgresQuery.StandbysOfOnlyHost _ ->
                        throw new IllegalArgumentException("not a metric of a server");
                    case Named.BUSY -> busy(connection.query(BUSY), askedNanos);
                    case Named.SLOTS, Named.ARCHIVER, Named.SNAPSHOT, Named.STANDBYS, Named.STANDBYS_UNTIL_SKIPPED ->
                        throw new IllegalArgumentException("it is told of each follower");
                },
                failure -> failure.reading(askedNanos));
    }

    private Reading number(String sql, long askedNanos) throws SQLException {
        return AnswerReader.onlyNumber(connection.query(sql), askedNanos);
    }

    private Reading busy(Table answer, long askedNanos) {
        return answer.rowCount() == 0
                ? new Failure(
                        FailureKind.AUTH,
                        "the account may not see what other sessions do: grant pg_monitor to it",
                        askedNanos)
                : busy.add(answer, askedNanos);
    }

    @Override
    public Map<InstanceKey, Follower> followers(int metric, long askedNanos) throws ServerException {
        if (!(queries.get(metric) instanceof Named named)) {
            return Map.of(); // the store lists only a standby, so its siblings are not measured
        }
        if (walStatus.isAurora() && (named == Named.ARCHIVER || named.isStandbyLag())) {
            // On Aurora, the storage layer handles WAL archiving and replication, so there is nothing to measure.
            return Map.of();
        }
        WalConsumers followers = followersOf.apply(walStatus.cluster());
        return runMetricQuery(
                () -> switch (named) {
                    case SLOTS -> followers.slots(connection, askedNanos);
                    case ARCHIVER -> followers.archiver(connection, askedNanos);
                    case SNAPSHOT -> followers.snapshot(connection, askedNanos);
                    case STANDBYS ->
                        followers.standbys().ask(connection, askedNanos, Standbys.DisconnectPolicy.HOLDS_FOR_A_WHILE);
                    case STANDBYS_UNTIL_SKIPPED ->
                        followers.standbys().ask(connection, askedNanos, Standbys.DisconnectPolicy.HOLDS_UNTIL_SKIPPED);
                    case LAG, UNREPLAYED, BUSY -> throw new IllegalArgumentException(named + " is one of servers");
                },
                failure -> Map.of(
                        new InstanceKey(named.word(), InstanceKey.NO_PORT),
                        new Follower(failure.reading(askedNanos), false)));
    }

    @Override
    public ServerState readReplicationState() throws ServerException {
        return runQuery(walStatus::state, failure -> failure.refusal(walStatus.id()));
    }

    /**
     * Reads the primary's WAL position. A server that has become a standby is reported as read-only, without a
     * position.
     */
    @Override
    public LatestWrite readLatestWrite() throws ServerException {
        return runQuery(
                () -> Objects.requireNonNullElse(walStatus.state().written(), new LatestWrite(null, true)),
                failure -> LatestWrite.failed(failure.why()));
    }

    @Override
    public Accounts accounts() throws ServerException {
        return runQuery(() -> roles.ask(connection), failure -> new NotCounted(failure.detail()));
    }

    @Override
    protected ServerException failure(SQLException error) {
        return PostgresLogin.failure(error);
    }

    /**
     * Always false: privileges take effect without a reconnect, and the driver itself closes a connection that times
     * out.
     */
    @Override
    protected boolean needsReconnect(ServerException failure) {
        return false;
    }
}
