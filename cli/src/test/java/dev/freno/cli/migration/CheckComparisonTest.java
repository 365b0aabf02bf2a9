package dev.freno.cli.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.migration.CheckComparison.AnswerDifference;
import dev.freno.cli.migration.CheckComparison.ComparedAnswer;
import dev.freno.cli.migration.CheckComparison.MetricValue;
import java.time.Duration;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class CheckComparisonTest {
    private static final ComparedAnswer FINE = measured(200, 0.9);
    private static final ComparedAnswer BEHIND = measured(429, 1.1);
    private static final ComparedAnswer DENIED = new ComparedAnswer(417, null, "App denied", "");

    private static ComparedAnswer measured(int status, double value) {
        return new ComparedAnswer(status, new MetricValue(value, 1), status == 200 ? "" : "Threshold exceeded", "");
    }

    /**
     * Compares two nodes every half second for ten seconds. The local answer is constant, and the function returns the
     * other node's answer.
     */
    private static CheckComparison compare(
            CheckComparison comparison, ComparedAnswer here, IntFunction<ComparedAnswer> there) {
        for (int i = 0; i < 20; i++) {
            comparison.recordAnswers(Duration.ofMillis(500L * i), here, there.apply(i));
        }
        return comparison;
    }

    private static CheckComparison ofAny(boolean isByChance) {
        return new CheckComparison("any", "mysql/main1", false, isByChance);
    }

    private static CheckComparison aboutRules() {
        return new CheckComparison("report", "mysql/main1", true, false);
    }

    @Test
    void briefDisagreementsAreCountedButNotPersistent() {
        CheckComparison comparison = compare(ofAny(false), FINE, i -> i == 3 || i == 10 || i == 11 ? BEHIND : FINE);
        assertThat(comparison.hasPersistentDisagreement()).isFalse();
        assertThat(comparison.differences().count).isEqualTo(2);
        assertThat(comparison.differences().longest).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void disagreementOfSeveralSecondsIsPersistent() {
        CheckComparison comparison = compare(ofAny(false), FINE, i -> i >= 5 && i < 12 ? BEHIND : FINE);
        assertThat(comparison.hasPersistentDisagreement()).isTrue();
        assertThat(comparison.differences().longest).isEqualTo(Duration.ofMillis(3500));
    }

    @Test
    void brieflyDivergingMetricValuesAreNoDifference() {
        assertThat(compare(ofAny(false), FINE, i -> i == 3 ? measured(200, 0.1) : FINE)
                        .hasDifferences())
                .isFalse();
        assertThat(compare(ofAny(false), FINE, i -> measured(200, 0.1)).hasPersistentDisagreement())
                .isTrue();
    }

    @Test
    void denialByAPartialThrottleIsNoDifference() {
        assertThat(compare(ofAny(true), FINE, i -> DENIED).hasDifferences()).isFalse();
        assertThat(compare(ofAny(false), FINE, i -> DENIED).hasPersistentDisagreement())
                .isTrue();
    }

    @Test
    void comparisonOfRulesIgnoresDifferencesInLag() {
        assertThat(compare(aboutRules(), FINE, i -> BEHIND).hasDifferences()).isFalse();
        assertThat(compare(aboutRules(), FINE, i -> DENIED).hasPersistentDisagreement())
                .isTrue();
    }

    @Test
    void differenceNamesTheNodeThatDidNotRespond() {
        CheckComparison comparison = compare(ofAny(false), FINE, i -> ComparedAnswer.NONE);
        assertThat(comparison.differences().example)
                .isEqualTo(new AnswerDifference(FINE, ComparedAnswer.NONE, "there: no answer"));
    }
}
