package dev.freno.server.stores.mysql;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.SqlSession;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A session with a MySQL or MariaDB server. It runs the probes, and converts SQL errors into failures. */
final class MySqlServer extends SqlSession {
    /**
     * For how long a connection that lacks privileges is kept before reconnecting. Global privileges apply only to
     * connections opened after the {@code GRANT}. The time doubles with each such connection.
     */
    static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final Duration LONGEST_PATIENCE = Duration.ofMinutes(1);

    private static final long NEVER = Long.MIN_VALUE;

    private final MySqlConnection connection;
    private final List<MetricQuery> queries;
    private final ServerDialect dialect;
    private final ReplicationReader replication;
    private final MySqlMetrics metrics;
    private final Moments moments;
    private final AtomicLong patienceNanos;
    private long deniedSinceNanos = NEVER;

    /**
     * The state that a session shares with earlier connections and with the store's other servers.
     *
     * @param heartbeats this server's heartbeat readers
     * @param patienceNanos for how long to keep this server's next connection if it lacks privileges
     */
    record Shared(
            Map<MetricQuery.Heartbeat, HeartbeatWatch> heartbeats,
            PermanentGtidGaps gaps,
            FilteredGtidDomains unsent,
            AtomicLong patienceNanos) {}

    /**
     * Creates the session for a new connection.
     *
     * @param isPrimaryConfigured whether {@code Primary} is configured, so that the replication status is optional
     */
    MySqlServer(
            InstanceKey address,
            MySqlConnection connection,
            List<MetricQuery> queries,
            Shared shared,
            boolean isPrimaryConfigured,
            Moments moments) {
        super(connection);
        this.connection = connection;
        this.queries = queries;
        this.dialect = new ServerDialect(address, connection);
        this.replication = new ReplicationReader(
                address, connection, dialect, shared.gaps, shared.unsent, isPrimaryConfigured, moments);
        this.metrics = new MySqlMetrics(connection, dialect, replication, shared.heartbeats);
        this.moments = moments;
        this.patienceNanos = shared.patienceNanos;
    }

    @Override
    public @Nullable Reading ask(int metric, long askedNanos) throws ServerException {
        Optional<Reading> answer = runMetricQuery(
                () -> Optional.ofNullable(metrics.read(queries.get(metric), askedNanos)),
                failure -> Optional.of(failure.reading(askedNanos)));
        return answer.orElse(null);
    }

    @Override
    public ServerState readReplicationState() throws ServerException {
        ServerState state = runQuery(() -> dialect.ask(replication::state), failure -> failure.refusal(dialect.id()));
        return state.on(dialect.machine());
    }

    @Override
    public LatestWrite readLatestWrite() throws ServerException {
        return runQuery(() -> dialect.ask(replication::latestWrite), failure -> LatestWrite.failed(failure.why()));
    }

    @Override
    public Accounts accounts() throws ServerException {
        return runQuery(
                () -> dialect.ask(() -> WritingAccounts.ask(connection, dialect.isMariaDb())),
                failure -> new NotCounted(WritingAccounts.adviceFor(failure)));
    }

    @Override
    protected ServerException failure(SQLException error) {
        MySqlFailure failure = MySqlFailure.of(error);
        return new ServerException(failure.kind(), failure.why(), Retry.SOON);
    }

    @Override
    protected boolean needsReconnect(ServerException failure) {
        if (failure.kind() != FailureKind.AUTH) {
            return false;
        }
        long now = moments.now().nanos();
        if (deniedSinceNanos == NEVER) {
            deniedSinceNanos = now;
        }
        long patience = patienceNanos.get();
        if (now - deniedSinceNanos < patience) {
            return false;
        }
        patienceNanos.set(Math.min(2 * patience, LONGEST_PATIENCE.toNanos()));
        return true;
    }

    /**
     * Allows rejected queries again, and resets the delay before a connection without privileges is replaced, because
     * an operator may have granted the missing privileges.
     */
    @Override
    public void tryAgain() {
        super.tryAgain();
        patienceNanos.set(PATIENCE.toNanos());
    }
}
