package dev.freno.server.stores.servers;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.HostSighting;
import dev.freno.server.sources.HostSighting.State;
import dev.freno.server.stores.check.StoreReadings;
import dev.freno.server.topology.ServerStatus;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes the probes of a host for host discovery, which decides whether a host that its inventory omits stays in the
 * store. Sends no query of its own. Guarded by the store's lock.
 */
public record HostSightings(ProbedServers servers, StoreReadings readings) {
    public HostSighting describe(InstanceKey host) {
        ProbedServer server = servers.probedServers().get(host);
        if (server == null) {
            return new HostSighting(State.UNREACHABLE);
        }
        Failure failure = server.connectionFailure();
        if (failure != null) {
            return new HostSighting(classifyConnectionFailure(failure));
        }
        ServerStatus status = server.replicationStatus();
        if (status == null || status.refusal() != null) {
            return new HostSighting(classifyReading(readings.findMainReading(host)));
        }
        boolean takesPartInReplication = !status.sources().isEmpty()
                || status.view() != null
                || status.prefersReportedLag()
                || (status.timeline() != null && !status.isPostgresPrimary())
                || servers.roles().upstreamServers().contains(host);
        return new HostSighting(
                takesPartInReplication || isReplacedByPromotion(status) ? State.MEASURED : State.DETACHED,
                findLineage(status));
    }

    /**
     * Returns whether another PostgreSQL server of the cluster is on a later timeline. A former primary that still runs accepts
     * writes, which are lost. In contrast, a standby that was promoted to be a separate copy has the latest timeline.
     */
    private boolean isReplacedByPromotion(ServerStatus status) {
        ServerStatus.Timeline own = status.timeline();
        return own != null
                && servers.probedServers().values().stream()
                        .flatMap(other -> Stream.ofNullable(other.replicationStatus()))
                        .flatMap(other -> Stream.ofNullable(other.timeline()))
                        .anyMatch(other -> other.cluster().equals(own.cluster()) && other.number() > own.number());
    }

    private static State classifyConnectionFailure(Failure failure) {
        if (failure.cause() == KnownProblem.NO_CONNECTION_LEFT || failure.kind() == ProbeFailureKind.BARRED) {
            return State.UNKNOWN;
        }
        return failure.kind().isLoginRefused() ? State.UNREADABLE : State.UNREACHABLE;
    }

    /** A store with a query of its own, such as a heartbeat, does not read the replication status. */
    private static State classifyReading(@Nullable MetricReading reading) {
        return switch (reading) {
            case null -> State.UNKNOWN;
            case Failure failed when failed.kind() == ProbeFailureKind.NOT_A_REPLICA -> State.DETACHED;
            case Failure failed
            when failed.kind() == ProbeFailureKind.QUERY || failed.kind().isLoginRefused() -> State.UNREADABLE;
            case Failure _, MetricReading.Value _ -> State.MEASURED;
        };
    }

    /** Unrelated MariaDB servers often have the same {@code server_id}, so a host name or an address goes with it. */
    private static Set<String> findLineage(ServerStatus status) {
        Set<String> lineage = new HashSet<>();
        if (status.timeline() != null) {
            lineage.add(status.timeline().cluster());
            return lineage;
        }
        if (!status.id().isEmpty()) {
            lineage.add(ServerStatus.isUuid(status.id()) ? status.id() : status.id() + "@" + status.machine());
        }
        for (ServerStatus.SourceChannel source : status.sources()) {
            lineage.add(ServerStatus.isUuid(source.id()) ? source.id() : source.id() + "@" + source.address());
        }
        return lineage;
    }
}
