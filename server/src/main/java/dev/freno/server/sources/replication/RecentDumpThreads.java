package dev.freno.server.sources.replication;

import dev.freno.core.time.TimeSource;
import dev.freno.server.sources.replication.MySqlReport.DumpThread;
import dev.freno.server.sources.replication.MySqlReport.ListedReplica;
import dev.freno.server.sources.replication.MySqlReport.OtherSession;
import dev.freno.server.topology.ServerIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Spares discovery a long process list in each round: with 4,000 connections, that list has 300 kB. The binlog dump
 * threads of a server are reused while {@code SHOW REPLICAS} is unchanged, and the more sessions the server has, the longer.
 * One instance per store. Thread-safe.
 */
final class RecentDumpThreads {
    /** Limits a server's list to about 8 kB a second. A list of up to 100 sessions is read in each round. */
    private static final Duration REUSE_PER_SESSION = Duration.ofMillis(10);

    /** Only the process list shows a replica that has the {@code server_id} of another one. */
    private static final Duration MAX_REUSE = Duration.ofMinutes(1);

    /**
     * The readers of a server's binary log.
     *
     * @param replicas the rows of {@code SHOW REPLICAS}; null if the account may not list them
     * @param connectedReplicas MariaDB's {@code Slaves_connected}; -1 on MySQL
     * @param seesOtherAccounts whether the process list had sessions of other accounts, as it does with {@code PROCESS}
     */
    record BinlogReaders(
            @Nullable List<ListedReplica> replicas,
            int connectedReplicas,
            List<DumpThread> threads,
            boolean seesOtherAccounts) {}

    private record Entry(BinlogReaders readers, long expiresNanos) {}

    private final TimeSource moments;
    private final Map<ServerIdentity, Entry> entries = new HashMap<>();

    /** For the location of each server, the dump threads whose client has been seen at work in a schema. */
    private final Map<String, Set<String>> threadsOfPrograms = new HashMap<>();

    RecentDumpThreads(TimeSource moments) {
        this.moments = moments;
    }

    /** Returns the readers that this server had recently; null if the process list must be read. */
    synchronized @Nullable BinlogReaders find(ServerIdentity server) {
        Entry entry = entries.get(server);
        return entry == null || moments.now().nanos() >= entry.expiresNanos ? null : entry.readers;
    }

    /**
     * Keeps the readers if each thread has a row in {@code SHOW REPLICAS}. A further thread may be a hidden replica, which
     * stops jobs, so its end must be noticed at once.
     *
     * @param sessionCount the number of rows in the process list
     */
    synchronized void record(ServerIdentity server, BinlogReaders readers, int sessionCount) {
        long nowNanos = moments.now().nanos();
        entries.values().removeIf(entry -> nowNanos >= entry.expiresNanos);
        if (readers.replicas == null || readers.replicas.size() != readers.threads.size()) {
            entries.remove(server);
            return;
        }
        long reuseNanos = Math.min(sessionCount * REUSE_PER_SESSION.toNanos(), MAX_REUSE.toNanos());
        entries.put(server, new Entry(readers, nowNanos + reuseNanos));
    }

    /**
     * Returns the threads with the sessions in a schema that their clients have had earlier. When gh-ost is aborted, its
     * other sessions end at once, but an idle server keeps the dump thread until the next writes.
     */
    synchronized List<DumpThread> recallSessionsInSchemas(ServerIdentity server, List<DumpThread> threads) {
        Set<String> before = threadsOfPrograms.getOrDefault(server.location(), Set.of());
        Set<String> latest = new HashSet<>();
        List<DumpThread> recalled = new ArrayList<>();
        for (DumpThread thread : threads) {
            String key = thread.keyOn(server);
            if (thread.otherSession() == OtherSession.WORKING_IN_SCHEMA || before.contains(key)) {
                latest.add(key);
                recalled.add(thread.withOtherSession(OtherSession.WORKING_IN_SCHEMA));
            } else {
                recalled.add(thread);
            }
        }
        threadsOfPrograms.put(server.location(), latest);
        threadsOfPrograms.values().removeIf(Set::isEmpty);
        return List.copyOf(recalled);
    }

    /** Makes the next round read each process list. */
    synchronized void clear() {
        entries.clear();
    }
}
