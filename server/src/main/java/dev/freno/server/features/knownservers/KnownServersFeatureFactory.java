package dev.freno.server.features.knownservers;

import dev.freno.server.config.AccessLevel;
import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.FeatureFactory;
import dev.freno.server.features.NodeFeature;
import dev.freno.server.http.nodes.ForwardedRequest;
import dev.freno.server.http.nodes.PeerQueryClient.PeerReply;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.wire.HttpAnswer;
import dev.freno.server.net.BackgroundWorker;
import dev.freno.server.net.JsonFields;
import dev.freno.server.net.JsonWritable;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.sources.replication.ReplicationDiscovery;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The feature that serves this node's known servers, and imports those of the other nodes after the start. */
public final class KnownServersFeatureFactory implements FeatureFactory {
    @Override
    public NodeFeature createFeature(FeatureContext node) {
        return new KnownServersFeature(node);
    }

    private static final class KnownServersFeature implements NodeFeature {
        private static final Logger LOG = LoggerFactory.getLogger(KnownServersFeature.class);

        private static final String PATH = "/known-servers";
        private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

        /**
         * The time after a node's start during which the node imports database servers. A member that appears later may
         * still list retired servers, and importing retired servers would stop all jobs.
         */
        private static final Duration IMPORT_PERIOD = Duration.ofMinutes(2);

        private final FeatureContext node;
        private final BackgroundWorker worker;
        private final long startNanos;

        /** Only the worker's thread uses this set. */
        private final Set<FinishedImport> finished = new HashSet<>();

        private record FinishedImport(String member, ReplicationDiscovery discovery) {}

        KnownServersFeature(FeatureContext node) {
            this.node = node;
            this.worker =
                    new BackgroundWorker("freno-known-servers", node.parts().moments());
            this.startNanos = node.parts().moments().now().nanos();
        }

        @Override
        public void addRoutes(RouteTable routes) {
            routes.addLargeResponseRoute(PATH, AccessLevel.OBSERVE, call -> exportAllStores());
        }

        private HttpAnswer exportAllStores() {
            JsonWriter json = JsonWriter.startObject();
            for (ReplicationDiscovery discovery : node.discoveries().get()) {
                JsonWritable servers = discovery.exportKnownServers();
                if (servers != null) {
                    json.putRecord(discovery.storeKey().toString(), servers);
                }
            }
            return HttpAnswer.json(json);
        }

        @Override
        public void start() {
            worker.executeAfter(RETRY_INTERVAL, this::importFromOtherMembers);
        }

        private void importFromOtherMembers() {
            if (node.parts().moments().now().nanos() - startNanos < IMPORT_PERIOD.toNanos()) {
                worker.executeAfter(RETRY_INTERVAL, this::importFromOtherMembers);
            }
            if (node.discoveries().get().isEmpty()) {
                return;
            }
            List<PeerReply> replies = node.http()
                    .peerQueryClient()
                    .queryNodes(
                            ForwardedRequest.ownQuery(PATH),
                            member -> !findPendingImports(member.name()).isEmpty())
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
            for (PeerReply reply : replies) {
                if (reply instanceof PeerReply.Answered answer) {
                    importFrom(answer);
                }
            }
        }

        private List<ReplicationDiscovery> findPendingImports(String member) {
            return node.discoveries().get().stream()
                    .filter(discovery -> !finished.contains(new FinishedImport(member, discovery)))
                    .toList();
        }

        private void importFrom(PeerReply.Answered answer) {
            String member = answer.member().name();
            try {
                JsonFields stores = JsonFields.parse(answer.body().getBytes());
                for (ReplicationDiscovery discovery : findPendingImports(member)) {
                    String store = discovery.storeKey().toString();
                    if (stores.hasField(store) && discovery.importKnownServers(stores.getObject(store))) {
                        finished.add(new FinishedImport(member, discovery));
                    }
                }
            } catch (IOException | IllegalArgumentException unreadable) {
                LOG.warn("cannot read the known servers of {}: {}", member, unreadable.getMessage());
                findPendingImports(member).forEach(discovery -> finished.add(new FinishedImport(member, discovery)));
            }
        }

        @Override
        public void stop() {
            worker.close(Duration.ZERO);
        }
    }
}
