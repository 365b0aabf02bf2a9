package dev.freno.bench.simulation;

import dev.freno.core.store.InstanceKey;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A database server: how it is, what it has, and whom it follows. */
final class Database {
    /** What becomes of a question to it. */
    enum Health {
        RUNNING,
        /** Its machine says that nothing listens there. */
        STOPPED,
        /** Takes connections, and says nothing. */
        FROZEN,
        /** Its machine is gone: no answer at all. */
        DEAD
    }

    static final int FULL_SPEED = 100;

    static final int PORT = 3306;

    final String name;
    /** Its machine, for which its address stands. */
    InetAddress place;

    InstanceKey address;
    /** How often it was started: connections do not outlive that. */
    int starts;
    /** How often it got all data of another one. */
    int copies;

    /** Of PostgreSQL: with which others it has a common origin. */
    String cluster = "7";

    /** By what others know it: its own name, unless its disk is a copy of another server's. */
    String identity;

    Health health = Health.RUNNING;
    /** Whether nothing gets from the node to it, or back. */
    boolean isCutOff;

    /**
     * When the node could ask it for the first time since another server took over; {@link Long#MAX_VALUE} for not yet.
     */
    long reachedNanos;

    /** When it last began to follow another one after it had followed nobody. */
    long ledNanos = Long.MIN_VALUE / 2;
    /** When the node could not ask it at last. */
    long silentNanos;

    /** When the node was last right to leave it out. */
    long leftOutNanos = Long.MIN_VALUE;

    boolean isReadOnly = true;

    // What it has.
    List<Write> log = new ArrayList<>();
    BitSet has = new BitSet();
    TransactionRanges numbers = new TransactionRanges();
    /** By whom the last transaction of each domain was written. */
    Map<String, String> lastWriters = new TreeMap<>();

    /** Of PostgreSQL, whose history it has: each primary begins another one. */
    long timeline = 1;

    /** Up to where it has the log of the server that the jobs write to. */
    int complete;

    // Whom it follows.
    @Nullable InstanceKey follows;
    /** The server at the other end of its connection; null while there is none. */
    @Nullable Database source;
    /** That of the last connection. */
    @Nullable Database lastSource;

    int startsOfSource;
    /** Up to where it has read the log of that one. */
    int read;

    /** Whether somebody has stopped its replication, so that it does not connect again. */
    boolean isDetached;

    /** Until when it applies nothing. */
    long stalledUntilNanos;
    /** How many transactions it applies at a time. */
    int speed = FULL_SPEED;

    Database(int number) {
        name = "db" + number;
        identity = name + "-0";
        move(name, number);
    }

    /** It is on another machine from now on. */
    void move(String host, int number) {
        address = new InstanceKey(host, PORT);
        place = machine(number);
    }

    private static InetAddress machine(int number) {
        try {
            return InetAddress.getByAddress(new byte[] {10, 0, (byte) (number >> 8), (byte) number});
        } catch (UnknownHostException impossible) {
            throw new IllegalArgumentException(impossible);
        }
    }

    boolean isRunning() {
        return health == Health.RUNNING;
    }

    /** Whether the node can ask it. */
    boolean isReachable() {
        return isRunning() && !isCutOff;
    }

    void add(Write write) {
        if (!has.get(write.place())) {
            has.set(write.place());
            log.add(write);
            numbers.add(write.writer(), write.number());
            lastWriters.put(write.domain(), write.writer());
        }
    }

    /** Gets all data of another one instead of its own. */
    void copy(Database other) {
        log = new ArrayList<>();
        has = new BitSet();
        numbers = new TransactionRanges();
        lastWriters = new TreeMap<>();
        other.log.forEach(this::add);
        timeline = other.timeline;
        complete = 0;
        isItself();
    }

    /** Others know it by a name of its own from now on. */
    void isItself() {
        starts++;
        copies++;
        identity = name + "-" + copies;
    }

    /** Its disk is a copy of another server's, with what the others know that one by. */
    void copyWhole(Database other) {
        copy(other);
        identity = other.identity;
    }

    /** Whether others still know it by the name of the server whose disk was copied. */
    boolean isCopy() {
        return !identity.startsWith(name + "-");
    }

    void disconnect() {
        source = null;
    }

    @Override
    public String toString() {
        return name;
    }
}
