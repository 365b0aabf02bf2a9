package dev.freno.bench.simulation;

import dev.freno.core.reading.FailureKind;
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
import org.jspecify.annotations.Nullable;

/**
 * How the node reaches the servers of a {@link World}. Each question takes time on its way there and back, and
 * meanwhile all else goes on. So an answer can be old when it arrives, and the thread that waits for it can stall.
 *
 * @param lag whether the replicas' own word counts while the primary cannot be asked
 * @param deadline how long an answer may take
 */
record Connections(World world, Lag lag, Duration deadline) implements ServerSettings {
    private static final long MICRO = 1_000;

    @Override
    public Lag lag(int metric) {
        return lag;
    }

    @Override
    public Connector connector(Duration limit, Moments moments) {
        return this::connect;
    }

    private ServerSession connect(InstanceKey address) throws ServerException {
        Scheduler turns = world.turns;
        Database server = world.addresses.get(address);
        turns.await(turns.timeout(latency()));
        if (server == null || server.health == Database.Health.DEAD || server.isCutOff) {
            turns.await(turns.timeout(deadline.toNanos()));
            throw ServerException.unreachable(new SocketTimeoutException("connect timed out"));
        }
        if (server.health == Database.Health.STOPPED) {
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
     * Mostly less than a millisecond, and now and then so long that much has changed meanwhile: a packet was lost, or a
     * thread stalls.
     */
    private long latency() {
        int kind = world.isCalm ? 0 : world.random.nextInt(1_000);
        int millis = kind < 960 ? 1 : kind < 996 ? 20 : kind < 999 ? 500 : 3_000;
        return MICRO * (50 + world.random.nextInt(500 * millis));
    }

    /** A connection stays with its server, whatever becomes of the address. */
    private final class Session implements ServerSession {
        private final Database server;
        private final int starts;
        private final InetAddress place;
        private @Nullable InstanceKey reported;

        Session(Database server) {
            this.server = server;
            this.starts = server.starts;
            this.place = server.place;
        }

        /** What is on its way. */
        private static final class Question {
            boolean isAnswered;
            boolean isBroken;
        }

        @Override
        public ServerState look() throws ServerException {
            return Objects.requireNonNull(answer(() -> {
                reported = server.follows;
                return world.dialect.state(server);
            }));
        }

        @Override
        public LatestWrite written() throws ServerException {
            return Objects.requireNonNull(answer(() -> world.dialect.written(server)));
        }

        @Override
        public @Nullable Reading ask(int metric, long askedNanos) throws ServerException {
            boolean showsSource = !(world.dialect instanceof PostgresDialect);
            return answer(() -> showsSource && !Objects.equals(reported, server.follows) ? null : ownLag(askedNanos));
        }

        /** By what has arrived from its source, however old that is. */
        private Reading ownLag(long askedNanos) {
            Database source = server.source;
            if (server.follows == null) {
                return new Reading.Failure(FailureKind.NOT_A_REPLICA, "it replicates from no server", askedNanos);
            }
            if (source == null) {
                return new Reading.Failure(FailureKind.REPLICATION_BROKEN, "it is not connected", askedNanos);
            }
            long sinceNanos = server.read < source.log.size()
                    ? source.log.get(server.read).atNanos()
                    : world.turns.nowNanos();
            return new Reading.Value((world.turns.nowNanos() - sinceNanos) / 1e9, askedNanos);
        }

        @Override
        public InetAddress address() {
            return place;
        }

        private <T> @Nullable T answer(Supplier<@Nullable T> question) throws ServerException {
            @SuppressWarnings("unchecked")
            @Nullable T[] answer = (T[]) new Object[1];
            if (!isAnswered(() -> {
                answer[0] = question.get();
                return true;
            })) {
                throw new ServerException(FailureKind.TIMEOUT, "no answer in time", Retry.SOON);
            }
            return answer[0];
        }

        /** Whether there is an answer within the deadline. */
        boolean isAnswered(Supplier<Boolean> question) throws ServerException {
            Question asked = new Question();
            Scheduler.Planned timeout = world.turns.timeout(deadline.toNanos());
            world.turns.in(latency(), () -> arrive(asked, question, timeout));
            world.turns.await(timeout);
            if (asked.isBroken) {
                throw new ServerException(FailureKind.QUERY, "the connection is lost", Retry.SOON);
            }
            return asked.isAnswered;
        }

        private void arrive(Question asked, Supplier<Boolean> question, Scheduler.Planned timeout) {
            if (server.health == Database.Health.STOPPED || server.starts != starts) {
                asked.isBroken = true;
                world.turns.wake(timeout, latency());
            } else if (server.isReachable()) {
                asked.isAnswered = question.get();
                world.turns.wake(timeout, latency());
            } else if (server.health != Database.Health.DEAD) {
                // It has the question, and answers it as soon as it can.
                world.turns.in(World.MILLI, () -> arrive(asked, question, timeout));
            }
        }

        @Override
        public void close() {}
    }
}
