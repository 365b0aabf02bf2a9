package dev.freno.change.watch;

import dev.freno.change.session.JobSessions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Does what a job cannot do itself while it waits for a statement. Ten times a second, {@link #tick} runs all duties in
 * the order of their urgency. They share one {@link SideConnection}, which is only open while some duty needs it.
 *
 * <p>Thread-safe, except that only one thread may call {@link #tick}: the watcher's own, or a test's.
 */
public final class Watcher implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(100);

    /** A cancellation is repeated at this interval, because one that arrives between two statements has no effect. */
    private static final Duration TICK_WHILE_CANCELLING = Duration.ofMillis(25);

    /** Something to do at each tick. A duty asks for the connection only if it has work. */
    @FunctionalInterface
    public interface Duty {
        void run(SideConnection side, long nowNanos) throws SQLException;
    }

    private final LongSupplier clock;
    private final Consumer<String> warnings;
    private final SideConnection side;
    private final StatementCanceller canceller;
    private final MigrationWatch migrations;
    private final List<Duty> duties = new CopyOnWriteArrayList<>();
    private final Queue<Duty> singleDuties = new ConcurrentLinkedQueue<>();
    private final Thread thread = new Thread(this::tickUntilClosed, "freno-watcher");

    private final Set<Class<?>> reportedDefects = new HashSet<>();
    private volatile boolean isClosed;

    /**
     * Creates a watcher that does nothing before {@link #start}.
     *
     * @param chunkGrace how long a chunk may hold up a migration, because the chunk will usually commit by then
     * @param clock the monotonic clock of the sessions
     * @param warnings receives complete sentences for the user
     */
    public Watcher(JobSessions sessions, Duration chunkGrace, LongSupplier clock, Consumer<String> warnings) {

        this.clock = clock;
        this.warnings = warnings;
        this.side = new SideConnection(sessions);
        this.canceller = new StatementCanceller(sessions, clock, warnings, () -> LockSupport.unpark(thread));
        this.migrations = new MigrationWatch(sessions, chunkGrace, clock, warnings);
        duties.add(new SlowStatementWatch(sessions, warnings, clock.getAsLong()));
    }

    public void start() {
        thread.setDaemon(true);
        thread.start();
    }

    public StatementCanceller canceller() {
        return canceller;
    }

    /** Adds a duty, which is less urgent than all earlier ones. */
    public void addDuty(Duty duty) {
        duties.add(duty);
    }

    /** Has the next tick run a duty once. The future completes when the duty has ended, even with an error. */
    public CompletableFuture<?> runOnce(Duty duty) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        singleDuties.add((connection, nowNanos) -> {
            try {
                duty.run(connection, nowNanos);
            } finally {
                ended.complete(true);
            }
        });
        LockSupport.unpark(thread);
        return ended;
    }

    private void tickUntilClosed() {
        while (!isClosed) {
            LockSupport.parkNanos((canceller.isCancelling() ? TICK_WHILE_CANCELLING : TICK).toNanos());
            tick();
        }
        side.close();
    }

    /** Runs each duty once, unless a more urgent one needs the side connection. */
    public void tick() {
        run(canceller::cancelDueStatements);
        if (canceller.isCancelling()) {
            return;
        }
        run(migrations::giveWayIfDue);
        if (migrations.mustKeepBackend()) {
            return;
        }
        for (Duty duty : duties) {
            // Behind a full pool, each duty waits for its network timeout. A stop must not wait for all of them.
            if (canceller.hasDueStatements(clock.getAsLong())) {
                return;
            }
            run(duty);
        }
        while (!singleDuties.isEmpty()) {
            run(singleDuties.remove());
        }
        run(migrations::reserveBackendIfPooled);
        side.closeIfIdle(clock.getAsLong());
    }

    /** A failed duty never fails the job, or another duty. If the database is down, the job's own session reports that. */
    private void run(Duty duty) {
        try {
            if (!isClosed) {
                duty.run(side, clock.getAsLong());
            }
        } catch (SQLException failed) {
            side.close();
        } catch (RuntimeException defect) {
            side.close();
            if (reportedDefects.add(defect.getClass())) {
                warnings.accept("Warning: freno's watcher has met an unexpected error: " + defect);
            }
        }
    }

    /** Ends the watching. Waits briefly for the logout, because a server logs a connection that just disappears. */
    @Override
    public void close() {
        isClosed = true;
        canceller.stopCancelling();
        LockSupport.unpark(thread);
        try {
            thread.join(TICK.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
