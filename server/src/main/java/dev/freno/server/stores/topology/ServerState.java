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
 * What a server says of its replication.
 *
 * @param id by which those who follow it name it, beside its address; empty for none
 * @param machine where it runs, as it says itself; empty where no two servers have the same {@code id}
 * @param sources whom it follows; none for a primary, and for a replica that has lost its replication
 * @param applied how far it has come; null if it does not tell, or follows nobody
 * @param hasOwnSignal whether it knows better than its position how far behind it is
 * @param note what may hold it up; null for nothing
 * @param refusal why it does not tell whom it follows, with the reason as {@code note}; null if it does
 * @param term of a server that knows by itself whether it leads; null where that shows only in who follows whom
 * @param written what it tells as a primary, where one answer has all of that; null where it has to be asked
 * @param view what it says of the cluster in which all replicate to each other; null for none, or where it does not
 *     tell
 * @param standbys how many servers it feeds, if it knows that by itself; else 0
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
    /** Of a server whose {@code id} is its own alone. */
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

    /** Of a server that does not know whether it leads. */
    public ServerState(
            String id, List<Source> sources, @Nullable Position applied, boolean hasOwnSignal, @Nullable Note note) {
        this(id, sources, applied, hasOwnSignal, note, null, null, null, null);
    }

    public ServerState {
        sources = List.copyOf(sources);
    }

    /** Of a server that does not tell whom it follows, and why. */
    public static ServerState refusing(String id, FailureKind refusal, Note why) {
        return new ServerState(id, List.of(), null, false, why, refusal, null, null, null);
    }

    /** Why it does not tell whom it follows, as a reading of each metric for which it has to. */
    public Failure refused(long atNanos) {
        return new Failure(
                Objects.requireNonNull(refusal, "it refuses"), Objects.requireNonNull(note, "it says why"), atNanos);
    }

    /** The same server, which has come this far since. */
    public ServerState at(Position latest) {
        return new ServerState(
                id, machine, sources, latest, hasOwnSignal, note, refusal, term, written, view, standbys);
    }

    /** The same server, which says this of its cluster. */
    public ServerState in(@Nullable View told) {
        return new ServerState(
                id, machine, sources, applied, hasOwnSignal, note, refusal, term, written, told, standbys);
    }

    /** The same server, which says that it runs there. */
    public ServerState on(String where) {
        return new ServerState(id, where, sources, applied, hasOwnSignal, note, refusal, term, written, view, standbys);
    }

    /** The same server, which feeds so many others. */
    public ServerState feeding(int others) {
        return new ServerState(id, machine, sources, applied, hasOwnSignal, note, refusal, term, written, view, others);
    }

    /** What still counts when it does not answer any more: a node of a cluster may have left the others since. */
    public ServerState whileUnreachable() {
        return view == null
                ? this
                : refusing(id, FailureKind.TIMEOUT, Note.of(FailureKind.TIMEOUT.text()))
                        .on(machine)
                        .in(view);
    }

    /** Who a server is, whatever its address. */
    public record ServerId(String id, String machine) {}

    public ServerId who() {
        return new ServerId(id, machine);
    }

    /** Whether both are of one server, which can have several addresses. */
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

    /** Returns this status as it would be after {@code RESET REPLICA ALL}. */
    ServerState withoutSources() {
        return new ServerState(
                id, machine, List.of(), null, hasOwnSignal, null, refusal, term, written, view, standbys);
    }

    /** Returns the server's identity and replication channels, without the fields that change all the time. */
    ServerState withoutPosition() {
        return new ServerState(id, machine, sources, null, false, null, refusal, term, null, view, 0);
    }

    /** Whether this is another server than the one before it at its address, and none that follows the same primary. */
    public boolean isOfAnotherDatabaseThan(ServerState before) {
        if (id.isEmpty() || before.id.isEmpty() || id.equals(before.id)) {
            return false;
        }
        return (term != null && before.term != null)
                ? !term.cluster.equals(before.term.cluster)
                : sources.stream()
                        .noneMatch(mine -> before.sources.stream()
                                .anyMatch(its -> its.address.equals(mine.address)
                                        || (!its.id.isEmpty() && its.id.equals(mine.id))));
    }

    /** Whether it takes part in this cluster, whose nodes do not say where the others are. */
    public boolean isIn(String nameless) {
        return view != null && view.cluster.equals(nameless);
    }

    public boolean leads() {
        return term != null && term.leads;
    }

    /**
     * The nodes of a cluster that replicate to each other, as one of them sees them.
     *
     * @param size how many they are with itself; 0 if it takes no part, and no writes either
     * @param arbitrators how many of them have no data
     * @param cluster what all of them call their cluster, where they do not say at which addresses they are; empty
     *     where they do
     * @param node what this one is called in it, by which address whatever it is asked
     */
    public record View(int size, int arbitrators, String cluster, String node) {
        public static final View OUTSIDE = new View(0);

        /** Of a node that says at which addresses the others are. */
        public View(int size) {
            this(size, 0, "", "");
        }

        /** How many have data. */
        public int nodes() {
            return size - arbitrators;
        }
    }

    /**
     * Who writes: of several servers that lead, the one of the highest term. The others have not noticed yet that they
     * were replaced.
     *
     * @param number of one that follows, that of the leader from which it has what it has
     * @param cluster within which numbers can be compared: servers of one origin have the same
     */
    public record Term(boolean leads, long number, String cluster) {
        /** Whether a server of this term can have what it has from one of that term. */
        boolean canFollow(Term other) {
            return cluster.equals(other.cluster) && (!other.leads || number <= other.number);
        }
    }

    /**
     * A server that another one follows.
     *
     * @param address as the follower knows it
     * @param id the {@link ServerState#id} of that server; empty if it is not known
     * @param isConnected whether anything was ever to come from it: a channel that was set up and never used does not
     *     count
     * @param isReceiving whether there is a connection to it now, so that {@code id} is that of the server behind it
     */
    public record Source(InstanceKey address, String id, boolean isConnected, boolean isReceiving) {
        /** One that has a connection if anything was ever to come from it. */
        public Source(InstanceKey address, String id, boolean isConnected) {
            this(address, id, isConnected, isConnected);
        }

        /**
         * Whether freno reaches another server at this address than the follower does: an address can move to another
         * server while connections stay with the old one. Nodes of a cluster have the same changes, whichever answers.
         *
         * @param reached what the server says that freno reaches there
         */
        public boolean isAnotherThan(ServerState reached) {
            // MySQL's UUIDs cannot be compared with the numbers that MariaDB has.
            return isReceiving
                    && reached.view == null
                    && !id.isEmpty()
                    && !reached.id.isEmpty()
                    && isUuid(id) == isUuid(reached.id)
                    && !id.equals(reached.id);
        }
    }
}
