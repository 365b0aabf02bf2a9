package dev.freno.server.sources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.lab.Eventually;
import dev.freno.server.CapturedLog;
import dev.freno.server.VertxCleanup;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.sources.HaProxyDiscovery.HaProxyStatsFetcher;
import io.vertx.core.Vertx;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HaProxyDiscoveryTest extends HostDiscoverySourceContract {
    private static final InstanceKey ONE = new InstanceKey("db1", 3306);
    private static final InstanceKey TWO = new InstanceKey("db2", 3306);
    private static final InstanceKey THREE = new InstanceKey("db3", 3306);
    private static final Duration LONG = Duration.ofSeconds(15);

    private final Vertx vertx = Vertx.vertx();
    private final AtomicLong nowNanos = new AtomicLong(Duration.ofHours(1).toNanos());
    private final HostDiscoveryFactory sources = new HostDiscoveryFactory(vertx, () -> new Moment(nowNanos.get(), 0));
    private final FakeHaProxy first = new FakeHaProxy(vertx);
    private final FakeHaProxy second = new FakeHaProxy(vertx);

    @AfterEach
    @Override
    protected void close() {
        super.close();
        VertxCleanup.close(vertx);
    }

    @Override
    protected FakeDiscoveryBackend backend() {
        String account = "stats:" + SECRET;
        String encoded = Base64.getEncoder().encodeToString(account.getBytes(StandardCharsets.UTF_8));
        FakeHaProxy proxy = new FakeHaProxy(vertx);
        proxy.requireAuthorization("Basic " + encoded);
        URI address = URI.create(proxy.address().toString().replace("//", "//" + account + "@"));
        return new FakeDiscoveryBackend() {
            @Override
            public HostDiscoverySource newDiscovery() {
                return of(HaProxyStatsPages.POOL, address);
            }

            @Override
            public void setHosts(List<InstanceKey> hosts) {
                pass(ProxyResponseCache.REUSE_PERIOD);
                proxy.setPage(HaProxyStatsPages.pageWithHosts(hosts));
            }

            @Override
            public void startFailing() {
                proxy.setPage("<html>" + SECRET + "</html>");
            }

            @Override
            public void startHanging() {
                proxy.startHanging();
            }

            @Override
            public void becomeUnreachable() {
                proxy.close();
            }

            @Override
            public void close() {
                proxy.close();
            }
        };
    }

    private HostDiscoverySource of(String pool, URI... addresses) {
        return sources.create(new HostDiscoverySettings.HaProxy(List.of(addresses), pool, 3306));
    }

    private HostDiscoverySource union() {
        return of(HaProxyStatsPages.POOL, first.address(), second.address());
    }

    private void pass(Duration time) {
        nowNanos.addAndGet(time.toNanos());
    }

    private static Collection<InstanceKey> fetch(HostDiscoverySource source) {
        return answer(source).hosts();
    }

    private static DiscoveredHosts answer(HostDiscoverySource source) {
        return fetchAsync(source, LONG).join();
    }

    private static DiscoveredHosts list(Duration age, @Nullable String warning, InstanceKey... hosts) {
        return new DiscoveredHosts(Set.of(hosts), Map.of(), Set.of(), age, warning);
    }

    @Test
    void hostsOfSeveralHaProxiesAreMerged() {
        first.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE, TWO)));
        second.setPage(HaProxyStatsPages.pageWithHosts(List.of(TWO, THREE)));
        assertThat(fetch(union())).containsExactlyInAnyOrder(ONE, TWO, THREE);
    }

    /** In the original freno, one dead address aborted every refresh (D32). */
    @Test
    void deadHaProxyDoesNotHideTheHostsOfTheOthers() {
        first.close();
        second.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
        assertThat(fetch(union())).containsExactly(ONE);
        assertThat(fetch(of(HaProxyStatsPages.POOL, second.address(), first.address())))
                .containsExactly(ONE);
    }

    /** In the original freno, a truncated page crashed the process (D11). */
    @Test
    void truncatedStatsPageDoesNotHideTheHostsOfOtherHaProxies() {
        first.setPage("# pxname,svname,qcur,status\nmain_ro,127.0.0.1,0,UP\nmain_ro,127.0");
        second.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
        assertThat(fetch(union())).containsExactly(ONE);
        assertThatThrownBy(() -> fetch(of(HaProxyStatsPages.POOL, first.address())))
                .hasMessageContaining("cut short");
    }

    /** In the original freno, a page that never ended blocked the requests to every other HAProxy (D33). */
    @Test
    void stalledHaProxyDoesNotDelayRequestsToAnother() {
        first.startHanging();
        second.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
        var stalled = IntStream.range(0, 50)
                .mapToObj(i -> fetchAsync(of(HaProxyStatsPages.POOL, first.address()), LONG))
                .toList();
        assertThat(fetch(of(HaProxyStatsPages.POOL, second.address()))).containsExactly(ONE);
        Eventually.eventually("a request at the stalled address", () -> first.requestCount() > 0);
        assertThat(stalled).noneMatch(CompletableFuture::isDone);
        assertThat(first.requestCount()).isOne();
    }

    @Test
    void errorNamesEachHaProxyWhenAllFail() {
        first.setStatus(503);
        second.setPage("# pxname,svname,status\nother,db1,UP\n");
        assertThatThrownBy(() -> fetch(union()))
                .hasMessageContaining(first.address() + ": HTTP status 503")
                .hasMessageContaining(second.address() + ": no pool main_ro; pools on the page: other");
    }

    /**
     * Regression: five minutes after one HAProxy had failed, the replicas that only it had listed no longer throttled
     * jobs.
     */
    @Test
    void hostsOfAFailingHaProxyBecomeUnconfirmedWithAWarning() {
        HostDiscoverySource source = union();
        first.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
        second.setPage(HaProxyStatsPages.pageWithHosts(List.of(TWO)));
        assertThat(answer(source)).isEqualTo(list(Duration.ZERO, null, ONE, TWO));
        first.setStatus(503);
        pass(Duration.ofSeconds(30));
        DiscoveredHosts list = answer(source);
        assertThat(list.hosts()).containsExactly(TWO);
        assertThat(list.unconfirmed()).containsExactly(entry(ONE, "its HAProxy page fails"));
        assertThat(list.warning()).isEqualTo(first.address() + ": HTTP status 503");
        second.setPage("# pxname,svname,status\nmain_ro,db1,MAINT\nmain_ro,db2,UP\n");
        pass(Duration.ofSeconds(30));
        assertThat(answer(source).removed()).containsExactly(ONE);
    }

    @Test
    void slowHaProxyIsLeftOutWithAWarning() {
        first.startHanging();
        second.setPage(HaProxyStatsPages.pageWithHosts(List.of(TWO)));
        // Cache the second page, because a busy machine may not deliver it within its share of the short deadline.
        assertThat(fetch(of(HaProxyStatsPages.POOL, second.address()))).containsExactly(TWO);
        DiscoveredHosts alone = fetchAsync(union(), Duration.ofMillis(2_500)).join();
        assertThat(alone.hosts()).containsExactly(TWO);
        assertThat(alone.warning()).contains(first.address() + ": no complete answer within 1000 ms");
    }

    /** One HAProxy may have disabled a server to which another HAProxy still sends queries. */
    @Test
    void serverStaysAHostWhileAnyHaProxyHasItInService() {
        first.setPage("# pxname,svname,status\nmain_ro,db1,MAINT\nmain_ro,db2,MAINT\n");
        second.setPage("# pxname,svname,status\nmain_ro,db1,UP 1/2\nmain_ro,db2,DRAIN\n");
        DiscoveredHosts list = answer(union());
        assertThat(list.hosts()).containsExactly(ONE);
        assertThat(list.removed()).containsExactly(TWO);
    }

    @Test
    void manyStoresShareOneStatsPageRequest() {
        first.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
        List<HostDiscoverySource> stores = IntStream.range(0, 300)
                .mapToObj(i -> of(i < 299 ? HaProxyStatsPages.POOL : "missing", first.address()))
                .toList();
        List<CompletableFuture<DiscoveredHosts>> answers =
                stores.stream().map(store -> fetchAsync(store, LONG)).toList();
        assertThat(answers.subList(0, 299))
                .allSatisfy(answer -> assertThat(answer.join().hosts()).containsExactly(ONE));
        assertThatThrownBy(() -> answers.getLast().join()).hasMessageContaining("pool missing");
        assertThat(first.requestCount()).isOne();
    }

    @Test
    void statsPageIsSharedBetweenStoresForOneSecond() {
        first.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
        List<HostDiscoverySource> stores = new ArrayList<>();
        IntStream.range(0, 3).forEach(i -> stores.add(of(HaProxyStatsPages.POOL, first.address())));
        assertThat(fetch(stores.get(0))).containsExactly(ONE);
        first.setPage(HaProxyStatsPages.pageWithHosts(List.of(TWO)));
        pass(Duration.ofMillis(900));
        assertThat(answer(stores.get(1))).isEqualTo(list(Duration.ofMillis(900), null, ONE));
        pass(Duration.ofMillis(100));
        assertThat(fetch(stores.get(2))).containsExactly(TWO);
        assertThat(fetch(stores.get(0))).containsExactly(TWO);
        assertThat(first.requestCount()).isEqualTo(2);
    }

    @Test
    void oversizedStatsPageFailsDiscovery() {
        first.setPage("# pxname,svname,status\n" + "x".repeat(HaProxyStatsFetcher.MAX_BYTES));
        assertThatThrownBy(() -> fetch(of(HaProxyStatsPages.POOL, first.address())))
                .hasMessageContaining("larger than 8388608 bytes");
    }

    @Test
    void refusedLoginIsReportedWithItsHttpStatus() {
        first.requireAuthorization("Basic x");
        assertThatThrownBy(() -> fetch(of(HaProxyStatsPages.POOL, first.address())))
                .hasMessageContaining("HTTP status 401");
    }

    @Test
    void failureAndRecoveryOfAHaProxyAreLoggedOnceForAllStores() {
        try (CapturedLog log = new CapturedLog(ProxyResponseCache.class)) {
            List<HostDiscoverySource> stores = List.of(union(), union());
            second.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
            first.setStatus(500);
            stores.forEach(HaProxyDiscoveryTest::fetch);
            pass(ProxyResponseCache.REUSE_PERIOD);
            stores.forEach(HaProxyDiscoveryTest::fetch);
            first.setPage(HaProxyStatsPages.pageWithHosts(List.of(ONE)));
            pass(ProxyResponseCache.REUSE_PERIOD);
            stores.forEach(HaProxyDiscoveryTest::fetch);
            // Other tests may run meanwhile.
            List<String> lines = log.lines().stream()
                    .filter(line -> line.contains(first.address().toString()))
                    .toList();
            assertThat(lines).hasSize(2);
            assertThat(lines.getFirst()).contains("WARN", "HTTP status 500");
            assertThat(lines.getLast()).contains("INFO", "lists its servers again");
        }
    }

    @Test
    void descriptionNamesPoolAndAddressesWithoutCredentialsOrQuery() {
        HostDiscoverySource source =
                of("main", URI.create("https://u:p@ha_1.example:8404/a?token=t"), URI.create("http://[::1]:1"));
        assertThat(source.describe()).isEqualTo("HAProxy pool main at https://ha_1.example:8404/a, http://[::1]:1");
    }
}
