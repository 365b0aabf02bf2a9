package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.faults.LeaderMonitor.LeadershipClaim;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LeaderMonitorTest {
    private static LeadershipClaim answer(int node, double sentMillis, double receivedMillis) {
        return new LeadershipClaim(node, Math.round(sentMillis * 1e6), Math.round(receivedMillis * 1e6));
    }

    private static List<List<LeadershipClaim>> found(LeadershipClaim... answers) {
        return LeaderMonitor.findSimultaneousLeaders(List.of(answers));
    }

    @Test
    void consecutiveLeadersAreNotReportedAsSplitBrain() {
        assertThat(found(answer(1, 0, 1), answer(1, 1, 2), answer(2, 2, 3), answer(2, 3, 4)))
                .isEmpty();
    }

    @Test
    void leaderResponseBetweenTwoResponsesOfAnotherLeaderIsReported() {
        LeadershipClaim first = answer(1, 0, 1);
        LeadershipClaim middle = answer(2, 1.2, 1.4);
        LeadershipClaim second = answer(1, 2, 3);
        assertThat(found(first, middle, second)).containsExactly(List.of(first, middle, second));
    }

    @Test
    void singleResponseOfAFormerLeaderAfterAFreezeIsReported() {
        Stream<LeadershipClaim> ofNew = Stream.iterate(0, i -> i + 1).limit(100).map(i -> answer(2, i, i + 0.5));
        List<LeadershipClaim> all =
                Stream.concat(Stream.of(answer(1, 50.5, 50.9)), ofNew).toList();
        assertThat(LeaderMonitor.findSimultaneousLeaders(all)).isNotEmpty();
    }

    @Test
    void overlappingLeaderResponsesAreNotReportedAsSplitBrain() {
        assertThat(found(answer(1, 0, 1), answer(2, 0.5, 2.5), answer(1, 2, 3))).isEmpty();
    }

    @Test
    void lateResponseToARequestSentBeforeAFreezeIsNotReported() {
        assertThat(found(answer(1, 0, 1), answer(2, 900, 901), answer(2, 9_999, 10_000), answer(1, 1, 10_000)))
                .isEmpty();
    }

    @Test
    void leadershipThatReturnsAfterASecondIsNotReportedAsSplitBrain() {
        assertThat(found(answer(1, 0, 1), answer(2, 600, 601), answer(1, 1_300, 1_301)))
                .isEmpty();
    }
}
