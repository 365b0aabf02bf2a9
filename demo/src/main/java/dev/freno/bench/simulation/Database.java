package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simulated database server: its health, its transactions and its replication channel. */
final class Database {
    /** How the server reacts to connections and queries. */
    enum Health {
        RUNNING,
        /** A clean shutdown is under way: queries fail, but replicas still receive the rest of the log. */
        SHUTTING_DOWN,
        /** The process has ended, so that its machine refuses connections. */
        STOPPED,
        /** The server accepts connections, but does not answer. */
        FROZEN,
        /** The machine is gone, so that even connecting times out. */
        DEAD
    }

    static final int FULL_SPEED = 100;
    static final int PORT = 3306;

    final String name;
    InstanceKey address;
    /** The IP address to which the host name of {@link #address} resolves. */
    InetAddress machine;

    /** How often the server was restarted. A restart breaks all its connections. */
    int starts;

    private int rebuilds;

    /** PostgreSQL's system identifier. */
    String systemIdentifier = "7";

    /** The variable part of MySQL's {@code server_uuid}. A cloned disk carries that of the original. */
    String uuid;

    Health health = Health.RUNNING;
    /** Whether the network between the node and this server is down. Replication is not affected. */
    boolean isCutOff;

    boolean isReadOnly = true;

    /** The replication domain in which this relay writes a heartbeat of its own; null if it writes none. */
    @Nullable String heartbeatDomain;

    // The transactions of the server.

    /** The binary log or WAL, in the order of the commits on this server. */
    List<Write> log = new ArrayList<>();

    TransactionRanges ranges = new TransactionRanges();
    /** The last transaction of each domain in the log: MariaDB's {@code gtid_binlog_pos}. */
    Map<String, Write> lastLogged = new TreeMap<>();
    /** The last replicated transaction of each domain, without local transactions: MariaDB's {@code gtid_slave_pos}. */
    Map<String, Write> lastApplied = new TreeMap<>();
    /** PostgreSQL's timeline. */
    long timeline = 1;
    /** The length of the prefix of the primary's log in which this server is known to miss no transaction. */
    int verifiedPrefix;
    /** The parsed GTID set, kept because probes are more frequent than writes; null after a change. */
    @Nullable Position cachedPosition;

    private BitSet executed = new BitSet();

    // The replication channel.

    /** The configured replication source; null if there is no channel. */
    @Nullable InstanceKey sourceAddress;
    /** The server at the other end of the channel's connection; null while the channel is disconnected. */
    @Nullable Database source;
    /** The source of the last connection, whose id the replication status still shows. */
    @Nullable Database lastSource;
    /** The {@link #starts} of the source when the channel connected. */
    int sourceStarts;
    /** The index in the source's log of the next transaction to read. */
    int nextInSourceLog;
    /** The entries of {@link #lastApplied} that the channel has not yet passed in the source's log. */
    final Map<String, Write> resumeAfter = new HashMap<>();
    /** Whether an operator has stopped the channel, so that it does not reconnect. */
    boolean isReplicationStopped;
    /** The applier makes no progress until this instant. */
    long stalledUntilNanos;
    /** How many transactions the applier reads in each step of the world. */
    int speed = FULL_SPEED;

    // The following times let the oracle decide which facts the freno node could have observed.

    /** When the server was first reachable after the last promotion; {@link Long#MAX_VALUE} if it has not been yet. */
    long reachedNanos;
    /** When the server last got a replication channel after having none. */
    long demotedNanos = Long.MIN_VALUE / 2;
    /** When the node last could not reach the server. */
    long unreachableNanos;
    /** The last time at which the server was skipped, or omitted by host discovery. */
    long leftOutNanos = Long.MIN_VALUE;

    Database(int number) {
        name = "db" + number;
        uuid = name + "-0";
        move(name, number);
    }

    /** Gives the server another host name and another IP address. */
    void move(String host, int machineNumber) {
        address = new InstanceKey(host, PORT);
        machine = ipAddress(machineNumber);
    }

    private static InetAddress ipAddress(int number) {
        try {
            return InetAddress.getByAddress(new byte[] {10, 0, (byte) (number >> 8), (byte) number});
        } catch (UnknownHostException impossible) {
            throw new IllegalArgumentException(impossible);
        }
    }

    boolean isRunning() {
        return health == Health.RUNNING;
    }

    /** Whether the node's probes are answered. */
    boolean isReachable() {
        return isRunning() && !isCutOff;
    }

    boolean hasExecuted(Write write) {
        return executed.get(write.index());
    }

    /** Commits a transaction that a client has sent to this server. */
    void commit(Write write) {
        append(write);
        if (!write.isLocal()) {
            lastApplied.put(write.domain(), write);
        }
    }

    /** Applies a replicated transaction, unless the server has executed it before. */
    void apply(Write write) {
        if (!hasExecuted(write)) {
            append(write);
            lastApplied.put(write.domain(), write);
        }
    }

    private void append(Write write) {
        executed.set(write.index());
        log.add(write);
        ranges.add(write.writer(), write.number());
        lastLogged.put(write.domain(), write);
        cachedPosition = null;
    }

    /** Replaces all data by a backup of another server. */
    void rebuildFrom(Database original) {
        log = new ArrayList<>();
        executed = new BitSet();
        ranges = new TransactionRanges();
        lastLogged = new TreeMap<>();
        lastApplied = new TreeMap<>();
        cachedPosition = null;
        original.log.forEach(this::apply);
        timeline = original.timeline;
        verifiedPrefix = 0;
        restartWithNewUuid();
    }

    void restartWithNewUuid() {
        starts++;
        rebuilds++;
        uuid = name + "-" + rebuilds;
    }

    /** Replaces the disk by a snapshot of another server's disk, including {@code auto.cnf}. */
    void cloneDiskOf(Database original) {
        rebuildFrom(original);
        uuid = original.uuid;
    }

    boolean hasClonedUuid() {
        return !uuid.startsWith(name + "-");
    }

    void disconnect() {
        source = null;
    }

    @Override
    public String toString() {
        return name;
    }
}
