package dev.freno.server.features.sharedomain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.StoreKey;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PeerStoreHealthTest {
    private static final StoreKey MAIN = new StoreKey("mysql", "main");
    private static final StoreKey OTHER = new StoreKey("mysql", "other");
    private static final long SECOND = 1_000_000_000;

    private final PeerStoreHealth health = new PeerStoreHealth(List.of(MAIN, OTHER)::contains);

    private void recordPeerReport(String peer, long seconds, long atNanos) {
        health.recordPeerReport(peer, new PeerHealthReport(Map.of(MAIN, seconds)), atNanos);
    }

    @Test
    void storeIsHealthyWithoutAnyPeerReport() {
        assertThat(health.isHealthy(MAIN, 0)).isTrue();
        assertThat(health.isHealthy(new StoreKey("mysql", "unknown"), 0)).isTrue();
    }

    @Test
    void storeIsUnhealthyOnceAPeerReportsOneUnhealthySecond() {
        recordPeerReport("a", 0, 0);
        assertThat(health.isHealthy(MAIN, 0)).isTrue();
        recordPeerReport("a", 1, SECOND);
        assertThat(health.isHealthy(MAIN, SECOND)).isFalse();
        assertThat(health.isHealthy(OTHER, SECOND)).isTrue();
        recordPeerReport("a", 0, 2 * SECOND);
        assertThat(health.isHealthy(MAIN, 2 * SECOND)).isTrue();
    }

    @Test
    void longestUnhealthyTimeOfAllPeersDecides() {
        recordPeerReport("a", 0, 0);
        recordPeerReport("b", 7, 0);
        recordPeerReport("c", 3, 0);
        assertThat(health.isHealthy(MAIN, 1)).isFalse();
        assertThat(health.unhealthyStores()).hasSize(1).containsKey(MAIN);
        assertThat(health.unhealthyStores().values())
                .allMatch(objection -> objection.peer().equals("b"));
        recordPeerReport("b", 0, SECOND);
        assertThat(health.isHealthy(MAIN, SECOND)).isFalse();
        recordPeerReport("c", 0, SECOND);
        assertThat(health.isHealthy(MAIN, SECOND)).isTrue();
    }

    /** See D9 in compatibility.md. */
    @Test
    void lastReportOfAVanishedPeerCountsForFiveSeconds() {
        recordPeerReport("a", 4, 0);
        assertThat(health.isHealthy(MAIN, 5 * SECOND - 1)).isFalse();
        assertThat(health.isHealthy(MAIN, 5 * SECOND)).isTrue();
        health.dropExpiredReports(5 * SECOND);
        assertThat(health.unhealthyStores()).isEmpty();
    }

    /** Otherwise every store would become unhealthy between two reports. */
    @Test
    void healthyReportDoesNotTurnUnhealthyAsItAges() {
        recordPeerReport("a", 0, 0);
        assertThat(health.isHealthy(MAIN, 4 * SECOND)).isTrue();
    }

    @Test
    void reportsAboutUnconfiguredStoresAreDiscarded() {
        health.recordPeerReport("a", new PeerHealthReport(Map.of(new StoreKey("mysql", "theirs"), 9L)), 0);
        assertThat(health.unhealthyStores()).isEmpty();
    }
}
