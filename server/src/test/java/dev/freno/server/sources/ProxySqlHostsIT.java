package dev.freno.server.sources;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.SharedLab;
import dev.freno.server.CapturedLog;
import dev.freno.server.config.SourceSettings;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.net.FetchException;
import dev.freno.server.stores.mysql.Sockets;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ProxySQL's table of servers over the real protocol, from a MariaDB. */
class ProxySqlHostsIT extends HostSourceContract {
    private static final int HOSTGROUP = 7;
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final InstanceKey HOST = new InstanceKey("db1", 3306);
    private static final InstanceKey OTHER = new InstanceKey("db2", 3307);

    private final MovableMoments moments = new MovableMoments();
    private final Vertx vertx = Vertx.vertx();
    private final HostSources sources = new HostSources(vertx, moments);
    private final ProxySqlTable table = new ProxySqlTable(SharedLab.cluster().primary());
    private final FaultProxy relay = FaultProxy.to(table.port());

    @BeforeAll
    static void heal() {
        SharedLab.reset();
    }

    private static InstanceKey key(FaultProxy proxy) {
        return new InstanceKey("127.0.0.1", proxy.port());
    }

    @AfterEach
    void closeSources() {
        sources.close();
        vertx.close().toCompletionStage().toCompletableFuture().join();
        relay.close();
        table.close();
    }

    @Override
    protected Backend backend() {
        return new Backend() {
            @Override
            public HostSource source() {
                return sources.of(ProxySqlTable.settings(HOSTGROUP, key(relay)));
            }

            @Override
            public void lists(List<InstanceKey> hosts) {
                forget();
                relay.heal();
                table.clear();
                hosts.forEach(host -> table.add(HOSTGROUP, host, "ONLINE"));
            }

            @Override
            public void fails() {
                forget();
                table.drop();
            }

            @Override
            public void hangs() {
                forget();
                relay.hang();
            }

            @Override
            public void vanishes() {
                relay.cut();
            }

            @Override
            public void close() {}
        };
    }

    /** The next question is asked, and not answered by what somebody else was told. */
    private void forget() {
        moments.move(SharedAnswer.SHARED);
    }

    private HostSource source(int hostgroup, InstanceKey... addresses) {
        return sources.of(ProxySqlTable.settings(hostgroup, addresses));
    }

    private static void assertFails(HostSource source, Duration deadline, String... words) {
        assertThatThrownBy(() -> source.fetch(deadline))
                .isInstanceOf(FetchException.class)
                .message()
                .contains(words)
                .doesNotContain(SECRET);
    }

    /** D13: every cluster opened a connection of its own, from many threads into one map. */
    @Test
    void fetch_ofManySourcesFromManyThreads_takesFewConnections() throws Exception {
        List<HostSource> many = IntStream.rangeClosed(1, 100)
                .mapToObj(hostgroup -> source(hostgroup, key(relay)))
                .toList();
        table.add(1, HOST, "ONLINE");
        table.add(100, OTHER, "ONLINE");
        List<CompletableFuture<HostList>> fetches =
                many.stream().map(source -> fetching(source, LONG)).toList();
        for (CompletableFuture<HostList> fetch : fetches) {
            assertThat(fetch.get().hosts()).hasSizeLessThanOrEqualTo(1);
        }
        assertThat(fetches.getFirst().join().hosts()).containsExactly(HOST);
        assertThat(fetches.getLast().join().hosts()).containsExactly(OTHER);
        assertThat(relay.accepted()).isLessThan(20);
    }

    /** After a reload with another password or address, the connection with the one before stayed open. */
    @Test
    void fetch_whenItIsOver_leavesNoConnection() throws Exception {
        table.add(HOSTGROUP, HOST, "ONLINE");
        assertThat(hosts(source(HOSTGROUP, key(relay)))).containsExactly(HOST);
        eventually("no connection", () -> table.connections() == 0);
    }

    /** D13: marks were kept by host, whatever the hostgroup. */
    @Test
    void fetch_whenAServerIsShunnedInOneHostgroup_hasItInTheOther() throws Exception {
        HostSource writers = source(1, key(relay));
        HostSource readers = source(2, key(relay));
        table.add(1, HOST, "SHUNNED");
        table.add(2, HOST, "ONLINE");
        assertThat(hosts(writers)).isEmpty();
        assertThat(hosts(readers)).containsExactly(HOST);
        table.update(1, "ONLINE");
        forget();
        assertThat(hosts(writers)).isEmpty();
        moments.move(Duration.ofSeconds(10));
        assertThat(hosts(writers)).containsExactly(HOST);
    }

    @Test
    void fetch_whenTheFirstAddressFails_takesTheNextAndGoesBackAfterItsRest() throws Exception {
        table.add(HOSTGROUP, HOST, "ONLINE");
        try (FaultProxy first = FaultProxy.to(table.port());
                CapturedLog log = new CapturedLog(SharedAnswer.class)) {
            HostSource source = source(HOSTGROUP, key(first), key(relay));
            first.cut();
            assertThat(hosts(source)).containsExactly(HOST);
            first.heal();
            HostList second = source.fetch(LONG);
            assertThat(second.hosts()).containsExactly(HOST);
            assertThat(second.warning())
                    .isEqualTo("answered by " + key(relay) + ", since " + key(first) + " failed lately");
            assertThat(Sockets.towards(first.port())).isEmpty();
            moments.move(Alternatives.FAILURE_BACKOFF);
            relay.cut();
            assertThat(hosts(source)).containsExactly(HOST);
            assertThat(log.lines())
                    .hasSize(2)
                    .first()
                    .asString()
                    .contains("WARN", key(first) + " does not tell its servers");
            assertThat(log.lines().getLast()).isEqualTo("INFO ProxySQL at " + key(first) + " tells its servers again");
        }
    }

