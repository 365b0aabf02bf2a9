package dev.freno.server.sources;

import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * What host discovery by replication has found about a store.
 *
 * @param hosts the hosts of the last round. After a reload, the store can also have hosts of its former list
 * @param replicas the hosts that freno has logged in to, and that were replicas when they last answered
 * @param problems the reasons why the hosts may be incomplete; each one refuses checks
 * @param assumedPrimary the server that the store treats as if {@code Primary} named it, because its replication status
 *     cannot be read or names an ignored source; otherwise null
 * @param forgotten the servers that an operator has retired. One that a replication channel still names counts as
 *     skipped
 * @param expired the names of the servers that this round has forgotten because of {@code ForgetAfterSeconds}
 * @param serversByHost the server that has last answered discovery at each host. A probe that is connected to another
 *     server must not be trusted
 * @param standbys the names of the PostgreSQL standbys, which the store's probes update and discovery saves
 */
public record ReplicationFindings(
        Set<InstanceKey> hosts,
        List<InstanceKey> replicas,
        List<Problem> problems,
        @Nullable InstanceKey assumedPrimary,
        Set<InstanceKey> forgotten,
        List<String> expired,
        Map<InstanceKey, ServerIdentity> serversByHost,
        AtomicReference<KnownStandbys> standbys) {
    /** The name with which a store's {@code IgnoreHosts} accepts that the other nodes of a Galera cluster are unwatched. */
    public static final InstanceKey GALERA_NODES = new InstanceKey("galera-nodes", InstanceKey.NO_PORT);

    /** The name under which an operator skips or forgets the replicas that freno could count, but not list. */
    public static final InstanceKey UNLISTED_REPLICAS = new InstanceKey("unlisted-replicas", InstanceKey.NO_PORT);

    /** With a {@code server_id}, the name under which an operator skips or forgets a server without an address. */
    public static final String SERVER_ID_PREFIX = "server-id-";

    public ReplicationFindings {
        hosts = Set.copyOf(hosts);
        replicas = List.copyOf(replicas);
        problems = List.copyOf(problems);
        forgotten = Set.copyOf(forgotten);
        expired = List.copyOf(expired);
        serversByHost = Map.copyOf(serversByHost);
    }

    /** Returns the hosts that lead to another server than in the earlier findings. */
    public List<InstanceKey> findMovedHosts(ReplicationFindings earlier) {
        return serversByHost.entrySet().stream()
                .filter(host -> !ServerMatcher.isSameProcess(
                        host.getValue(), earlier.serversByHost.getOrDefault(host.getKey(), host.getValue())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * A reason why a replica may be unwatched.
     *
     * @param host the server that freno cannot log in to, or else the source whose replicas freno cannot find
     * @param text a sentence with the cause and the remedy, without a final full stop
     * @param grant the statement that solves the problem, to which the text leads up; empty if there is none
     * @param isSkippable whether skipping the host ends the refusal
     * @param cause null for a server that does not answer, for which the usual advice applies
     */
    public record Problem(
            InstanceKey host,
            ProbeFailureKind kind,
            String text,
            String grant,
            boolean isSkippable,
            @Nullable KnownProblem cause) {
        /** Creates a problem whose text has the remedy. */
        public Problem(InstanceKey host, ProbeFailureKind kind, String text, String grant, boolean isSkippable) {
            this(host, kind, text, grant, isSkippable, KnownProblem.UNWATCHABLE_REPLICA);
        }

        /**
         * Returns the problem as the failed reading of its host.
         *
         * @param isLeftOut whether an operator has skipped or ignored the host
         */
        public HostReading toHostReading(boolean isLeftOut, long nowNanos) {
            return new HostReading(
                    host,
                    isLeftOut && isSkippable ? HostStatus.SKIPPED : HostStatus.COUNTED,
                    nowNanos,
                    new MetricReading.Failure(kind, new ReadingExplanation(describe(), cause), nowNanos));
        }

        /** Returns whether the unwatched servers are the nodes of a Galera cluster, which are no replicas. */
        public boolean isAboutGaleraNodes() {
            return kind == ProbeFailureKind.NOT_A_REPLICA;
        }

        /** Returns the text and the {@code GRANT} in one line. */
        public String describe() {
            return grant.isEmpty() ? text : text + ": " + grant;
        }

        /** Returns the text, and the {@code GRANT} on a line of its own, ready to paste. */
        public String describeForTerminal() {
            return grant.isEmpty() ? text : text + ":\n  " + grant + ";";
        }
    }
}
