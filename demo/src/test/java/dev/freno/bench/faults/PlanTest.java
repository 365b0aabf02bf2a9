package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PlanTest {
    private static List<FaultPlan.Round> plans(long seed, int count) {
        return Stream.generate(new FaultPlan(seed)::nextRound).limit(count).toList();
    }

    @Test
    void plans_ofTheSameSeed_areTheSame() {
        assertThat(plans(42, 100)).isEqualTo(plans(42, 100)).isNotEqualTo(plans(43, 100));
    }

    @Test
    void plans_ofAnySeed_haveEveryKindBeforeOneComesAgain() {
        int kinds = FaultPlan.Kind.values().length;
        List<FaultPlan.Kind> first = plans(7, kinds).stream()
                .flatMap(plan -> plan.faults().stream())
                .map(FaultPlan.Fault::kind)
                .limit(kinds)
                .toList();
        assertThat(first).containsExactlyInAnyOrder(FaultPlan.Kind.values());
    }

    @Test
    void plans_haveFaultsThatOverlap() {
        assertThat(plans(7, 40)).anyMatch(plan -> plan.faults().size() == 2);
    }
}
