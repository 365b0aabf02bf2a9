package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FaultPlanTest {
    private static List<FaultPlan.FaultRound> plans(long seed, int count) {
        return Stream.generate(new FaultPlan(seed)::nextRound).limit(count).toList();
    }

    @Test
    void sameSeedGeneratesTheSameFaultPlans() {
        assertThat(plans(42, 100)).isEqualTo(plans(42, 100)).isNotEqualTo(plans(43, 100));
    }

    @Test
    void faultPlansUseEveryKindOfFaultBeforeRepeatingOne() {
        int kinds = FaultPlan.FaultKind.values().length;
        List<FaultPlan.FaultKind> first = plans(7, kinds).stream()
                .flatMap(plan -> plan.faults().stream())
                .map(FaultPlan.PlannedFault::kind)
                .limit(kinds)
                .toList();
        assertThat(first).containsExactlyInAnyOrder(FaultPlan.FaultKind.values());
    }

    @Test
    void shortagesOccurAloneAndInEveryCombinationBeforeOneRepeats() {
        Stream<List<Boolean>> combinations = plans(7, 100).stream()
                .map(FaultPlan.FaultRound::conditions)
                .filter(conditions -> !conditions.isNormal())
                .limit(7)
                .map(conditions -> List.of(
                        conditions.fsyncDelay().isPositive(),
                        conditions.roundTrip().isPositive(),
                        conditions.cpuPercent() > 0));
        assertThat(combinations).hasSize(7).doesNotHaveDuplicates();
    }

    @Test
    void someRoundsHaveNormalConditionsAndSomeAreRepairedWithoutWaitingForProgress() {
        assertThat(plans(7, 40))
                .anyMatch(plan -> plan.conditions().isNormal() && plan.awaitsProgress())
                .anyMatch(plan -> !plan.awaitsProgress());
    }

    @Test
    void someFaultPlansHaveOverlappingFaults() {
        assertThat(plans(7, 40)).anyMatch(plan -> plan.faults().size() == 2);
    }
}
