package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class LeadershipDiagnosisTest {
    private static final Duration INTERVAL = Duration.ofMillis(200);
    private static final InstanceKey A = new InstanceKey("a", 10008);
    private static final InstanceKey B = new InstanceKey("b", 10008);

    private final List<String> warnings = new ArrayList<>();
    private Duration disk = Duration.ofMillis(4);
    private Set<InstanceKey> peers = Set.of(A, B);
    private Map<InstanceKey, Duration> responseTimes = Map.of(A, Duration.ofMillis(2));
    private long nowNanos;
    private final LeadershipDiagnosis diagnosis = new LeadershipDiagnosis(
            INTERVAL, () -> new LeadershipDiagnosis.Measurements(disk, peers, responseTimes), warnings::add);

    private void observe(boolean hasLeader, int seconds) {
        for (int step = 0; step < seconds * 5; step++) {
            nowNanos += INTERVAL.toNanos();
            diagnosis.observe(hasLeader, nowNanos);
        }
    }

    @Test
    void ordinaryFailoverGivesNoWarning() {
        observe(false, 3);
        observe(true, 5);
        observe(false, 6);
        observe(true, 5);

        assertThat(warnings).isEmpty();
    }

    @Test
    void slowDiskIsNamedOnceWithItsTime() {
        disk = Duration.ofSeconds(5);
        observe(true, 1);
        observe(false, 300);

        assertThat(warnings)
                .containsExactly("the group has had no leader for 10 s. The likely cause is a slow disk under"
                        + " RaftDataDir. This node's disk took 5000 ms for its last vote, a majority answers in 2 ms,"
                        + " and this process stood still for up to 0 ms");
    }

    @Test
    void leaseThatKeepsLapsingNamesTheDistantPeers() {
        responseTimes = Map.of(A, Duration.ofMillis(1100), B, Duration.ofMillis(3000));
        for (int round = 0; round < 5; round++) {
            observe(true, 1);
            observe(false, 1);
        }

        assertThat(warnings).singleElement().asString().contains("3 times in a minute", "slow network", "in 1100 ms");
    }

    @Test
    void nodeThatStandsStillBlamesItsOwnCpuAndNotItsPeers() {
        responseTimes = Map.of(A, Duration.ofMillis(1500));
        observe(true, 1);
        nowNanos += Duration.ofMillis(900).toNanos();
        observe(false, 20);

        assertThat(warnings).singleElement().asString().contains("this node lacks CPU", "up to 900 ms");
    }

    @Test
    void silentMajorityIsNamedAgainOnlyAfterASteadyMinute() {
        responseTimes = Map.of();
        observe(false, 20);
        observe(true, 30);
        observe(false, 20);
        assertThat(warnings).singleElement().asString().contains("[a:10008, b:10008] are silent");

        observe(true, 61);
        observe(false, 20);
        assertThat(warnings).hasSize(2);
    }

    @Test
    void newCauseIsNamedAlthoughAnEarlierOneWas() {
        responseTimes = Map.of();
        observe(false, 20);
        responseTimes = Map.of(A, Duration.ofMillis(2));
        disk = Duration.ofSeconds(5);
        observe(false, 20);
        assertThat(warnings).hasSize(1);
        observe(false, 40);

        assertThat(warnings).hasSize(2).last().asString().contains("slow disk");
    }

    @Test
    void nodeThatHasNotJoinedItsGroupGivesNoWarning() {
        peers = Set.of();
        observe(false, 20);

        assertThat(warnings).isEmpty();
    }
}
