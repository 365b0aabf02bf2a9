package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Database.Health;
import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The servers of one store, and the application that writes to the primary. Computes the true lag of each server. */
final class World {
    static final long MILLI = 1_000_000;

    /** A DNS name that points to the primary, and is moved soon after a promotion. */
    static final InstanceKey SERVICE = new InstanceKey("primary", Database.PORT);

    /** A relay writes its heartbeat in one of this many steps, which is about three times a second. */
    private static final int STEPS_PER_HEARTBEAT = 30;

    final Dialect dialect;
    final Scheduler scheduler;
    final EventLog events;
    final List<Database> servers = new ArrayList<>();
    final Map<InstanceKey, Database> addresses = new HashMap<>();

    /** Whether replicas connect to the primary through {@link #SERVICE}. */
    final boolean hasService;

    /** Whether incidents may disguise the role of a server: an old primary returns writable, or a disk is cloned. */
    final boolean hasDisguises;

    /** Whether the first two servers are a master-master pair, and take turns as the primary. */
    final boolean hasPair;

    /** Whether the passive server of the pair is writable, as is usual behind a floating address. */
    final boolean isPassiveWritable;

    /** The primary and the replica of another cluster that the store lists, too; empty if there is none. */
    final List<Database> neighbours = new ArrayList<>();

    /** The workload outside of incidents. */
    final Workload usualWorkload;

    Workload workload;

    /** The server to which the application and the jobs write. */
    Database primary;

    long promotedNanos;

    /** Whether the application holds back its writes until a switchover has ended. */
    boolean isApplicationPaused;

    /** The server that stays down, and skipped, after everything else has been repaired; null if there is none. */
    @Nullable Database underMaintenance;

    /** Whether no incident is under way. */
    boolean isRepaired = true;

    String lastIncident = "the start";

    /** Never used for what the node causes, such as probes, so that a seed does not depend on the node's code. */
    private final RandomGenerator random;

    /**
     * For each transaction that the primary did not originate as primary, the time from which a replica that lacks the
     * transaction counts as lagging.
     */
    private final Map<Write, Long> owedSinceNanos = new HashMap<>();

    private final Replication replication = new Replication(this);
    private int writes;
    private long newestTimeline = 1;

    World(Dialect dialect, Scheduler scheduler, EventLog events, RandomGenerator random) {
        this.dialect = dialect;
        this.scheduler = scheduler;
        this.events = events;
        this.random = random;
        hasDisguises = chance(4) == 0;
        hasService = chance(4) == 0;
        hasPair = dialect.allowsWritesOnReplicas() && !hasService && chance(4) == 0;
        isPassiveWritable = hasPair && chance(3) == 0;
        usualWorkload = pick(List.of(Workload.values()));
        workload = usualWorkload;
        int size = 2 + chance(3);
        log(dialect + " with " + size + " servers; the primary is " + workload);
        for (int number = 1; number <= size; number++) {
            Database server = new Database(number);
            servers.add(server);
            addresses.put(server.address, server);
        }
        primary = servers.getFirst();
        primary.isReadOnly = false;
        addresses.put(SERVICE, primary);
        servers.subList(1, size).forEach(replica -> setSource(replica, primary));
        if (hasPair) {
            log("db1 and db2 replicate from each other" + (isPassiveWritable ? ", and both are writable" : ""));
            setSource(primary, servers.get(1));
            servers.get(1).isReadOnly = !isPassiveWritable;
        }
        if (hasDisguises && chance(3) == 0) {
            addNeighbours();
        }
        writeOnPrimary(); // even an idle primary has created its tables
        step();
    }

    /** A random number from 0 to {@code bound - 1}. */
    int chance(int bound) {
        return random.nextInt(bound);
    }

    <T> T pick(List<T> choices) {
        return choices.get(chance(choices.size()));
    }

    void log(String sentence) {
        events.addWorldEvent(scheduler.nowNanos(), sentence);
    }

    private void addNeighbours() {
        log("another cluster is in the store");
        for (int number = 8; number <= 9; number++) {
            Database server = new Database(number);
            server.systemIdentifier = "another";
            neighbours.add(server);
            addresses.put(server.address, server);
        }
        neighbours.getFirst().isReadOnly = false;
        neighbours.getLast().sourceAddress = neighbours.getFirst().address;
    }

    /** Commits and replicates transactions, every 10 ms on average. */
    private void step() {
        if (random.nextDouble() < workload.writesPerStep) {
            writeOnPrimary();
        }
        if (!neighbours.isEmpty()) {
            commit(neighbours.getFirst(), "8", false);
            neighbours.forEach(replication::step);
        }
        for (Database server : servers) {
            String heartbeatDomain = server.heartbeatDomain;
            if (heartbeatDomain != null && server.isRunning() && chance(STEPS_PER_HEARTBEAT) == 0) {
                commit(server, heartbeatDomain, true);
            }
            replication.step(server);
            if (server.isReachable()) {
                server.reachedNanos = Math.min(server.reachedNanos, scheduler.nowNanos());
            } else {
                server.unreachableNanos = scheduler.nowNanos();
            }
        }
        scheduler.after((2 + chance(16)) * MILLI, this::step);
    }

