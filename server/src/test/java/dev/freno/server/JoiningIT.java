package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.NewHostExclusionReason;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PrimaryHeartbeatWriter;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests hosts that are added to a running store, with real replication. */
@Tag("slow")
class JoiningIT {
    /** Higher than the lag of a healthy replica on a busy machine. */
    private static final double THRESHOLD = 3;

    private static final Duration FRESHNESS = Duration.ofSeconds(5);
    private static final String LAG =
            "\"MetricQuery\": \"" + PrimaryHeartbeatWriter.LAG_QUERY + "\", \"ThrottleThreshold\": " + THRESHOLD
                    + ", \"ProbeDeadlineMillis\": 5000, \"FreshnessMillis\": " + FRESHNESS.toMillis();
    private static final String LONG = ", \"JoinGraceSeconds\": 3600";
    private static final int CHECKED = FreePorts.allocate();

    private MariaDbCluster lab;
    private InstanceKey first;
    private InstanceKey second;
    private StoresWithManualHosts stores;

    @BeforeEach
    void start() {
        lab = SharedTestCluster.reset();
        first = InstanceKey.parse(lab.replica(0).address(), 3306);
        second = InstanceKey.parse(lab.replica(1).address(), 3306);
        stores = new StoresWithManualHosts(
                lab,
                clusterJson("plain", LAG, "unused"),
                clusterJson("graceful", LAG + LONG, "unused"),
                clusterJson("checked", LAG + ", \"HttpCheckPort\": " + CHECKED, "unused"));
    }

    @AfterEach
    void stop() {
        stores.close();
        SharedTestCluster.reset();
    }

    private void await(String store, CheckReason reason) {
        Eventually.eventually(
                store,
                LocalNode.AWAIT_TIMEOUT,
                () -> stores.currentMetricResult(store).reason(),
                reason::equals);
    }

    private void beginHealthy(String... names) {
        for (String name : names) {
            stores.setHosts(name, first);
        }
        for (String name : names) {
            await(name, CheckReason.OK);
        }
    }

    private void delaySecond() {
        lab.delayReplica(1, Duration.ofMinutes(10));
    }

    /** Checks the store continuously until the condition holds, and returns all reasons that occurred. */
    private Set<CheckReason> foundUntil(String store, BooleanSupplier isSo) {
        Set<CheckReason> found = EnumSet.noneOf(CheckReason.class);
        Eventually.eventually("end of the watch of " + store, LocalNode.AWAIT_TIMEOUT, () -> {
            found.add(stores.currentMetricResult(store).reason());
            return isSo.getAsBoolean();
        });
        found.add(stores.currentMetricResult(store).reason());
        return found;
    }

    /** In the original freno, every new host briefly caused a 500, and a lagging new host throttled its store (D29). */
    @Test
    void laggingNewReplicaThrottlesOnlyTheStoreWithoutAJoinGracePeriod() {
        beginHealthy("plain", "graceful");
        delaySecond();
        stores.setHosts("plain", first, second);
        await("plain", CheckReason.THRESHOLD_EXCEEDED);
        long joined = StoresWithManualHosts.MOMENTS.now().nanos();
        stores.setHosts("graceful", first, second);
        assertThat(foundUntil("graceful", () -> stores.exceedsThreshold("graceful", second, THRESHOLD, joined)))
                .containsExactly(CheckReason.OK);
        assertThat(joining("graceful")).isEqualTo(NewHostExclusionReason.GRACE);

        lab.repairReplica(1);
        Eventually.eventually("counted", LocalNode.AWAIT_TIMEOUT, () -> joining("graceful") == null);
        delaySecond();
        await("graceful", CheckReason.THRESHOLD_EXCEEDED);
    }

    private @Nullable NewHostExclusionReason joining(String store) {
        HostReading host = stores.findHostReading(store, second);
        assertThat(host).isNotNull();
        return host == null
                ? null
                : host.newHostExclusionReason(
                        FRESHNESS.toNanos(), StoresWithManualHosts.MOMENTS.now().nanos());
    }

