package dev.freno.server.sources;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.VertxCleanup;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.sources.ProxySqlAdmin.ConnectionPoolTable;
import dev.freno.server.stores.mysql.ScriptedMySqlServer;
import dev.freno.server.stores.mysql.ScriptedMySqlServer.Answer;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the statements that freno sends to ProxySQL's admin interface, which only imitates a MySQL server. */
@Tag("slow")
class ProxySqlAdminIT {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final List<String> COLUMNS = List.of("hostgroup", "srv_host", "srv_port", "status");
    private static final InstanceKey HOST = new InstanceKey("db1", 3306);

    private final Vertx vertx = Vertx.vertx();
    private final HostDiscoveryFactory sources = new HostDiscoveryFactory(vertx, new MovableMoments());

    @AfterEach
    void close() {
        sources.close();
        VertxCleanup.close(vertx);
    }

    /**
     * Starts a fake admin interface that returns every cell as text, and error 1045 for any other statement than
     * freno's query.
     */
    private static ScriptedMySqlServer admin(String version, List<List<@Nullable String>> rows) {
        return ScriptedMySqlServer.of(
                version,
                sql -> sql.equals(ConnectionPoolTable.SQL)
                        ? new Answer.Rows(COLUMNS, rows)
                        : new Answer.Refusal(1045, "28000", "ProxySQL Admin Error: near \"SET\": syntax error"));
    }

    private CompletableFuture<DiscoveredHosts> fetch(int hostgroup, ScriptedMySqlServer... servers) {
        InstanceKey[] keys =
                List.of(servers).stream().map(ScriptedMySqlServer::key).toArray(InstanceKey[]::new);
        return HostDiscoverySourceContract.fetchAsync(
                sources.create(FakeProxySqlPoolTable.discoverySettings(hostgroup, keys)), LONG);
    }

    @ParameterizedTest
    @ValueSource(strings = {"5.5.30 (ProxySQL Admin Module)", "8.0.27 (ProxySQL Admin Module)", "8.4.0"})
    void discoverySendsOnlyTheConnectionPoolQuery(String version) throws Exception {
        try (ScriptedMySqlServer admin = admin(version, List.of(List.of("7", "db1", "3306", "ONLINE")))) {
            assertThat(fetch(7, admin).get(LONG.toSeconds(), SECONDS).hosts()).containsExactly(HOST);
            assertThat(admin.queries()).containsExactly(ConnectionPoolTable.SQL);
        }
    }

    @Test
    void manyStoresShareFewQueries() throws Exception {
        try (ScriptedMySqlServer admin = admin("8.0.27", List.of(List.of("300", "db1", "3306", "ONLINE")))) {
            List<CompletableFuture<DiscoveredHosts>> fetches = new ArrayList<>();
            for (int hostgroup = 1; hostgroup <= 300; hostgroup++) {
                fetches.add(fetch(hostgroup, admin));
            }
            assertThat(fetches.getFirst().get().hosts()).isEmpty();
            assertThat(fetches.getLast().get().hosts()).containsExactly(HOST);
            assertThat(admin.queries()).hasSizeLessThan(100);
        }
    }

    @Test
    void queryErrorIsQuotedWithTheProxySqlAddress() {
        try (ScriptedMySqlServer admin = ScriptedMySqlServer.of(
                "5.5.30 (ProxySQL Admin Module)",
                sql -> new Answer.Refusal(1045, "28000", "ProxySQL Admin Error: no such table"))) {
            assertThatThrownBy(() -> fetch(7, admin).get(LONG.toSeconds(), SECONDS))
                    .hasMessageContaining(admin.key() + ": ")
                    .hasMessageContaining("ProxySQL Admin Error: no such table");
        }
    }

    @Test
    void abortedLoginsAreRepeatedAfterGrowingPauses() {
        AtomicLong nowNanos = new AtomicLong();
        try (HostDiscoveryFactory factory = new HostDiscoveryFactory(vertx, () -> new Moment(nowNanos.get(), 0));
                ScriptedMySqlServer admin = admin("8.0.27", List.of()).requestingCleartextPassword()) {
            HostDiscoverySource source = factory.create(FakeProxySqlPoolTable.discoverySettings(7, admin.key()));
            for (int second = 0; second < 70; second++) {
                assertThatThrownBy(() -> source.fetchHosts(LONG)).hasMessageContaining("clear");
                nowNanos.addAndGet(SECONDS.toNanos(1));
            }
            assertThat(admin.connectionCount()).isEqualTo(7);

            source.retryAbortedLogins();
            assertThatThrownBy(() -> source.fetchHosts(LONG)).hasMessageContaining("clear");
            assertThat(admin.connectionCount()).isEqualTo(8);
        }
    }

    @Test
    void droppedConnectionFallsBackToTheNextAddress() throws Exception {
        try (ScriptedMySqlServer broken = ScriptedMySqlServer.of("8.0.27", sql -> new Answer.HangUp());
                ScriptedMySqlServer admin = admin("8.0.27", List.of(List.of("7", "db1", "3306", "ONLINE")))) {
            assertThat(fetch(7, broken, admin).get(LONG.toSeconds(), SECONDS).hosts())
                    .containsExactly(HOST);
        }
    }

    @Test
    void invalidRowFailsOnlyItsHostgroup() throws Exception {
        List<@Nullable String> nameless = new ArrayList<>();
        Collections.addAll(nameless, "7", null, "3306", "ONLINE");
        List<List<@Nullable String>> rows = List.of(nameless, List.of("8", "db1", "3306", "ONLINE"));
        try (ScriptedMySqlServer admin = admin("8.0.27", rows)) {
            assertThatThrownBy(() -> fetch(7, admin).get(LONG.toSeconds(), SECONDS))
                    .hasMessageContaining(admin.key() + ": hostgroup 7 has no server: host NULL");
            assertThat(fetch(8, admin).get(LONG.toSeconds(), SECONDS).hosts()).containsExactly(HOST);
        }
    }

    @Test
    void resultWithUnexpectedColumnsFailsDiscovery() {
        try (ScriptedMySqlServer admin = ScriptedMySqlServer.of("8.0.27", sql -> ScriptedMySqlServer.number("1"))) {
            assertThatThrownBy(() -> fetch(7, admin).get(LONG.toSeconds(), SECONDS))
                    .hasMessageContaining("1 columns instead of 4");
        }
    }
}