    /** Commits one transaction of the application, if the primary accepts writes. */
    void writeOnPrimary() {
        if (primary.isRunning() && !primary.isReadOnly && !isApplicationPaused) {
            commit(primary, domainOf(primary), false);
        }
    }

    /** Whether the primary has any transaction with its own {@code server_uuid} or {@code server_id}. */
    boolean hasPrimaryEverWritten() {
        return primary.log.stream().anyMatch(write -> write.writer().equals(dialect.writer(primary, write.domain())));
    }

    /** Commits a transaction despite {@code read_only}, as {@code ANALYZE TABLE} does. */
    void writeErrantTransaction(Database server) {
        log(server + " commits an errant transaction");
        commit(server, domainOf(server), true);
    }

    /** The servers of a pair need a replication domain each, as the manuals of MariaDB and freno demand. */
    private String domainOf(Database server) {
        if (hasPair) {
            return server.name.substring(2);
        }
        return chance(4) == 0 ? "1" : "0";
    }

    private void commit(Database server, String domain, boolean isLocal) {
        String writer = dialect.writer(server, domain);
        long number = dialect.nextNumber(server, domain);
        server.commit(new Write(writes++, domain, writer, number, scheduler.nowNanos(), isLocal));
    }

    void fail(Database server, Health how) {
        server.health = how;
        log(server
                + switch (how) {
                    case SHUTTING_DOWN -> " shuts down cleanly";
                    case STOPPED -> " crashes";
                    case FROZEN -> " freezes";
                    case DEAD -> " loses its machine";
                    case RUNNING -> throw new IllegalArgumentException("that is no failure");
                });
        if (how == Health.SHUTTING_DOWN) {
            scheduler.after((20 + chance(800)) * MILLI, () -> {
                if (server.health == Health.SHUTTING_DOWN) {
                    server.health = Health.STOPPED;
                }
            });
        }
    }

    void recover(Database server) {
        if (server.isRunning()) {
            return;
        }
        if (server.health != Health.FROZEN) {
            server.starts++;
            server.disconnect();
        }
        server.health = Health.RUNNING;
        log(server + " is back");
    }

    /** Points a server's replication channel to a source and starts it, or removes the channel for null. */
    void setSource(Database server, @Nullable Database source) {
        server.disconnect();
        server.isReplicationStopped = false;
        if (server.sourceAddress == null) {
            server.demotedNanos = scheduler.nowNanos();
        }
        if (source == null) {
            server.lastSource = null;
            server.sourceAddress = null;
        } else {
            server.sourceAddress = source == primary && hasService ? SERVICE : source.address;
        }
    }

    /** The other server of the pair, if there is a pair. */
    @Nullable Database passivePrimary() {
        return hasPair ? servers.get(primary == servers.getFirst() ? 1 : 0) : null;
    }

    /** Records that the primary has received a transaction from the other server of the pair. */
    void recordArrivalOnPrimary(Write write) {
        owedSinceNanos.put(write, scheduler.nowNanos());
    }

    /** Makes a server writable, and moves the application to it. */
    void promote(Database next) {
        next.isReadOnly = false;
        next.heartbeatDomain = null;
        isApplicationPaused = false;
        // With a shared WAL archive, PostgreSQL never uses a timeline twice.
        next.timeline = ++newestTimeline;
        // Transactions that the old primary lacks count towards the other servers' lag only from now on.
        next.log.stream().filter(write -> !primary.hasExecuted(write)).forEach(this::recordArrivalOnPrimary);
        for (Database server : servers) {
            server.verifiedPrefix = 0;
            server.reachedNanos = server.isReachable() ? scheduler.nowNanos() : Long.MAX_VALUE;
        }
        primary = next;
        promotedNanos = scheduler.nowNanos();
        if (dialect instanceof PostgresDialect) {
            writeOnPrimary(); // the end-of-recovery record
        }
    }

    /** Whether replication delivers this transaction of the primary's log to every replica that lacks it. */
    boolean isOwed(Write write) {
        return !write.isLocal() || dialect.sendsAllMissingTransactions();
    }

    /** For how long a server has lacked a transaction that the primary has; 0 if it lacks none. */
    long lagNanos(Database server) {
        if (server == primary) {
            return 0;
        }
        for (; server.verifiedPrefix < primary.log.size(); server.verifiedPrefix++) {
            Write write = primary.log.get(server.verifiedPrefix);
            if (!server.hasExecuted(write) && isOwed(write)) {
                Long sinceNanos = owedSinceNanos.isEmpty() ? null : owedSinceNanos.get(write);
                return scheduler.nowNanos() - (sinceNanos == null ? write.atNanos() : sinceNanos);
            }
        }
        return 0;
    }
}
