package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Simulates an application with a connection pool. Each transaction reads a range of the primary key, and updates
 * one row. Not thread-safe.
 */
public final class SimulatedUsers implements AutoCloseable {
    private static final int CONNECTIONS = 16;

    private static final int TRIAL_TRANSACTIONS = 4_000;

    private final ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
    private final List<Session> sessions = new ArrayList<>();

    /** Opens connections to a database whose table {@code accounts} has {@link LatencyBenchDatabase#ACCOUNTS} rows. */
    public interface ConnectionSource {
        Connection connect() throws SQLException;
    }

    private record Session(Connection connection, PreparedStatement read, PreparedStatement change, int rowsRead)
            implements OpenLoopLoad.Transaction {
        static Session open(ConnectionSource primary, int rowsRead) throws SQLException {
            Connection connection = primary.connect();
            connection.setAutoCommit(false);
            return new Session(
                    connection,
                    connection.prepareStatement("select sum(balance) from accounts where id > ? and id <= ?"),
                    connection.prepareStatement("update accounts set balance = balance + 1 where id = ?"),
                    rowsRead);
        }

        @Override
        public void run() throws SQLException {
            int account = ThreadLocalRandom.current().nextInt(rowsRead, LatencyBenchDatabase.ACCOUNTS);
            read.setInt(1, account - rowsRead);
            read.setInt(2, account);
            try (ResultSet row = read.executeQuery()) {
                row.next();
            }
            change.setInt(1, account);
            change.executeUpdate();
            connection.commit();
        }
    }

    public SimulatedUsers(ConnectionSource primary, int rowsRead) throws SQLException {
        for (int i = 0; i < CONNECTIONS; i++) {
            sessions.add(Session.open(primary, rowsRead));
        }
    }

    /**
     * Measures the server's maximum throughput without a bulk job, in transactions per second. Returns the median of
     * several trials.
     */
    double measureCapacity(int trials) throws InterruptedException, ExecutionException {
        List<Double> rates = new ArrayList<>();
        for (int trial = 0; trial < trials; trial++) {
            long begin = System.nanoTime();
            // A schedule of zeros makes all transactions due at once.
            var _ = run(new long[TRIAL_TRANSACTIONS]);
            rates.add(TRIAL_TRANSACTIONS * 1e9 / (System.nanoTime() - begin));
        }
        return new Percentiles(rates).median();
    }

    /** Executes transactions that arrive at random, at the same times in each call. Returns their latencies in milliseconds. */
    public Percentiles runAtRate(double perSecond, Duration time) throws InterruptedException, ExecutionException {
        return run(OpenLoopLoad.generateSchedule(perSecond, time, false, new Random(1)));
    }

    /**
     * Executes all transactions of a {@linkplain OpenLoopLoad#generateSchedule schedule}, and returns their latencies in milliseconds.
     */
    Percentiles run(long[] plan) throws InterruptedException, ExecutionException {
        OpenLoopLoad load = new OpenLoopLoad(plan, OpenLoopLoad.Clock.SYSTEM);
        List<Callable<Void>> work = new ArrayList<>();
        for (Session session : sessions) {
            work.add(() -> {
                load.runTransactions(session);
                return null;
            });
        }
        for (Future<Void> done : threads.invokeAll(work)) {
            done.get();
        }
        return load.latencies();
    }

    @Override
    public void close() throws SQLException {
        threads.shutdownNow();
        for (Session session : sessions) {
            session.connection.close();
        }
    }
}
