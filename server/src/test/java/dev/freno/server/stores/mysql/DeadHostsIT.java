package dev.freno.server.stores.mysql;

import static dev.freno.server.stores.mysql.ProbedStore.parseAddress;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests hosts that refuse connections, drop packets or hang. */
@Tag("slow")
class DeadHostsIT {
    private static final int REFUSING = 800;
    private static final int HANGING = 200;
    private static final int READINGS = 5;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final MariaDbCluster lab = SharedTestCluster.reset();

    @Test
    void liveHostsAreStillProbedBesideAThousandDeadOnes() {
        List<InstanceKey> living = List.of(
                parseAddress(lab.replica(0).address()),
                parseAddress(lab.replica(1).address()));
        // Uses replication-lag, because a lag by position stays valid for a while, and would be probed rarely.
        try (UnresponsiveServer full = UnresponsiveServer.withFullBacklog();
                ProbedStore store = ProbedStore.of(lab.probeUser(), "replication-lag")) {
            List<InstanceKey> dead = deadHosts(full);
            List<InstanceKey> all = new ArrayList<>(dead);
            all.addAll(living);
            store.setHosts(all);
            Eventually.eventually(
                    "all dead hosts found out",
                    PATIENCE,
                    () -> dead.stream()
                            .allMatch(host -> store.latestReading(host) instanceof MetricReading.Failure failure
                                    && failure.kind() == ProbeFailureKind.CONNECT));
            for (InstanceKey host : living) {
                long before = values(store, host);
                Eventually.eventually("values of " + host, PATIENCE, () -> values(store, host) >= before + READINGS);
            }
        }
    }

    private static List<InstanceKey> deadHosts(UnresponsiveServer full) {
        int refused = FreePorts.allocate();
        List<InstanceKey> dead = new ArrayList<>();
        IntStream.range(0, REFUSING)
                .mapToObj(i -> new InstanceKey("127.1." + i / 250 + "." + (i % 250 + 1), refused))
                .forEach(dead::add);
        IntStream.range(0, HANGING)
                .mapToObj(i -> full.addressOn("127.2.0." + (i + 1)))
                .forEach(dead::add);
        return dead;
    }

    private static long values(ProbedStore store, InstanceKey host) {
        return store.readings(host).stream()
                .filter(MetricReading.Value.class::isInstance)
                .count();
    }

    @Test
    void hangingHandshakeTimesOutWithoutLeakingSockets() {
        try (UnresponsiveServer silent = UnresponsiveServer.acceptingConnections();
                ProbedStore store = ProbedStore.of(lab.probeUser())) {
            InstanceKey host = silent.addressOn("127.0.0.1");
            store.setHosts(List.of(host));
            store.awaitFailure(host, ProbeFailureKind.TIMEOUT);
            Eventually.eventually("more attempts", PATIENCE, () -> store.failureCount() >= 3);
            assertThat(store.readings(host))
                    .allMatch(reading -> reading instanceof MetricReading.Failure failure
                            && failure.kind() == ProbeFailureKind.TIMEOUT);
            assertThat(Sockets.tcpStatesToPort(host.port())).hasSizeLessThanOrEqualTo(1);
        }
    }

    @Test
    void thousandsOfFailedConnectsLeakNoMemory() throws Exception {
        int port = FreePorts.allocate();
        List<InstanceKey> dead = IntStream.range(0, 200)
                .mapToObj(i -> new InstanceKey("127.1.0." + (i + 1), port))
                .toList();
        try (ProbedStore store = ProbedStore.of(lab.probeUser()).setHosts(dead)) {
            Eventually.eventually("many attempts", PATIENCE, () -> store.failureCount() > 2_000);
            assertThat(liveInstances("dev.freno.server.net.GuardedSocket")).isLessThan(1_000);
        }
    }

    /** How many instances of a class survive a garbage collection. */
    private static long liveInstances(String type) throws JMException, ClassNotFoundException {
        Class.forName(type); // fails for a misspelled class, whose count would always be 0
        String histogram = (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
        return histogram
                .lines()
                .map(line -> line.strip().split("\\s+", 5))
                .filter(fields -> fields.length > 3 && fields[3].equals(type))
                .mapToLong(fields -> Long.parseLong(fields[1]))
                .sum();
    }

    @Test
    void removedHostIsDisconnectedAndNoLongerProbed() {
        InstanceKey stays = parseAddress(lab.replica(0).address());
        InstanceKey leaves = parseAddress(lab.replica(1).address());
        try (ProbedStore store = ProbedStore.of(lab.probeUser()).setHosts(List.of(stays, leaves))) {
            store.awaitValue(leaves);
            store.setHosts(List.of(stays));
            lab.replica(1).closeIdleConnection();
            int readings = store.readings(leaves).size();
            Eventually.eventually(
                    "no connection",
                    ProbedStore.SOON,
                    () -> Sockets.tcpStatesToPort(leaves.port()).isEmpty());
            store.awaitValue(stays);
            assertThat(store.readings(leaves)).hasSize(readings);
        }
    }
}
