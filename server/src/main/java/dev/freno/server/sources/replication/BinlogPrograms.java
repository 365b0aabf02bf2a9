package dev.freno.server.sources.replication;

import dev.freno.server.sources.replication.MySqlReport.DumpThread;
import dev.freno.server.sources.replication.MySqlReport.ListedReplica;
import dev.freno.server.sources.replication.MySqlReport.OtherSession;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Decides which rows of {@code SHOW REPLICAS} belong to programs that read the binary log, such as gh-ost.
 *
 * <p>A replica opens exactly one connection to its source, whereas a program also runs SQL there. So a dump thread is a
 * program's if its account is {@linkplain ClientSessions at work} from the same host, the server has a
 * {@linkplain GhostChangelogLookup changelog table of gh-ost}, and no known replica uses that account. The server
 * does not report which thread belongs to which row, so the numbers must agree: one unexplained thread is enough to
 * leave all unknown rows in doubt.
 *
 * @param source the report of the server whose binary log is read
 * @param replicaAccounts the accounts in the replication channels of the known replicas
 */
record BinlogPrograms(MySqlReport source, Set<String> replicaAccounts) {
    private static final Pattern CLIENT_ADDRESS = Pattern.compile("localhost|[\\d.]+|.*:.*");

    /**
     * Returns the rows that are programs.
     *
     * @param unknown all rows that belong to no known server, including those that an operator has left out
     */
    List<ListedReplica> findAmong(List<ListedReplica> unknown) {
        List<ListedReplica> candidates =
                unknown.stream().filter(this::mayBeProgram).toList();
        long programThreads = source.readers().stream().filter(this::isProgram).count();
        // A reader such as Debezium has no row, and its second session is idle.
        long otherThreads = source.readers().stream()
                .filter(thread -> thread.otherSession() == OtherSession.NONE || replicaAccounts.contains(thread.user()))
                .count();
        boolean doNumbersAgree = programThreads >= candidates.size()
                && otherThreads <= source.listedReplicas().size() - candidates.size();
        return unknown.stream()
                .filter(row -> (doNumbersAgree && candidates.contains(row)) || isGhost(row))
                .toList();
    }

    /**
     * Returns whether a row has the default id of gh-ost, and the process list does not contradict that. With this id,
     * gh-ost may also use the account of the replicas.
     */
    boolean isGhost(ListedReplica row) {
        return row.hasGhostDefaults()
                && !isListedAtClientAddress(row)
                && (source.readers().isEmpty()
                        || source.readers().stream().anyMatch(thread -> thread.otherSession() != OtherSession.NONE));
    }

    private boolean isProgram(DumpThread thread) {
        return thread.otherSession().isWorking() && !replicaAccounts.contains(thread.user());
    }

    /**
     * A program registers with the name of its machine. For a replica without {@code report_host}, MySQL lists no host,
     * and MariaDB lists the client address of the dump thread.
     */
    private boolean mayBeProgram(ListedReplica row) {
        List<DumpThread> fromThatHost = findThreadsFrom(row.host());
        return !row.host().isEmpty()
                && !isListedAtClientAddress(row)
                && (fromThatHost.isEmpty() || fromThatHost.stream().anyMatch(this::isProgram));
    }

    private boolean isListedAtClientAddress(ListedReplica row) {
        return CLIENT_ADDRESS.matcher(row.host()).matches()
                && !findThreadsFrom(row.host()).isEmpty();
    }

    private List<DumpThread> findThreadsFrom(String host) {
        return source.readers().stream()
                .filter(thread -> thread.host().equals(host))
                .toList();
    }
}
