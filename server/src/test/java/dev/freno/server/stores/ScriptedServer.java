package dev.freno.server.stores;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.stores.probe.BinlogProgress;
import dev.freno.server.stores.probe.DatabaseSession;
import dev.freno.server.stores.probe.ProbeResult;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.topology.ReportedReplicas;
import dev.freno.server.topology.ServerStatus;
import dev.freno.server.topology.ServerStatus.ClusterView;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import dev.freno.server.topology.ServerStatus.Timeline;
import dev.freno.server.topology.WritePosition;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A fake database server whose responses the test sets. */
class ScriptedServer {
    private static final ReadingExplanation SHUTDOWN = ReadingExplanation.of("Server shutdown in progress");

    final InstanceKey address;
    String id;
    /** The host name that the server reports. */
    String machine = "";

    List<SourceChannel> sources = List.of();

    @Nullable ReplicationPosition position = ScriptedPosition.of("p", 0);

    /** The server's view of its Galera or Group Replication cluster; null if it is in none. */
    @Nullable ClusterView view;

    /** The server's role and timeline, as PostgreSQL reports them; null for MySQL. */
    @Nullable Timeline term;

    /** Why freno cannot log in to each standby that the server reports. */
    Map<InstanceKey, String> unreachableStandbys = Map.of();

    /** The rows of {@code SHOW REPLICAS}. */
    List<ReportedReplicas.ListedReplica> listedReplicas = List.of();

    /** The position of its binary log, if that differs from {@link #position}. */
    @Nullable ReplicationPosition logged;

    /** The binlog coordinates that the server reports. */
    BinlogProgress binlog = BinlogProgress.UNKNOWN;

    /** Whether it answers probes with errors, as MySQL does while it shuts down. */
    boolean answersWithErrors;

    /** Why the server cannot commit; null if it can. */
    @Nullable ReadingExplanation hangingCommits;

    boolean isReadOnly;
    /** Whether the server reports its own lag, as Aurora does, instead of being compared by position. */
    boolean hasOwnSignal;

    @Nullable String note;
    /** The failure of reading the replication sources; null if reading them succeeds. */
    @Nullable ProbeFailureKind hidesSources;

    /** The value that a metric query returns. */
    double number;

    /** The readings of the standbys and replication slots that the server reports. */
    Map<InstanceKey, DatabaseSession.StandbyOrSlotReading> followers = Map.of();

    /** The failure of a metric query; null if the query succeeds. */
    @Nullable ProbeFailureKind hasNoNumber;

    /** The failure of new connections; null if connecting succeeds. */
    @Nullable ServerException refuses;

    /** The failure of open connections; null if they work. */
    @Nullable ServerException breaks;

    @Nullable InetAddress foundAt;
    /** The names of all requests that the server has received. */
    final List<String> requests = new ArrayList<>();

    int open;

    /** The counter of the bytes in its log; empty if the server rejects the query. */
    OptionalLong writtenBytes = OptionalLong.empty();

    /** If not null, a count of the bytes can block, as on MySQL, and this runs before the count is answered. */
    @Nullable Runnable duringByteCount;

    ProbeResult.SessionResult sessions = new ProbeResult.UncountedSessions("access denied");
    int sessionCounts;
    Runnable duringSessionCount = () -> {};
    Runnable duringStatusQuery = () -> {};
    Runnable duringPositionQuery = () -> {};
    int cpuQueries;
    Runnable duringCpuQuery = () -> {};

    ScriptedServer(int port) {
        this.address = new InstanceKey("db", port);
        this.id = "id" + port;
    }

    static ServerException failure(ProbeFailureKind kind, ReconnectPolicy retry) {
        return new ServerException(kind, kind.description(), retry);
    }

    ScriptedServer replicatingFrom(ScriptedServer... others) {
        sources = Arrays.stream(others)
                .map(other -> new SourceChannel(other.address, other.id, true))
                .toList();
        return this;
    }

