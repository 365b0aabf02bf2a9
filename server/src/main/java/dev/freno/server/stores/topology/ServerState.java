package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.store.InstanceKey;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The replication status that a server reports, in the same terms for MySQL, MariaDB and PostgreSQL.
 *
 * @param id the id by which replicas identify the server, such as {@code server_uuid}; empty if it has none
 * @param machine the host name that the server reports, which distinguishes two servers with one id; may be empty
 * @param sources the server's replication channels; none for a primary, or after {@code RESET REPLICA ALL}
 * @param applied the transactions that the server has applied; null if it has no source, or does not report them
 * @param hasOwnSignal whether the server's own lag value is better than its position, as on Amazon Aurora
 * @param note what may delay the replication, such as a stopped applier; null for nothing
 * @param refusal the kind of error if the status could not be read, with the reason in {@code note}; else null
 * @param term the timeline and role of a PostgreSQL server; null for MySQL and MariaDB
 * @param written a primary's position, if the same query returns it; null if that needs a position probe
 * @param view the server's view of its Galera cluster or replication group; null if it belongs to none
 * @param standbys the number of standbys that a PostgreSQL primary reports; 0 for all other servers
 */
public record ServerState(
        String id,
        String machine,
        List<Source> sources,
        @Nullable Position applied,
        boolean hasOwnSignal,
        @Nullable Note note,
        @Nullable FailureKind refusal,
        @Nullable Term term,
        @Nullable LatestWrite written,
        @Nullable View view,
        int standbys) {
    /** Creates the replication status of a server whose id is unique without its machine's host name. */
    public ServerState(
            String id,
            List<Source> sources,
            @Nullable Position applied,
            boolean hasOwnSignal,
            @Nullable Note note,
            @Nullable FailureKind refusal,
            @Nullable Term term,
            @Nullable LatestWrite written,
            @Nullable View view) {
        this(id, "", sources, applied, hasOwnSignal, note, refusal, term, written, view, 0);
    }

    /** Creates the status of a MySQL or MariaDB server that belongs to no cluster. */
    public ServerState(
            String id, List<Source> sources, @Nullable Position applied, boolean hasOwnSignal, @Nullable Note note) {
        this(id, sources, applied, hasOwnSignal, note, null, null, null, null);
    }

    public ServerState {
        sources = List.copyOf(sources);
    }

    /** Creates the status of a server that answered the probe with an error, such as a missing privilege. */
    public static ServerState refusing(String id, FailureKind refusal, Note why) {
        return new ServerState(id, List.of(), null, false, why, refusal, null, null, null);
    }

    /**
     * Converts the error of a failed replication status probe into a failed reading, for the metrics that need that
     * status.
     */
    public Failure refused(long atNanos) {
        return new Failure(
                Objects.requireNonNull(refusal, "it refuses"), Objects.requireNonNull(note, "it says why"), atNanos);
    }

    /** Returns a copy of this replication status with a newer applied position. */
    public ServerState at(Position latest) {
        return new ServerState(
                id, machine, sources, latest, hasOwnSignal, note, refusal, term, written, view, standbys);
    }

    /** Returns a copy of this replication status with the server's view of its Galera cluster or replication group. */
    public ServerState in(@Nullable View clusterView) {
        return new ServerState(
                id, machine, sources, applied, hasOwnSignal, note, refusal, term, written, clusterView, standbys);
    }

    /** Returns a copy of this replication status with the host name of the server's machine. */
    public ServerState on(String machineName) {
        return new ServerState(
                id, machineName, sources, applied, hasOwnSignal, note, refusal, term, written, view, standbys);
    }

    /** Returns a copy of this replication status with the number of standbys that the primary reports. */
    public ServerState feeding(int others) {
        return new ServerState(id, machine, sources, applied, hasOwnSignal, note, refusal, term, written, view, others);
    }

    /**
     * Returns the part of this replication status that stays valid while the server is unreachable. A node of a Galera
     * cluster or replication group keeps only its identity and its view of the cluster, because it may have left the
     * cluster since.
     */
    public ServerState whileUnreachable() {
        return view == null
                ? this
                : refusing(id, FailureKind.TIMEOUT, Note.of(FailureKind.TIMEOUT.text()))
                        .on(machine)
                        .in(view);
    }

    /** The identity of a server, which stays the same at each of its addresses. */
    public record ServerId(String id, String machine) {}

    public ServerId who() {
        return new ServerId(id, machine);
    }

    /** Returns whether both statuses come from one server, which can have several addresses. */
    public boolean isOfTheSameAs(ServerState other) {
        return !id.isEmpty() && who().equals(other.who());
    }

    /** Returns whether an id is a {@code server_uuid} of MySQL, rather than a {@code server_id} of MariaDB. */
    static boolean isUuid(String id) {
        return id.contains("-");
    }

    /** Returns whether a MySQL or MariaDB server has reported that it has no replication channel. */
    boolean isStandalone() {
        return sources.isEmpty() && refusal == null && term == null;
    }

    /** Returns this replication status without its channels, as it would be after {@code RESET REPLICA ALL}. */
    ServerState withoutSources() {
        return new ServerState(
                id, machine, List.of(), null, hasOwnSignal, null, refusal, term, written, view, standbys);
    }

    /** Returns the server's identity and replication channels, without the fields that change all the time. */
    ServerState withoutPosition() {
        return new ServerState(id, machine, sources, null, false, null, refusal, term, null, view, 0);
    }

    /**
     * Returns whether this server belongs to a different replicated database than the server that had its address
     * before. A rebuilt replica has a new server id but the same replication source, and so belongs to the same
     * database.
     */
    public boolean isOfAnotherDatabaseThan(ServerState before) {
        if (id.isEmpty() || before.id.isEmpty() || id.equals(before.id)) {
            return false;
        }
        return (term != null && before.term != null)
                ? !term.cluster.equals(before.term.cluster)
                : sources.stream()
                        .noneMatch(channel -> before.sources.stream()
                                .anyMatch(earlier -> earlier.address.equals(channel.address)
                                        || (!earlier.id.isEmpty() && earlier.id.equals(channel.id))));
    }

    /**
     * Returns whether the server is a node of the Galera cluster with this id. The id is recorded only for clusters
     * whose nodes do not report each other's addresses.
     */
    public boolean isIn(String clusterId) {
        return view != null && view.cluster.equals(clusterId);
    }

    public boolean leads() {
        return term != null && term.leads;
    }

    /**
     * A Galera cluster or a replication group, as one of its nodes reports it.
     *
     * @param size the number of members, including this node; 0 if the node has left the cluster and accepts no writes
     * @param arbitrators the number of members without data, such as {@code garbd}
     * @param cluster the cluster's id if its nodes do not report each other's addresses; otherwise empty
     * @param node this node's id within the cluster, which is the same at each of the node's addresses
     */
    public record View(int size, int arbitrators, String cluster, String node) {
        public static final View OUTSIDE = new View(0);

        /** Creates the view of a node that reports the addresses of the other nodes. */
        public View(int size) {
            this(size, 0, "", "");
        }

        /** Returns the number of cluster members that hold data, which excludes arbitrators such as {@code garbd}. */
        public int nodes() {
            return size - arbitrators;
        }
    }

    /**
     * The timeline and role of a PostgreSQL server. Of several primaries, the one on the highest timeline is the
     * present one, because each promotion starts a new timeline.
     *
     * @param leads whether the server is a primary, that is, not in recovery
     * @param number the timeline that a primary writes, or that a standby replays
     * @param cluster the system identifier; timelines can be compared only within one cluster
     */
    public record Term(boolean leads, long number, String cluster) {
        /** Returns whether a standby on this timeline can have received its WAL from the other server. */
        boolean canFollow(Term other) {
            return cluster.equals(other.cluster) && (!other.leads || number <= other.number);
        }
    }

    /**
     * A replication channel of a replica.
     *
     * @param address the source's address as the replica has it, which need not be the address that freno uses
     * @param id the source's {@link ServerState#id}; empty if the replica does not report it
     * @param isConnected false if the channel was never started, or was cleared by {@code RESET REPLICA}
     * @param isReceiving whether the channel is connected now; only then is {@code id} sure to be up to date
     */
    public record Source(InstanceKey address, String id, boolean isConnected, boolean isReceiving) {
        /** Creates a channel that is either connected now, or was never started. */
        public Source(InstanceKey address, String id, boolean isConnected) {
            this(address, id, isConnected, isConnected);
        }

        /**
         * Returns whether the replica is connected to a different server than the one that freno reaches at the same
         * address. That happens when a virtual IP address moves while old connections stay open. Two nodes of one
         * cluster do not count as different servers.
         *
         * @param reached the status of the server that freno reaches at the address
         */
        public boolean isAnotherThan(ServerState reached) {
            // A server_uuid of MySQL cannot be compared with a server_id of MariaDB.
            return isReceiving
                    && reached.view == null
                    && !id.isEmpty()
                    && !reached.id.isEmpty()
                    && isUuid(id) == isUuid(reached.id)
                    && !id.equals(reached.id);
        }
    }
}
