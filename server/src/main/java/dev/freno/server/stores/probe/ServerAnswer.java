package dev.freno.server.stores.probe;

import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.probe.ServerSession.Follower;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of a {@link ProbeRequest}. */
public sealed interface ServerAnswer {
    record Replication(ServerState state) implements ServerAnswer {}

    record PrimaryPosition(LatestWrite written) implements ServerAnswer {}

    /**
     * The result of probing a metric.
     *
     * @param reading null if one probe gives no reading, such as the first of the two samples that a rate needs
     */
    record Metric(@Nullable Reading reading) implements ServerAnswer {}

    record MetricOfFollowers(Map<InstanceKey, Follower> followers) implements ServerAnswer {}

    /** Runs a probe on a session, and blocks until the server has answered. */
    static ServerAnswer to(ProbeRequest request, ServerSession session, long askedNanos) throws ServerException {
        return switch (request.subject()) {
            case REPLICATION -> new Replication(session.readReplicationState());
            case PRIMARY_POSITION -> new PrimaryPosition(session.readLatestWrite());
            case METRIC -> new Metric(session.ask(request.metric(), askedNanos));
            case METRIC_OF_FOLLOWERS -> new MetricOfFollowers(session.followers(request.metric(), askedNanos));
            case CONNECT_AGAIN -> throw new IllegalArgumentException("nothing to ask: " + request);
        };
    }
}
