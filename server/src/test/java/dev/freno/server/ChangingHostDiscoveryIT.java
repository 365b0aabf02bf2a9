package dev.freno.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.HaProxy;
import dev.freno.lab.HaProxyConfig;
import dev.freno.lab.HaProxyConfig.Server;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.sources.FakeProxySqlPoolTable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests host discovery whose list changes because a replica lags, or because a server has become the primary. */
@NeedsProgram(Program.HAPROXY)
@Tag("slow")
class ChangingHostDiscoveryIT {
    private static final List<String> STORES = List.of("haproxy", "proxysql", "vitess");
    private static final int HOSTGROUP = 20;

    /** Slightly longer than the interval of host discovery, which is about ten seconds. */
    private static final Duration ASKED_AGAIN = Duration.ofSeconds(12);

    private final MovableMoments clock = new MovableMoments();

    private volatile String tablets = "[]";

    private static String tablet(MariaDbTestServer server, String error) {
        return "{\"type\":2,\"mysql_hostname\":\"%s\",\"mysql_port\":%d,\"stats\":{\"realtime\":{},\"last_error\":\"%s\"}}"
                .formatted(server.host(), server.port(), error);
    }

    private HttpServer vtctld() throws IOException {
        HttpServer vtctld = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        vtctld.createContext("/api/", exchange -> {
            byte[] body = tablets.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        vtctld.start();
        return vtctld;
    }

    /** Starts a health check endpoint whose result depends on the sequence number of the request. */
    private static ServerSocket health(IntPredicate isWell) throws IOException {
        ServerSocket health = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofPlatform().daemon().name("health").start(() -> {
            for (int count = 1; !health.isClosed(); count++) {
                try (Socket client = health.accept()) {
                    client.getOutputStream()
                            .write((isWell.test(count) ? "well\n" : "broken\n").getBytes(StandardCharsets.UTF_8));
                } catch (IOException closed) {
                    // Either the server socket was closed, which ends the loop, or this one check has failed.
                }
            }
        });
        return health;
    }

    private static Server checked(MariaDbTestServer server, ServerSocket health, int fall) {
        return new Server(
                server.address(),
                server.address(),
                "check port " + health.getLocalPort() + " inter 200ms fall " + fall + " rise 2");
    }

    /** Returns a pool whose TCP health checks expect the response "well". */
    private static HaProxyConfig pool(Server... servers) {
        Server last = servers[servers.length - 1];
        servers[servers.length - 1] = new Server(
                last.name(), last.address(), last.options() + "\n  option tcp-check\n  tcp-check expect string well");
        return HaProxyConfig.of("ro", servers);
    }

    private static String haProxy(HaProxy proxy) {
        return cluster(
                "haproxy",
                "\"HAProxySettings\": {\"Addresses\": \"%s\", \"PoolName\": \"ro\"}".formatted(proxy.address()));
    }

    private static String proxySql(FakeProxySqlPoolTable table) {
        return cluster(
                "proxysql",
                "\"ProxySQLSettings\": {\"Addresses\": [\"127.0.0.1:%d\"], \"User\": \"%s\", \"Password\": \"%s\", \"HostgroupID\": %d}"
                        .formatted(table.port(), FakeProxySqlPoolTable.USER, FakeProxySqlPoolTable.SECRET, HOSTGROUP));
    }

    private static void add(FakeProxySqlPoolTable table, MariaDbTestServer server) {
        table.addServer(HOSTGROUP, new InstanceKey(server.host(), server.port()), "ONLINE");
    }

    private static String cluster(String name, String source) {
        return "\"%s\": {\"ThrottleThreshold\": 1, %s}".formatted(name, source);
    }

    /**
     * Waits until the lag is too high to be caused by a late probe, after which writes would correctly be allowed
     * again.
     */
    private static void awaitFarBehind(LocalNode node, String store) {
        var _ = Eventually.eventually(
                store + " is far behind",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.sendCheck(store),
                reply -> reply.status() == 429 && reply.numberField("Value") > 3);
    }

    private static void awaitKept(LocalNode node, String store, MariaDbTestServer server, String why) {
        Eventually.eventually(
                server + " of " + store + " is kept",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.get("/stores/mysql/" + store)
                        .body()
                        .at("/Inventory/Message")
                        .asString(),
                message -> message.contains(server.address() + " (" + why + ")"));
    }

    /**
     * Regression: a stalled replica stopped counting as soon as its proxy took it out of the pool, so checks returned
     * 200 while it was minutes behind.
     */
    @Test
    void stalledReplicaNeverAllowsWritesWhileItFlapsInHostDiscovery() throws IOException {
        MariaDbCluster lab = SharedTestCluster.reset();
        MariaDbTestServer still = lab.replica(1);
        try (ServerSocket health = health(count -> count % 3 != 0);
                HaProxy proxy = HaProxy.start(pool(
                        new Server(lab.replica(0).address(), lab.replica(0).address(), ""),
                        checked(still, health, 3)));
                FakeProxySqlPoolTable proxySql = new FakeProxySqlPoolTable(lab.primary())) {
            HttpServer vtctld = vtctld();
            lab.replicas().forEach(replica -> add(proxySql, replica));
            tablets = "[" + tablet(lab.replica(0), "") + "," + tablet(still, "") + "]";
            try (LocalNode node = LocalNode.prepareConfig(
                            lab,
                            haProxy(proxy),
                            proxySql(proxySql),
                            cluster(
                                    "vitess",
                                    "\"VitessSettings\": {\"API\": \"http://127.0.0.1:%d\", \"Keyspace\": \"k\"}"
                                            .formatted(vtctld.getAddress().getPort())))
                    .start(clock)) {
                STORES.forEach(store -> node.awaitCheckStatus(store, 200));
                lab.stopReplicaSqlThread(1);
                STORES.forEach(store -> awaitFarBehind(node, store));
                List<CheckPoller> watches = STORES.stream()
                        .map(store -> CheckPoller.start(node, store))
                        .toList();
                long pages = proxy.pagesServed();
                String table = "UPDATE stats.stats_mysql_connection_pool SET %s WHERE srv_port = " + still.port();
                lab.primary().execute(table.formatted("status = 'SHUNNED'"));
                tablets = "[" + tablet(lab.replica(0), "") + "," + tablet(still, "replication is not running") + "]";
                clock.moveMonotonicClock(ASKED_AGAIN);
                awaitKept(node, "proxysql", still, "SHUNNED");
                awaitKept(node, "vitess", still, "replication is not running");
                lab.primary().execute(table.formatted("status = 'ONLINE', hostgroup = 99"));
                tablets = "[" + tablet(lab.replica(0), "") + "]";
                clock.moveMonotonicClock(ASKED_AGAIN);
                awaitKept(node, "proxysql", still, "moved to hostgroup 99");
                awaitKept(node, "vitess", still, "missing");
                Eventually.eventually("HAProxy is asked again", () -> proxy.pagesServed() >= pages + 2);
                long asked = System.nanoTime();
                for (CheckPoller watch : watches) {
                    watch.awaitResponseCount(100, asked);
                    // Wait for a refusal because of the lag, not only because the jump of the clock has made all values
                    // stale.
                    var _ = watch.awaitStatus(429, asked);
                    watch.close();
                    assertThat(watch.responses()).noneMatch(seen -> seen.status() == 200);
                }
                // A host that has left its pool and is unreachable no longer holds jobs.
                lab.killReplica(1);
                Stream.of("proxysql", "vitess").forEach(store -> node.awaitCheckStatus(store, 200));
            } finally {
                vtctld.stop(0);
            }
        } finally {
            lab.repairReplica(1);
        }
    }

    /**
     * Regression: the primary failed as "not a replica", so the store refused writes forever. Its proxy may list it as
     * DOWN, because it serves no reads.
     */
    @Test
    void primaryInTheReaderPoolLeavesTheVerdictToReplicasAcrossAFailover() throws IOException {
        MariaDbCluster lab = SharedTestCluster.reset();
        AtomicReference<MariaDbTestServer> writer = new AtomicReference<>(lab.primary());
        try (ServerSocket first = health(count -> writer.get() != lab.primary());
                ServerSocket second = health(count -> writer.get() != lab.replica(0));
                HaProxy proxy = HaProxy.start(pool(
                        new Server(lab.replica(1).address(), lab.replica(1).address(), ""),
                        checked(lab.replica(0), second, 1),
                        checked(lab.primary(), first, 1)));
                FakeProxySqlPoolTable proxySql = new FakeProxySqlPoolTable(lab.primary())) {
            lab.servers().forEach(server -> add(proxySql, server));
            try (LocalNode node = LocalNode.start(lab, haProxy(proxy), proxySql(proxySql))) {
                awaitVerdictOfReplica(lab, node);
                lab.promote(0);
                lab.demotePrimary();
                writer.set(lab.replica(0));
                awaitVerdictOfReplica(lab, node);
            } finally {
                SharedTestCluster.reset();
            }
        }
    }

    /** Expects that writes are allowed while the replicas are healthy, and refused while one is stalled. */
    private static void awaitVerdictOfReplica(MariaDbCluster lab, LocalNode node) {
        List<String> stores = List.of("haproxy", "proxysql");
        stores.forEach(store -> node.awaitCheckStatus(store, 200));
        lab.stopReplicaSqlThread(1);
        // After a failover the old primary may have to catch up first.
        stores.forEach(store -> Eventually.eventually(
                "the replica is named",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.awaitCheckStatus(store, 429).stringField("Host"),
                lab.replica(1).address()::equals));
        lab.replica(1).execute("start slave");
        stores.forEach(store -> node.awaitCheckStatus(store, 200));
    }
}
