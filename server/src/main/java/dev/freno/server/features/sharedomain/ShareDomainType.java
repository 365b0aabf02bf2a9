package dev.freno.server.features.sharedomain;

import dev.freno.server.config.GroupSettings;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.WebTls;
import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import dev.freno.server.group.NodeTls;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.net.HttpFetcher;

/**
 * The feature that refuses writes to a store while another freno group with the same {@code ShareDomain} setting, such
 * as the group in another data center, reports the store as unhealthy.
 */
public final class ShareDomainType implements FeatureType {
    @Override
    public Feature make(Node node) {
        NodeConfig config = node.parts().config();
        boolean shares = config.group() instanceof GroupSettings.MySqlBackend
                && !config.identity().shareDomain().isEmpty();
        return shares ? new ShareDomain(node) : new Feature() {};
    }

    /** Polls the leaders of the other freno groups with the same {@code ShareDomain} setting, until the node stops. */
    private static final class ShareDomain implements Feature {
        private final HttpFetcher fetcher;
        private final SharePoller poller;

        ShareDomain(Node node) {
            NodeParts parts = node.parts();
            // Connect to the leaders of the other freno groups with TLS if this node itself serves TLS.
            WebTls tls = parts.config().web().tls();
            fetcher = new HttpFetcher(node.vertx(), NodeTls.unverified(tls));
            SharedHealth health = new SharedHealth(store -> parts.stores().find(store) != null);
            parts.stores().respect(health);
            poller = SharePoller.start(
                    parts.group()::status,
                    fetcher,
                    parts.config().group().secrets(),
                    tls != null,
                    health,
                    parts.moments());
        }

        @Override
        public void close() {
            poller.close();
            fetcher.close();
        }
    }
}