    /** Called before each response. Subclasses override it to add a delay or a failure. */
    void beforeAnswer(String request) throws ServerException {
        requests.add(request);
    }

    /** Called after the server has computed a response, but before freno has received it. */
    void afterAnswer() {}

    long countRequests(String request) {
        return requests.stream().filter(request::equals).count();
    }

    DatabaseSession connect() throws ServerException {
        beforeAnswer("connect");
        if (refuses != null) {
            throw refuses;
        }
        open++;
        return new DatabaseSession() {
            private final @Nullable InetAddress at = foundAt;

            private void recordRequestOrFail(String request) throws ServerException {
                beforeAnswer(request);
                if (breaks != null) {
                    ServerException broken = breaks;
                    throw broken;
                }
            }

            @Override
            public MetricReading readMetric(int metric, long askedNanos) throws ServerException {
                recordRequestOrFail("ask " + metric);
                MetricReading answer = hasNoNumber == null
                        ? new MetricReading.Value(number, askedNanos)
                        : new MetricReading.Failure(hasNoNumber, hasNoNumber.description(), askedNanos);
                afterAnswer();
                return answer;
            }

            @Override
            public Map<InstanceKey, DatabaseSession.StandbyOrSlotReading> readStandbyOrSlotMetrics(
                    int metric, long askedNanos) throws ServerException {
                recordRequestOrFail("followers " + metric);
                return followers;
            }

            @Override
            public ServerStatus readReplicationState() throws ServerException {
                recordRequestOrFail("look");
                duringStatusQuery.run();
                if (answersWithErrors) {
                    return ServerStatus.ofError(id, ProbeFailureKind.QUERY, SHUTDOWN)
                            .withHostName(machine);
                }
                if (hidesSources != null) {
                    return ServerStatus.ofError(id, hidesSources, ReadingExplanation.of(hidesSources.description()));
                }
                boolean reportsPosition = !sources.isEmpty() || view != null || term != null;
                ServerStatus answer = new ServerStatus(
                                id,
                                sources,
                                reportsPosition ? position : null,
                                hasOwnSignal,
                                note == null ? null : ReadingExplanation.of(note),
                                null,
                                term,
                                null,
                                view)
                        .withHostName(machine)
                        .withReplicas(
                                listedReplicas.isEmpty()
                                        ? ReportedReplicas.NONE.withUnreachableStandbys(unreachableStandbys)
                                        : ReportedReplicas.ofRows(listedReplicas));
                afterAnswer();
                return answer;
            }

            @Override
            public BinlogProgress readBinlogProgress(boolean withEnd) throws ServerException {
                recordRequestOrFail(withEnd ? "binlog end" : "coordinates");
                return withEnd ? binlog : new BinlogProgress(binlog.channels(), null);
            }

            @Override
            public WritePosition readPrimaryWritePosition() throws ServerException {
                recordRequestOrFail("written");
                duringPositionQuery.run();
                WritePosition answer = answersWithErrors
                        ? WritePosition.failed(SHUTDOWN)
                        : new WritePosition(logged == null ? position : logged, isReadOnly)
                                .withHangingCommits(hangingCommits);
                afterAnswer();
                return answer;
            }

            @Override
            public OptionalLong countWrittenBytes() throws ServerException {
                recordRequestOrFail("bytes");
                if (duringByteCount != null) {
                    duringByteCount.run();
                }
                return writtenBytes;
            }

            @Override
            public ProbeResult.SessionResult countActiveSessions() {
                sessionCounts++;
                duringSessionCount.run();
                return sessions;
            }

            @Override
            public ProbeResult.CpuQuery runCpuQuery() {
                cpuQueries++;
                duringCpuQuery.run();
                return new ProbeResult.CpuQuery(true);
            }

            @Override
            public String readServerFingerprint() {
                return id;
            }

            @Override
            public boolean needsConnectionForByteCounts() {
                return duringByteCount != null;
            }

            @Override
            public @Nullable InetAddress address() {
                return at;
            }

            @Override
            public void close() {
                open--;
            }
        };
    }
}
