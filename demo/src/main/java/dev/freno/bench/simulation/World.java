package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Database.Health;
import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The simulated database servers of one store, and the application that writes to their primary. Computes the true
 * replication lag of each server.
 */
final class World {
    static final long MILLI = 1_000_000;

    /** A DNS name that points to the primary, and is moved soon after a promotion. */
    static final InstanceKey SERVICE = new InstanceKey("primary", Database.PORT);

    /**
     * A writable relay writes its heartbeat once in this many simulation steps on average, which is about three times a
     * second.
     */
    private static final int STEPS_PER_HEARTBEAT = 30;

    final Dialect dialect;
    final Scheduler scheduler;
    final EventLog events;
    final List<Database> servers = new ArrayList<>();
    final Map<InstanceKey, Database> addresses = new HashMap<>();

    /** Whether replicas connect to the primary through a DNS name ({@link #SERVICE}) instead of its own host name. */
    final boolean hasService;

    /**
     * Whether this run includes incidents that make a server's role hard to recognize: an old primary returns writable,
     * or a disk is cloned.
     */
    final boolean hasDisguises;

    /** Whether the first two servers are a master-master pair, and take turns as the primary. */
    final boolean hasPair;

    /** Whether the passive server of the master-master pair is writable, as is usual behind a virtual IP address. */
    final boolean isPassiveWritable;

    /** The primary and the replica of a second, unrelated cluster that the store also lists; empty if there is none. */
    final List<Database> neighbours = new ArrayList<>();

    /** How often the application writes while no incident changes its workload. */
    final Workload usualWorkload;

    Workload workload;

    /** The true primary, to which the simulated application and the jobs write. */
    Database primary;

    long promotedNanos;

    /** Whether the application holds back its writes until a switchover has ended. */
    boolean isApplicationPaused;

    /**
     * The server that stays down for maintenance, and skipped, after all other incidents are repaired; null if there is
     * none.
     */
    @Nullable Database underMaintenance;

    /** Whether all simulated incidents have been repaired. */
    boolean isRepaired = true;

    String lastIncident = "the start";

    /**
     * The random generator for servers and incidents. It is never used for anything that freno causes, such as probes,
     * so that a seed produces the same incidents after freno's code has changed.
     */
    private final RandomGenerator random;

    /**
     * When each transaction that the primary got from another server, or had before its promotion, began to count as
     * written on the primary. A replica that lacks the transaction lags from that instant.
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
        writeOnPrimary(); // even an idle primary has at least one transaction, which created its tables
        step();
    }

    /** Returns a random number from 0 to {@code bound - 1}. */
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

    /**
     * Runs one simulation step, which commits and replicates transactions, and schedules the next step in about 10 ms.
     */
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

    /** Returns whether the primary has any transaction with its own {@code server_uuid} or {@code server_id}. */
    boolean hasPrimaryEverWritten() {
        return primary.log.stream().anyMatch(write -> write.writer().equals(dialect.writer(primary, write.domain())));
    }

    /** Commits an errant transaction on a replica despite {@code read_only}, as {@code ANALYZE TABLE} does. */
    void writeErrantTransaction(Database server) {
        log(server + " commits an errant transaction");
        commit(server, domainOf(server), true);
    }

    /**
     * Chooses the MariaDB replication domain for a server's next transaction. Each server of a master-master pair has
     * its own domain, as the manuals of MariaDB and freno require.
     */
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

    /** Points a server's replication channel to a source and starts the channel. A null source removes the channel. */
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

    /** Returns the server of the master-master pair that is not the primary; null if there is no such pair. */
    @Nullable Database passivePrimary() {
        return hasPair ? servers.get(primary == servers.getFirst() ? 1 : 0) : null;
    }

    /**
     * Records that a transaction from elsewhere, such as the passive server of a master-master pair, is now on the
     * primary. Replicas that lack the transaction lag from this instant.
     */
    void recordArrivalOnPrimary(Write write) {
        owedSinceNanos.put(write, scheduler.nowNanos());
    }

    /** Promotes a server to primary: makes it writable, and directs the application's writes to it. */
    void promote(Database next) {
        next.isReadOnly = false;
        next.heartbeatDomain = null;
        isApplicationPaused = false;
        // Use a timeline that no server has used yet, as PostgreSQL does with a shared WAL archive.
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
            writeOnPrimary(); // PostgreSQL writes an end-of-recovery record when it is promoted
        }
    }

    /**
     * Returns whether replication delivers this transaction from the primary's log to every replica that lacks it. In
     * MariaDB, an errant transaction may never be delivered.
     */
    boolean isOwed(Write write) {
        return !write.isLocal() || dialect.sendsAllMissingTransactions();
    }

    /**
     * Returns a server's true replication lag: for how long it has lacked a transaction that the primary has; 0 if it
     * lacks none.
     */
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
