package dev.freno.server.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.features.history.StoreSeries.HostMetric;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StoreSamplerTest {
    private static final HostMetric R1_LAG = new HostMetric(PastNode.R1, "lag");

    private final StoreSampler trace =
            new StoreSampler(new StoreSpec(PastNode.MAIN1, List.of(new MetricSpec("lag", 1, 1)), IgnoreRules.NONE));

    private static Finding at(double value) {
        Reason reason = value > 1 ? Reason.THRESHOLD_EXCEEDED : Reason.OK;
        return new Finding("lag", reason, value, 1, PastNode.R1, 0, null);
    }

    private static List<Finding> lag(double value) {
        return List.of(at(value));
    }

    private @Nullable Finding worstFinding(double present) {
        trace.observe(lag(present));
        return trace.takeSample().worstFinding(0);
    }

    @Test
    void take_afterAPeakOfAMoment_hasThePeak() {
        trace.observe(lag(0.1));
        trace.observe(lag(9));
        trace.observe(lag(0.2));

        assertThat(worstFinding(0.2)).isEqualTo(at(9));
        assertThat(worstFinding(0.2)).isEqualTo(at(0.2));
    }

    @Test
    void take_afterAMomentWithoutAValue_hasThat() {
        Finding noValue = new Finding("lag", Reason.PROBE_FAILED, 0, 1, PastNode.R1, 0, FailureKind.TIMEOUT);
        trace.observe(List.of(noValue));
        trace.observe(lag(9));

        assertThat(worstFinding(9)).isEqualTo(noValue);
    }

    /** A node that begins knows nothing for a moment, which must not hide what follows. */
    @Test
    void take_whenTheFirstValueHasCome_hasThat() {
        trace.observe(List.of(new Finding("lag", Reason.NOT_COLLECTED_YET, 0, 1, null, Finding.NO_AGE, null)));
        trace.observe(lag(0.2));

        assertThat(worstFinding(0.1)).isEqualTo(at(0.2));
    }

    @Test
    void take_whenNothingHasChanged_isStillAPoint() {
        worstFinding(3);

        assertThat(worstFinding(3)).isEqualTo(at(3));
    }

    @Test
    void hosts_haveTheirHighestValueThenTheNewest() {
        trace.accept(PastNode.R1, 0, new Reading.Value(5, 1));
        trace.accept(PastNode.R1, 0, new Reading.Value(2, 2));

        assertThat(trace.takeSample().hosts().get(R1_LAG)).containsExactly(5);
        assertThat(trace.takeSample().hosts().get(R1_LAG)).containsExactly(2);

        trace.accept(PastNode.R1, 0, new Reading.Failure(FailureKind.TIMEOUT, "", 3));
        trace.takeSample();
        assertThat(trace.takeSample().hosts()).isEmpty();
    }

    @Test
    void hosts_thatHaveLeft_areThereForTheLastTime() {
        trace.accept(PastNode.R1, 0, new Reading.Value(2, 4));
        trace.hostsChanged(List.of(PastNode.R3));

        assertThat(trace.takeSample().hosts()).containsOnlyKeys(R1_LAG);
        assertThat(trace.takeSample().hosts()).isEmpty();
    }
}