    @Test
    void fetch_whenAllAddressesFail_saysWhatIsWrongWithEach() {
        InstanceKey server = new InstanceKey("127.0.0.1", table.port());
        relay.cut();
        SourceSettings.ProxySql settings = ProxySqlTable.settings(SECRET + "-not", HOSTGROUP, key(relay), server);
        assertFails(
                sources.of(settings), LONG, key(relay) + ": ", "refused", server + ": ", "Access denied for user … (");
    }

    @Test
    void fetch_whenTheServerIsSilent_failsInTimeNamingItAndHoldsNobodyElseUp() throws Exception {
        table.add(HOSTGROUP, HOST, "ONLINE");
        try (FaultProxy silent = FaultProxy.to(table.port())) {
            silent.hang();
            HostSource hung = source(HOSTGROUP, key(silent));
            CompletableFuture<?> pending = fetching(hung, LONG);
            assertThat(hosts(source(HOSTGROUP, key(relay)))).containsExactly(HOST);
            assertThat(pending).isNotDone();
            assertThatThrownBy(pending::get).hasMessageContaining(key(silent) + ": ");
            assertThat(hosts(source(HOSTGROUP, key(silent), key(relay)))).containsExactly(HOST);
        }
    }

    @Test
    void fetch_whenTheFirstAddressHangs_letsAllSourcesMoveOnTogether() throws Exception {
        try (FaultProxy silent = FaultProxy.to(table.port())) {
            silent.hang();
            List<CompletableFuture<HostList>> fetches = IntStream.rangeClosed(1, 50)
                    .mapToObj(hostgroup -> source(hostgroup, key(silent), key(relay)))
                    .map(source -> fetching(source, LONG))
                    .toList();
            for (CompletableFuture<HostList> fetch : fetches) {
                assertThat(fetch.get().hosts()).isEmpty();
            }
            assertThat(silent.accepted()).isEqualTo(1);
            assertThat(relay.accepted()).isLessThan(20);
        }
    }

    @Test
    void fetch_whenItFailsManyTimes_leavesNoSocketsBehind() throws Exception {
        table.drop();
        HostSource source = source(HOSTGROUP, key(relay));
        for (int i = 0; i < 50; i++) {
            forget();
            assertFails(source, LONG, key(relay) + ": ", "stats_mysql_connection_pool");
        }
        relay.hang();
        forget();
        assertFails(source, Duration.ofMillis(20), key(relay) + ": ");
        eventually("no sockets", () -> Sockets.towards(relay.port()).isEmpty());
        relay.heal();
        table.clear();
        forget();
        assertThat(hosts(source)).isEmpty();
        eventually("no sockets", () -> Sockets.towards(relay.port()).isEmpty());
    }

    /** What ProxySQL says of a server, and whether that is there (=), in doubt (?) or taken out (-). */
    @ParameterizedTest
    @CsvSource({
        "ONLINE, =",
        "SHUNNED_REPLICATION_LAG, =",
        "SHUNNED, ?",
        "OFFLINE_SOFT, -",
        "OFFLINE_HARD, -",
        "OF THE FUTURE, ?",
    })
    void fetch_ofAServerInAnyState_saysWhetherItCounts(String status, String kind) throws Exception {
        HostSource source = source(HOSTGROUP, key(relay));
        table.add(HOSTGROUP, HOST, status);
        HostList list = source.fetch(LONG);
        String found = (list.hosts().isEmpty() ? "" : "=")
                + (list.unsure().isEmpty() ? "" : "?")
                + (list.removed().isEmpty() ? "" : "-");
        assertThat(found).isEqualTo(kind);
        table.update(HOSTGROUP, "ONLINE");
        forget();
        assertThat(source.fetch(LONG).unsure()).hasSize(kind.equals("=") ? 0 : 1);
        moments.move(Duration.ofSeconds(10));
        assertThat(hosts(source)).containsExactly(HOST);
    }

    /**
     * ProxySQL moves a reader of Galera to the offline hostgroup because it lags, and shows it as gone from where it was, then not at all there.
     * Five minutes later it held no job back any more.
     */
    @Test
    void fetch_whenAServerWasMovedToAnotherHostgroup_isInDoubtForAsLong() throws Exception {
        table.add(HOSTGROUP, HOST, "OFFLINE_HARD");
        table.add(99, HOST, "ONLINE");
        table.add(HOSTGROUP, OTHER, "OFFLINE_HARD");
        HostSource source = source(HOSTGROUP, key(relay));
        HostList list = source.fetch(LONG);
        assertThat(list.removed()).containsExactly(OTHER);
        assertThat(list.hosts()).isEmpty();
        assertThat(list.unsure()).containsExactly(entry(HOST, "moved to hostgroup 99"));

        table.clear();
        table.add(99, HOST, "ONLINE");
        table.add(99, OTHER, "ONLINE");
        forget();
        assertThat(source.fetch(LONG).unsure()).containsKey(HOST);
        table.clear();
        forget();
        assertThat(source.fetch(LONG).unsure()).isEmpty();
    }
}
