package dev.freno.server.topology;

import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides whether two sightings are one server, and whether two servers belong to one cluster.
 *
 * <p>No single value identifies a server. Some container images draw a new {@code server_id} at each start, a cloned
 * disk keeps the {@code server_uuid}, and a pod gets a new address, and in a Deployment also a new host name. So the
 * evidence that is needed depends on what else is known:
 *
 * <ul>
 *   <li>Two addresses lead to one server only if all values are equal: {@link #isSameServer}. Pods from one manifest
 *       agree in all their settings, so two addresses that answer at the same time also need {@link #isSameProcess}.
 *   <li>A server that freno meets without a link to the cluster needs the UUID, or the location and the history:
 *       {@link #isRestartOf}.
 *   <li>For a server that replicates within the cluster, less is enough to take the place of a server that no
 *       longer answers: {@link #replaces}.
 * </ul>
 *
 * <p>If the evidence does not suffice, the known server stays known, and holds jobs. Immutable.
 */
public final class ServerMatcher {
    /** The locations that several known servers report, as machines that are all named {@code localhost} do. */
    private final Set<String> sharedLocations = new HashSet<>();

    /** Creates the matcher of a cluster whose known servers have these identities. */
    public ServerMatcher(Collection<ServerIdentity> knownServers) {
        Set<String> locations = new HashSet<>();
        for (ServerIdentity server : knownServers) {
            if (!locations.add(server.location())) {
                sharedLocations.add(server.location());
            }
        }
    }

    /** Returns whether two sightings agree in their ids and their location. */
    public static boolean isSameServer(ServerIdentity one, ServerIdentity other) {
        return one.isKnown()
                && one.serverId().equals(other.serverId())
                && one.uuid().equals(other.uuid())
                && one.location().equals(other.location());
    }

    /** Returns whether two reports come from one server, which has not restarted between them. */
    public static boolean isSameProcess(ServerIdentity one, ServerIdentity other) {
        return isSameServer(one, other) && one.processMark().equals(other.processMark());
    }

    /** Returns whether two probes have reached one server, which can have several addresses. */
    static boolean isSameServer(ServerStatus one, ServerStatus other) {
        return !one.id().isEmpty()
                && one.id().equals(other.id())
                && one.machine().equals(other.machine());
    }

    /** Returns whether a probe has reached another MySQL or MariaDB server than the one that discovery has found. */
    public static boolean isOtherServer(ServerIdentity discovered, ServerStatus probed) {
        boolean hasId = probed.id().equals(discovered.uuid()) || probed.id().equals(discovered.serverId());
        return probed.timeline() == null
                && !probed.id().isEmpty()
                && !(hasId && discovered.location().startsWith(probed.machine()));
    }

    /** Returns whether a replication channel or a row of {@code SHOW REPLICAS} with these ids means a server. */
    public static boolean hasIds(ServerIdentity server, String serverId, String uuid) {
        boolean lacksUuid = server.uuid().isEmpty() || uuid.isEmpty();
        return server.isKnown()
                && (lacksUuid
                        ? server.serverId().equals(serverId)
                        : server.uuid().equals(uuid));
    }

    /** Returns whether a server has the data of an earlier one, rather than those of a new cluster. */
    public static boolean isSameCluster(ServerIdentity earlier, ServerIdentity later) {
        boolean sharesOrigin = !Collections.disjoint(earlier.origins(), later.origins())
                || later.origins().contains(earlier.location());
        return sharesOrigin && later.progress() >= earlier.progress() / 2;
    }

    /**
     * Returns whether a probe has reached another cluster than the previous probe of that address. A rebuilt replica has
     * a new id but the same replication source, and so belongs to the same cluster.
     */
    static boolean isOtherCluster(ServerStatus earlier, ServerStatus later) {
        if (later.id().isEmpty() || earlier.id().isEmpty() || later.id().equals(earlier.id())) {
            return false;
        }
        if (earlier.timeline() != null && later.timeline() != null) {
            return !later.timeline().cluster().equals(earlier.timeline().cluster());
        }
        return later.sources().stream()
                .noneMatch(channel -> earlier.sources().stream().anyMatch(former -> isSameSource(former, channel)));
    }

    private static boolean isSameSource(SourceChannel one, SourceChannel other) {
        return one.address().equals(other.address())
                || (!one.id().isEmpty() && one.id().equals(other.id()));
    }

    /** Returns whether a MySQL or MariaDB server is an earlier one with its data, even if its ids have changed. */
    public static boolean isRestartOf(ServerIdentity earlier, ServerIdentity later) {
        return isSameServer(earlier, later)
                || hasSameUuid(earlier, later)
                || (hasSameLocation(earlier, later) && isSameCluster(earlier, later));
    }

    /**
     * Returns whether a new member of the cluster takes the place of a known server that no longer answers at its
     * address: it is that server after a restart, or has been rebuilt on the same machine. Machines from one image can
     * share a host name, so on MySQL, whose UUID outlasts a restart, the location alone is not enough.
     */
    public boolean replaces(ServerIdentity known, ServerIdentity member) {
        boolean hasSameServerId = known.isKnown() && known.serverId().equals(member.serverId());
        return hasSameUuid(known, member)
                || (hasSameLocation(known, member)
                        && (hasSameServerId || (known.uuid().isEmpty() && hasOwnLocation(known))))
                || (hasSameServerId && known.uuid().isEmpty() && member.uuid().isEmpty());
    }

    /** Like {@link #replaces}, for a member that answers at the address of the known server, which is evidence, too. */
    public static boolean replacesAtSameAddress(ServerIdentity known, ServerIdentity member) {
        return hasSameUuid(known, member)
                || hasSameLocation(known, member)
                || known.serverId().equals(member.serverId());
    }

    /** Returns whether the location of a known server tells it apart from all other known servers. */
    public boolean hasOwnLocation(ServerIdentity known) {
        return !known.location().isEmpty() && !sharedLocations.contains(known.location());
    }

    /** Returns whether two sightings have one host name, port and data directory. */
    public static boolean hasSameLocation(ServerIdentity one, ServerIdentity other) {
        return !one.location().isEmpty() && one.location().equals(other.location());
    }

    private static boolean hasSameUuid(ServerIdentity one, ServerIdentity other) {
        return !one.uuid().isEmpty() && one.uuid().equals(other.uuid());
    }
}
