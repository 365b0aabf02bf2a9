package dev.freno.bench.simulation;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.BoundedSocket;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSession;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The simulated network between the freno node and the database servers. A probe and its answer each take time, during
 * which the servers change. An answer can therefore be outdated when it arrives.
 *
 * @param random chooses the latencies. It is the node's generator and not the world's, because the number of probes
 *     depends on the node's code
 * @param lag whether {@code Seconds_Behind_Source} is used while the primary cannot be probed
 * @param deadline how long an answer may take
 */
record Connections(World world, RandomGenerator random, Lag lag, Duration deadline) implements ServerSettings {
    private static final long MICRO = 1_000;
    private static final Note SHUTDOWN = Note.of("Server shutdown in progress");

    @Override
    public Lag lag(int metric) {
        return lag;
    }

    @Override
    public Connector connector(Duration limit, Moments moments) {
        return this::connect;
    }

    private ServerSession connect(InstanceKey address) throws ServerException {
        Scheduler scheduler = world.scheduler;
        Database server = world.addresses.get(address);
        scheduler.await(scheduler.timeout(latency()));
        if (server == null || server.health == Database.Health.DEAD || server.isCutOff) {
            scheduler.await(scheduler.timeout(deadline.toNanos()));
            throw ServerException.unreachable(new SocketTimeoutException("connect timed out"));
        }
        if (server.health == Database.Health.STOPPED || server.health == Database.Health.SHUTTING_DOWN) {
            throw ServerException.unreachable(new ConnectException("connection refused"));
        }
        Session session = new Session(server);
        boolean isGreeted = session.isAnswered(() -> true);
        while (!isGreeted && BoundedSocket.PATIENCE.get().getAsBoolean()) {
            isGreeted = session.isAnswered(() -> true);
        }
        if (!isGreeted) {
            throw new ServerException(FailureKind.TIMEOUT, "no answer in time", Retry.SOON);
        }
        return session;
    }

    /**
     * Picks a network latency: usually below a millisecond, but up to seconds during incidents, as after packet loss.
     */
    private long latency() {
        int kind = world.isRepaired ? 0 : random.nextInt(1_000);
        int millis = kind < 960 ? 1 : kind < 996 ? 20 : kind < 999 ? 500 : 3_000;
        return MICRO * (50 + random.nextInt(500 * millis));
    }

    /**
     * A simulated database connection. It stays connected to the same server even if the address moves to another one.
     */
    private final class Session implements ServerSession {
        private final Database server;
        private final int starts;
        private final InetAddress machine;
        /** The replication source that this connection reported in its last replication status. */
        private @Nullable InstanceKey reportedSource;

        Session(Database server) {
            this.server = server;
            this.starts = server.starts;
            this.machine = server.machine;
        }

        /** The outcome of a probe that has been sent to a simulated server. */
        private static final class Probe {
            boolean isAnswered;
            boolean isBroken;
        }

        @Override
        public ServerState readReplicationState() throws ServerException {
            return Objects.requireNonNull(answer(() -> {
                if (isShuttingDown()) {
                    return ServerState.refusing(world.dialect.id(server), FailureKind.QUERY, SHUTDOWN)
                            .on(server.name);
                }
                reportedSource = server.sourceAddress;
                return world.dialect.state(server);
            }));
        }

        @Override
        public LatestWrite readLatestWrite() throws ServerException {
            return Objects.requireNonNull(
                    answer(() -> isShuttingDown() ? LatestWrite.failed(SHUTDOWN) : world.dialect.written(server)));
        }

        @Override
        public @Nullable Reading ask(int metric, long askedNanos) throws ServerException {
            boolean showsSource = !(world.dialect instanceof PostgresDialect);
            return answer(() ->
                    showsSource && !Objects.equals(reportedSource, server.sourceAddress) ? null : ownLag(askedNanos));
        }

        /**
         * Returns the lag that a replica reports itself, like {@code Seconds_Behind_Source}: the lag behind its direct
         * source, however far that source is behind the primary.
         */
        private Reading ownLag(long askedNanos) {
            Database source = server.source;
            if (isShuttingDown()) {
                return new Reading.Failure(FailureKind.QUERY, SHUTDOWN, askedNanos);
            }
            if (server.sourceAddress == null) {
                return new Reading.Failure(FailureKind.NOT_A_REPLICA, "it replicates from no server", askedNanos);
            }
            if (source == null) {
                return new Reading.Failure(FailureKind.REPLICATION_BROKEN, "it is not connected", askedNanos);
            }
            long sinceNanos = server.nextInSourceLog < source.log.size()
                    ? source.log.get(server.nextInSourceLog).atNanos()
                    : world.scheduler.nowNanos();
            return new Reading.Value((world.scheduler.nowNanos() - sinceNanos) / 1e9, askedNanos);
        }

        private boolean isShuttingDown() {
            return server.health == Database.Health.SHUTTING_DOWN;
        }

        @Override
        public InetAddress address() {
            return machine;
        }

        private <T> @Nullable T answer(Supplier<@Nullable T> query) throws ServerException {
            @SuppressWarnings("unchecked")
            @Nullable T[] answer = (T[]) new Object[1];
            if (!isAnswered(() -> {
                answer[0] = query.get();
                return true;
            })) {
                throw new ServerException(FailureKind.TIMEOUT, "no answer in time", Retry.SOON);
            }
            return answer[0];
        }

        /** Sends a probe, and returns whether the answer arrives within the deadline. */
        boolean isAnswered(Supplier<Boolean> query) throws ServerException {
            Probe probe = new Probe();
            Scheduler.Planned timeout = world.scheduler.timeout(deadline.toNanos());
            world.scheduler.after(latency(), () -> arrive(probe, query, timeout));
            world.scheduler.await(timeout);
            if (probe.isBroken) {
                throw new ServerException(FailureKind.QUERY, "the connection is lost", Retry.SOON);
            }
            return probe.isAnswered;
        }

        private void arrive(Probe probe, Supplier<Boolean> query, Scheduler.Planned timeout) {
            // PostgreSQL ends its sessions at the start of a shutdown, whereas MySQL answers them with errors.
            boolean hasEndedSessions = isShuttingDown() && world.dialect instanceof PostgresDialect;
            if (server.health == Database.Health.STOPPED || server.starts != starts || hasEndedSessions) {
                probe.isBroken = true;
                world.scheduler.wake(timeout, latency());
            } else if (server.isReachable() || (isShuttingDown() && !server.isCutOff)) {
                probe.isAnswered = query.get();
                world.scheduler.wake(timeout, latency());
            } else if (server.health != Database.Health.DEAD) {
                // The server is frozen or cut off from freno. Try again every 5 ms, so that it answers as soon as it is
                // back.
                world.scheduler.after(5 * World.MILLI, () -> arrive(probe, query, timeout));
            }
        }

        @Override
        public void close() {}
    }
}
