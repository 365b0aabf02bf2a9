package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Database.Health;
import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The servers of one store, and the jobs that write to its primary. Knows by how much each server is truly behind. */
final class World {
    static final long MILLI = 1_000_000;

    /** An address that always leads to the primary, or soon does again. */
    static final InstanceKey SERVICE = new InstanceKey("primary", Database.PORT);

    final Dialect dialect;
    final Scheduler turns;
    final EventLog story;
    final RandomGenerator random;
    final List<Database> servers = new ArrayList<>();
    /** Which server is at each address. */
    final Map<InstanceKey, Database> addresses = new HashMap<>();

    /** Whether replicas know the primary by {@link #SERVICE}. */
    final boolean hasService;

    /** Whether servers may return, be detached or be copied in such a way that they look like what they are not. */
    final boolean isAmbiguous;

    /** The primary of another cluster, and its replica, which the store lists, too; empty if there are none. */
    final List<Database> neighbours = new ArrayList<>();

    /** Whether the first two servers always follow each other, and take turns as the primary. */
    boolean hasPair;

    /** To which the jobs write. */
    Database primary;

    /** Since when. */
    long promotedNanos;

    /** Since when the primary has something that it did not write while it was the primary. */
    private final Map<Write, Long> publishedNanos = new HashMap<>();

    private final Replication replication;

    /** Whether nothing goes wrong at present: answers come in time. */
    boolean isCalm = true;

    /** What went wrong at last. */
    String trouble = "the start";

    private int writes;
    private long newestTimeline = 1;

    World(Dialect dialect, int size, boolean isAmbiguous, Scheduler turns, EventLog story, RandomGenerator random) {
        this.dialect = dialect;
        this.turns = turns;
        this.story = story;
        this.random = random;
        this.isAmbiguous = isAmbiguous;
        this.replication = new Replication(this);
        this.hasService = random.nextInt(4) == 0;
        for (int i = 1; i <= size; i++) {
            Database server = new Database(i);
            servers.add(server);
            addresses.put(server.address, server);
        }
        primary = servers.getFirst();
        primary.isReadOnly = false;
        addresses.put(SERVICE, primary);
        servers.stream().filter(server -> server != primary).forEach(server -> follow(server, primary));
        if (isAmbiguous && random.nextInt(3) == 0) {
            addNeighbours();
        }
        tick();
    }

    private void addNeighbours() {
        tell("another cluster is in the store");
        for (int i = 8; i <= 9; i++) {
            Database server = new Database(i);
            server.cluster = "another";
            neighbours.add(server);
            addresses.put(server.address, server);
        }
        neighbours.getFirst().isReadOnly = false;
        neighbours.getLast().follows = neighbours.getFirst().address;
    }

    void tell(String sentence) {
        story.tell(turns.nowNanos(), () -> sentence);
    }

    /** Jobs write, and replicas apply, every few milliseconds. */
    private void tick() {
        if (primary.isRunning() && !primary.isReadOnly && random.nextInt(3) > 0) {
            // Two primaries need a replication domain each, as the manuals of MariaDB and the node say.
            write(primary, hasPair ? primary.name.substring(2) : random.nextInt(4) == 0 ? "1" : "0");
        }
        if (!neighbours.isEmpty()) {
            write(neighbours.getFirst(), "8");
            neighbours.forEach(replication::step);
        }
        for (Database server : servers) {
            replication.step(server);
            if (server.isReachable()) {
                server.reachedNanos = Math.min(server.reachedNanos, turns.nowNanos());
            } else {
                server.silentNanos = turns.nowNanos();
            }
        }
        turns.in((2 + random.nextInt(16)) * MILLI, this::tick);
    }

    private void write(Database server, String domain) {
        server.add(new Write(
                writes++, domain, dialect.writer(server, domain), dialect.number(server, domain), turns.nowNanos()));
    }

    void fail(Database server, Health how) {
        server.health = how;
        tell(server
                + switch (how) {
                    case STOPPED -> " stops";
                    case FROZEN -> " freezes";
                    case DEAD -> " loses its machine";
                    case RUNNING -> throw new IllegalArgumentException("that is no failure");
                });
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
        tell(server + " is back");
    }

    /** Has a server follow another one from now on, or none. */
    void follow(Database server, @Nullable Database source) {
        server.disconnect();
        server.isDetached = false;
        server.lastSource = source == null ? null : server.lastSource;
        server.ledNanos = server.follows == null ? turns.nowNanos() : server.ledNanos;
        server.follows = source == null ? null : source == primary && hasService ? SERVICE : source.address;
    }

    /** The primary gets something from the other one of a pair: what was lost with that one until now. */
    void publish(Write write) {
        publishedNanos.put(write, turns.nowNanos());
    }

    /** The jobs write to this one from now on. */
    void promote(Database next) {
        next.isReadOnly = false;
        // The shared archive shows which numbers are taken: two histories with the same number look the same.
        next.timeline = ++newestTimeline;
        // No other server can have missed what only this one had.
        next.log.stream().filter(write -> !primary.has.get(write.place())).forEach(this::publish);
        for (Database server : servers) {
            server.complete = 0;
            server.reachedNanos = server.isReachable() ? turns.nowNanos() : Long.MAX_VALUE;
        }
        primary = next;
        promotedNanos = turns.nowNanos();
    }

    /** For how long a server has lacked something that the primary has; 0 if it lacks nothing. */
    long lagNanos(Database server) {
        if (server == primary) {
            return 0;
        }
        while (server.complete < primary.log.size()
                && server.has.get(primary.log.get(server.complete).place())) {
            server.complete++;
        }
        if (server.complete == primary.log.size()) {
            return 0;
        }
        Write missing = primary.log.get(server.complete);
        return turns.nowNanos() - publishedNanos.getOrDefault(missing, missing.atNanos());
    }
}
