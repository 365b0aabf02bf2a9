package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import java.util.stream.DoubleStream;

/**
 * An open-loop load generator: transactions start on a fixed schedule, whether or not earlier transactions have ended.
 * Latency is measured from the scheduled start, so a stall affects every transaction that was due during the stall.
 * Each session takes the next transaction as soon as the session is free.
 *
 * <p>Thread-safe.
 */
final class OpenLoopLoad {
    private final long[] plannedNanos;
    private final double[] latencyMillis;
    private final AtomicInteger next = new AtomicInteger();
    private final Clock clock;
    private final long beginNanos;

    /** Executes one database transaction, from BEGIN to COMMIT. */
    interface Transaction {
        void run() throws SQLException;
    }

    /** A source of nanosecond time that can also sleep until a given time. Tests substitute a fake clock. */
    interface Clock {
        Clock SYSTEM = new Clock() {
            @Override
            public long nanos() {
                return System.nanoTime();
            }

            @Override
            public void sleepUntil(long nanos) {
                for (long left = nanos - nanos(); left > 0; left = nanos - nanos()) {
                    LockSupport.parkNanos(left);
                }
            }
        };

        long nanos();

        void sleepUntil(long nanos);
    }

    /**
     * Creates a load whose schedule starts now.
     *
     * @param plannedNanos the start time of each transaction, relative to now, in ascending order
     */
    OpenLoopLoad(long[] plannedNanos, Clock clock) {
        this.plannedNanos = plannedNanos;
        this.latencyMillis = new double[plannedNanos.length];
        this.clock = clock;
        this.beginNanos = clock.nanos();
    }

    /**
     * Generates the start times of transactions from independent users, as a Poisson process.
     *
     * @param rate the average number of transactions per second
     * @param surge true to double the rate during the middle two thirds of the time
     */
    static long[] generateSchedule(double rate, Duration time, boolean surge, RandomGenerator random) {
        long[] planned = new long[16];
        int count = 0;
        double end = time.toNanos();
        double nanos = 0;
        while (true) {
            boolean isDoubled = surge && nanos >= end / 6 && nanos < end * 5 / 6;
            nanos += random.nextExponential() * 1e9 / (isDoubled ? 2 * rate : rate);
            if (nanos >= end) {
                return Arrays.copyOf(planned, count);
            }
            if (count == planned.length) {
                planned = Arrays.copyOf(planned, 2 * count);
            }
            planned[count++] = (long) nanos;
        }
    }

    /** Executes scheduled transactions on one session, until no transaction is left to start. */
    void runTransactions(Transaction transaction) throws SQLException {
        for (int i = next.getAndIncrement(); i < plannedNanos.length; i = next.getAndIncrement()) {
            long planned = beginNanos + plannedNanos[i];
            clock.sleepUntil(planned);
            transaction.run();
            latencyMillis[i] = (clock.nanos() - planned) / 1e6;
        }
    }

    /** Returns the transactions' latencies in milliseconds. Call this only after all sessions have finished. */
    Percentiles latencies() {
        return new Percentiles(DoubleStream.of(latencyMillis).boxed().toList());
    }
}
