package dev.freno.cli.change;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.cli.change.CancellableSession.OpenTransaction;
import dev.freno.cli.change.pace.WorkSignal;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Cancels a long transaction of freno when a migration waits for one of its tables. Even a {@code SELECT} keeps its table
 * locked until its transaction ends. An {@code ALTER TABLE} would wait for that lock, and all the application's reads
 * would wait behind the {@code ALTER TABLE}.
 *
 * <p>The watcher has its own thread, and connects only while some transaction is long.
 */
final class TableLockWatcher implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(100);

    /** A transaction is watched from this age on. */
    private static final Duration LONG_TRANSACTION = Duration.ofMillis(250);

    /** The watcher's connection is closed after this many polls without a long transaction. */
    static final int IDLE_POLLS = 100;

    private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);

    /** The user is warned after this many failures in a row. A single one is normal during a failover. */
    private static final int FAILURES_BEFORE_WARNING = 3;

    /** Only the role that has logged in may see and cancel its other sessions. This statement takes no snapshot. */
    private static final String USE_LOGIN_ROLE = "SET LOCAL ROLE NONE";

    private final Database database;
    private final Supplier<List<OpenTransaction>> transactions;
    private final IntSupplier loginAttempts;
    private final Duration chunkGrace;
    private final Consumer<String> warnings;
    private final Thread thread;
    private final GiveWayPolicy policy = new GiveWayPolicy();
    private int failures;

    /** Since when another session has been waiting for each transaction. The key is the start of the transaction. */
    private final Map<Long, Long> blockingSinceNanos = new HashMap<>();

    /** The probes for each statement of the transactions that are watched now. Only for MySQL and MariaDB. */
    private Map<String, Set<String>> probesByStatement = Map.of();

    /**
     * Starts the watcher's thread.
     *
     * @param loginAttempts see {@link JobSessions#countLoginAttempts}
     * @param chunkGrace how long a chunk may run before it is cancelled, because it will usually commit by then
     */
    TableLockWatcher(
            Database database,
            Supplier<List<OpenTransaction>> transactions,
            IntSupplier loginAttempts,
            Duration chunkGrace,
            Consumer<String> warnings) {
        this.database = database;
        this.transactions = transactions;
        this.loginAttempts = loginAttempts;
        this.chunkGrace = chunkGrace;
        this.warnings = warnings;
        this.thread = Thread.ofVirtual().name("freno-table-locks").start(this::watch);
    }

    private void watch() {
        try {
            while (true) {
                Thread.sleep(POLL);
                if (!findLongTransactions().isEmpty()) {
                    connectAndPoll();
                }
            }
        } catch (InterruptedException closed) {
            // The run has ended, and close() has interrupted this thread.
        }
    }

    private List<OpenTransaction> findLongTransactions() {
        return transactions.get().stream()
                .filter(transaction -> transaction.isOlderThan(LONG_TRANSACTION)
                        && transaction.session().canBeCancelled())
                .toList();
    }

    private void connectAndPoll() throws InterruptedException {
        int loginsBefore = loginAttempts.getAsInt();
        try (Connection other = database.connect()) {
            other.setNetworkTimeout(Runnable::run, Math.toIntExact(NETWORK_TIMEOUT.toMillis()));
            boolean isPostgres = database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL;
            other.setAutoCommit(!isPostgres);
            MetadataLockProbes probes = isPostgres ? null : new MetadataLockProbes(other);
            WorkSignal signal = new WorkSignal(other);
            for (int idlePolls = 0; idlePolls < IDLE_POLLS; Thread.sleep(POLL)) {
                List<OpenTransaction> watched = findLongTransactions();
                if (watched.isEmpty() && loginAttempts.getAsInt() != loginsBefore) {
                    return;
                }
                idlePolls = watched.isEmpty() ? idlePolls + 1 : 0;
                if (probes == null) {
                    pollPostgres(other, watched);
                } else if (!watched.isEmpty()) {
                    signal.showWorking();
                    pollMySql(other, probes, watched);
                    signal.showWaiting();
                }
                failures = 0;
            }
        } catch (SQLException failed) {
            Thread.sleep(PAUSE_AFTER_FAILURE);
            if (++failures == FAILURES_BEFORE_WARNING && !findLongTransactions().isEmpty()) {
                warnings.accept(
                        "Warning: a migration could wait behind freno's queries, because the connection that watches and"
                                + " cancels them has failed: "
                                + SqlFailure.of(failed).message());
            }
        }
    }

    /**
     * Behind a pooler, the reads that queue behind a migration soon take all server connections. The watcher therefore
     * reserves a server connection, by keeping a transaction open between two polls. Unless a migration waits, each poll
     * ends with a new transaction, so that the other clients of a small pool get their turn.
     */
    private void pollPostgres(Connection other, List<OpenTransaction> watched) throws SQLException {
        List<OpenTransaction> blocking = new ArrayList<>();
        for (OpenTransaction transaction : watched) {
            Sql.execute(other, USE_LOGIN_ROLE);
            if (transaction.backend() instanceof ServerSession.PostgreSql backend && backend.blocksTableLock(other)) {
                blocking.add(transaction);
            }
        }
        giveWayIfDue(other, blocking);
        if (!blocking.isEmpty()) {
            // Otherwise pg_stat_activity would stay the same until the end of the transaction.
            Sql.queryString(other, "SELECT pg_stat_clear_snapshot()");
            return;
        }
        other.rollback();
        if (watched.stream().anyMatch(transaction -> transaction.session().isBehindPooler())) {
            Sql.execute(other, USE_LOGIN_ROLE);
        }
    }

    private void pollMySql(Connection other, MetadataLockProbes probes, List<OpenTransaction> watched)
            throws SQLException {
        Map<OpenTransaction, Set<String>> probesByTransaction = buildProbes(probes, watched);
        Set<String> distinctProbes = new LinkedHashSet<>();
        probesByTransaction.values().forEach(distinctProbes::addAll);
        Set<OpenTransaction> blocking = new LinkedHashSet<>();
        for (String probe : distinctProbes) {
            List<OpenTransaction> undecided = watched.stream()
                    .filter(transaction -> !blocking.contains(transaction)
                            && probesByTransaction
                                    .getOrDefault(transaction, Set.of())
                                    .contains(probe))
                    .toList();
            if (!undecided.isEmpty() && probes.isBlocked(probe)) {
                blocking.addAll(undecided);
            }
        }
        giveWayIfDue(other, List.copyOf(blocking));
    }

    private Map<OpenTransaction, Set<String>> buildProbes(MetadataLockProbes probes, List<OpenTransaction> watched)
            throws SQLException {
        Map<String, Set<String>> current = new HashMap<>();
        Map<OpenTransaction, Set<String>> probesByTransaction = new LinkedHashMap<>();
        for (OpenTransaction transaction : watched) {
            Set<String> all = new LinkedHashSet<>();
            for (String statement : transaction.statements()) {
                Set<String> earlier = probesByStatement.get(statement);
                Set<String> ofStatement =
                        earlier != null ? earlier : probes.buildProbes(transaction.database(), statement);
                current.put(statement, ofStatement);
                all.addAll(ofStatement);
            }
            probesByTransaction.put(transaction, all);
        }
        probesByStatement = current;
        return probesByTransaction;
    }

    private void giveWayIfDue(Connection other, List<OpenTransaction> blocking) throws SQLException {
        long nowNanos = System.nanoTime();
        blockingSinceNanos
                .keySet()
                .retainAll(blocking.stream().map(OpenTransaction::beganNanos).toList());
        for (OpenTransaction transaction : blocking) {
            long waitedNanos = nowNanos - blockingSinceNanos.computeIfAbsent(transaction.beganNanos(), _ -> nowNanos);
            if (isYoungChunk(transaction) || waitedNanos < policy.allowedWait().toNanos()) {
                continue;
            }
            // A probe is also blocked while the job itself waits for a long migration, which must not use up its
            // rounds.
            boolean isWaiting =
                    transaction.backend() instanceof ServerSession.MySql session && session.waitsForMetadataLock(other);
            transaction.session().giveWay(transaction, other, () -> isWaiting || policy.recordCancellation(nowNanos));
        }
    }

    private boolean isYoungChunk(OpenTransaction transaction) {
        boolean isChunk = transaction.purpose() == TransactionPurpose.CHANGE
                || transaction.purpose() == TransactionPurpose.CHANGE_WITHOUT_LOCK_TIMEOUT;
        return isChunk && !transaction.isOlderThan(chunkGrace);
    }

    void onChunkSucceeded() {
        policy.recordProgress();
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
