package dev.freno.server.stores.mysql;

import static dev.freno.server.stores.mysql.ProbedStore.parseAddress;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the path from probes of real replicas to the aggregate that checks use. */
@Tag("slow")
class StoreStateIT {
    private static final HostIgnoreRules ONE = new HostIgnoreRules(1, 0, false);

    private MariaDbCluster lab;
    private InstanceKey first;
    private InstanceKey second;

    @BeforeEach
    void heal() {
        lab = SharedTestCluster.reset();
        first = parseAddress(lab.replica(0).address());
        second = parseAddress(lab.replica(1).address());
    }

    @AfterEach
    void healAgain() {
        SharedTestCluster.reset();
    }

    private ProbedStore store(HostIgnoreRules ignore) {
        return new ProbedStore(ProbedStore.settings(lab.probeUser()), ignore, "");
    }

    private static void awaitCollected(ProbedStore store) {
        Eventually.eventually("a value", ProbedStore.SOON, () -> isCollected(store));
    }

    private static boolean isCollected(ProbedStore store) {
        return store.aggregate() instanceof MetricAggregate.HighestValue collected
                && ProbedStore.MOMENTS.now().nanos() <= collected.staleAfterNanos();
    }

    /** Adds a host to the first one. The store must keep its value until a probe of either host can have timed out. */
    private void assertJoinKeepsTheValue(ProbedStore store, InstanceKey joining) {
        long probedNanos = store.awaitValue(first).atNanos();
        store.setHosts(List.of(first, joining));
        if (!isCollected(store)) {
            assertThat(Duration.ofNanos(ProbedStore.MOMENTS.now().nanos() - probedNanos))
                    .as("the age of the value when the store lost it")
                    .isGreaterThan(ProbeSettings.DEFAULT_DEADLINE);
        }
    }

    @Test
    void killedHostFailsTheMetricUnlessOneHostMayBeIgnored() {
        try (ProbedStore strict = store(HostIgnoreRules.NONE).setHosts(List.of(first, second));
                ProbedStore lenient = store(ONE).setHosts(List.of(first, second))) {
            awaitCollected(strict);
            awaitCollected(lenient);
            lab.killReplica(0);
            Eventually.eventually(
                    "failed", ProbedStore.SOON, () -> strict.aggregate() instanceof MetricAggregate.Failed);
            lenient.awaitFailure(first, ProbeFailureKind.CONNECT);
            awaitCollected(lenient);
            lab.repairReplica(0);
            awaitCollected(strict);
        }
    }

    @Test
    void frozenReplicaInvalidatesTheMetricAfterTheFreshnessDeadline() {
        try (ProbedStore store = store(HostIgnoreRules.NONE).setHosts(List.of(first, second))) {
            awaitCollected(store);
            lab.freezeReplica(0);
            long frozenAt = ProbedStore.MOMENTS.now().nanos();
            Eventually.eventually(
                    "deadline passed",
                    ProbedStore.SOON,
                    () -> ProbedStore.MOMENTS.now().nanos() > frozenAt + ProbedStore.FRESHNESS_NANOS);
            assertThat(isCollected(store)).isFalse();
            lab.repairReplica(0);
            awaitCollected(store);
        }
    }

    @Test
    void joiningHostDoesNotInterruptTheMetric() {
        try (ProbedStore store = store(HostIgnoreRules.NONE).setHosts(List.of(first))) {
            assertJoinKeepsTheValue(store, second);
            store.awaitValue(second);
            awaitCollected(store);
        }
    }

    @Test
    void hangingNewHostFailsTheMetricUnlessOneHostMayBeIgnored() {
        try (UnresponsiveServer silent = UnresponsiveServer.acceptingConnections();
                ProbedStore strict = store(HostIgnoreRules.NONE).setHosts(List.of(first));
                ProbedStore lenient = store(ONE).setHosts(List.of(first))) {
            awaitCollected(lenient);
            InstanceKey hung = silent.addressOn("127.0.0.1");
            lenient.setHosts(List.of(first, hung));
            assertJoinKeepsTheValue(strict, hung);
            Eventually.eventually(
                    "failed", ProbedStore.SOON, () -> strict.aggregate() instanceof MetricAggregate.Failed);
            lenient.awaitFailure(hung, ProbeFailureKind.TIMEOUT);
            awaitCollected(lenient);
        }
    }
}