    /**
     * In the original freno, a new host that accepted connections but never responded blocked its store forever (D28).
     */
    @Test
    void hangingNewHostFailsOnlyTheStoreWithoutAJoinGracePeriod() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
            InstanceKey hung = new InstanceKey("127.0.0.1", silent.getLocalPort());
            beginHealthy("plain", "graceful");
            stores.setHosts("graceful", first, hung);
            stores.setHosts("plain", first, hung);
            assertThat(foundUntil(
                            "graceful",
                            () -> stores.currentMetricResult("plain").reason() == CheckReason.PROBE_FAILED))
                    .containsExactly(CheckReason.OK);
            stores.setHosts("plain", first);
            await("plain", CheckReason.OK);
        }
    }

    /** In the original freno, a recovered host briefly counted with its value from before it was skipped (D30). */
    @Test
    void recoveredHostCountsWithItsCurrentLag() {
        beginHealthy("plain");
        stores.setHosts("plain", first, second);
        Eventually.eventually("counted", LocalNode.AWAIT_TIMEOUT, () -> joining("plain") == null);
        stores.skipHosts("plain", second);
        delaySecond();
        long skipped = StoresWithManualHosts.MOMENTS.now().nanos();
        assertThat(foundUntil("plain", () -> stores.exceedsThreshold("plain", second, THRESHOLD, skipped)))
                .containsExactly(CheckReason.OK);
        stores.skipHosts("plain");
        assertThat(stores.currentMetricResult("plain").reason()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
    }

    /** When a node starts, every host is waiting for its first HTTP check. */
    @Test
    void storeHasNoValueUntilTheFirstHttpCheckEnds() {
        try (FakeHealthEndpoint silent =
                FakeHealthEndpoint.startWithStatus(FakeHealthEndpoint.SILENCE, "127.0.0.1", CHECKED)) {
            stores.setHosts("checked", second);
            assertThat(joining("checked")).isEqualTo(NewHostExclusionReason.FIRST_HTTP_CHECK);
            assertThat(stores.currentMetricResult("checked").reason()).isEqualTo(CheckReason.NOT_COLLECTED_YET);
            assertThat(foundUntil("checked", () -> joining("checked") == null))
                    .isSubsetOf(CheckReason.NOT_COLLECTED_YET, CheckReason.OK);
            await("checked", CheckReason.OK);
            assertThat(silent.requestedPaths()).isNotEmpty();
        }
    }

    /**
     * In the original freno, a host that was added to a running store counted until its first HTTP check, five seconds
     * later (D47).
     */
    @Test
    void newHostWhoseHttpCheckReturns404NeverAffectsChecks() {
        stores.extendHttpCheckTimeout();
        InstanceKey dead = new InstanceKey("127.0.0.13", FreePorts.allocate());
        try (FakeHealthEndpoint living = FakeHealthEndpoint.startWithStatus(200, "127.0.0.1", CHECKED);
                FakeHealthEndpoint out =
                        FakeHealthEndpoint.startWithStatus(FakeHealthEndpoint.SILENCE, "127.0.0.13", CHECKED)) {
            beginHealthy("checked");
            stores.setHosts("checked", first, dead);
            assertThat(foundUntil("checked", () -> wasRead(dead))).containsExactly(CheckReason.OK);
            out.setStatus(404);
            assertThat(foundUntil("checked", () -> out.requestedPaths().size() >= 2))
                    .containsExactly(CheckReason.OK);
            out.setStatus(200);
            await("checked", CheckReason.PROBE_FAILED);
            assertThat(living.requestedPaths()).isNotEmpty();
        }
    }

    private boolean wasRead(InstanceKey host) {
        HostReading known = stores.findHostReading("checked", host);
        return known != null && known.reading() != null;
    }
}
