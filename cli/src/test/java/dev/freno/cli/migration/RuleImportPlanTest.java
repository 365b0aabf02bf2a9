package dev.freno.cli.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.migration.RuleImportPlan.ImportDecision;
import dev.freno.cli.migration.RuleImportPlan.ImportOutcome;
import java.util.List;
import org.junit.jupiter.api.Test;

class RuleImportPlanTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long MINUTE = 60_000;

    private static ThrottleOrSkipRule throttle(String app, double ratio, long end) {
        return new ThrottleOrSkipRule(false, app, null, ratio, end, "", false);
    }

    private static List<ImportDecision> plan(
            boolean replaces, List<ThrottleOrSkipRule> there, List<ThrottleOrSkipRule> here) {
        return new RuleImportPlan(true, replaces, NOW).decideImports(there, here);
    }

    private static ImportDecision only(ThrottleOrSkipRule there) {
        return plan(false, List.of(there), List.of()).getFirst();
    }

    @Test
    void importedRuleNeverExpiresLaterThanTheOriginal() {
        for (long left = 2 * MINUTE; left < 4 * MINUTE; left += 997) {
            ImportDecision step = only(throttle("a", 1, NOW + left));
            assertThat(step.minutes() * MINUTE).isBetween(left - 2 * MINUTE, left - 1);
        }
        assertThat(only(throttle("a", 1, ThrottleOrSkipRule.PERMANENT)).minutes())
                .isZero();
    }

    /**
     * Regression: a fully throttled app could write after the import, because the rule for another spelling of its name
     * came first.
     */
    @Test
    void stricterRuleWinsIfAppNamesDifferOnlyInCase() {
        List<ImportDecision> steps =
                plan(false, List.of(throttle("Archiver", 0.1, 0), throttle("archiver", 1, 0)), List.of());
        assertThat(steps)
                .extracting(ImportDecision::outcome)
                .containsExactly(ImportOutcome.LEFT_OUT, ImportOutcome.TAKEN);
        assertThat(plan(
                        false,
                        List.of(throttle("Archiver", 0.1, 0), throttle("archiver", 0.5, 0)),
                        List.of(throttle("archiver", 1, 0))))
                .as("the one that is here stays")
                .extracting(ImportDecision::outcome)
                .containsExactly(ImportOutcome.LEFT_OUT, ImportOutcome.DIFFERENT);
    }

    /** A TTL of zero minutes would make the rule permanent. */
    @Test
    void expiredOrAlmostExpiredRuleIsNotImported() {
        for (long left : new long[] {-MINUTE, 0, 1, MINUTE}) {
            assertThat(only(throttle("a", 1, NOW + left)).outcome()).isEqualTo(ImportOutcome.LEFT_OUT);
        }
    }

    @Test
    void rulesWithADifferentMeaningHereAreSkippedWithAReason() {
        assertThat(List.of(
                        only(throttle("all", 1, 0)),
                        only(throttle("abusing-app", 1, 0)),
                        only(throttle("a", -1, 0)),
                        only(throttle("freno", 1, 0)),
                        only(new ThrottleOrSkipRule(false, "a", "mysql/main1", 1, 0, "", false)),
                        only(new ThrottleOrSkipRule(
                                true, "db1", null, 1, ThrottleOrSkipRule.UNPARSABLE_EXPIRY, "", false))))
                .allMatch(step ->
                        step.outcome() == ImportOutcome.LEFT_OUT && !step.why().isEmpty());
        assertThat(new RuleImportPlan(false, false, NOW)
                        .decideImports(List.of(throttle("all", 1, 0)), List.of())
                        .getFirst()
                        .outcome())
                .as("from another node of this freno")
                .isEqualTo(ImportOutcome.TAKEN);
    }

    @Test
    void previouslyImportedRuleIsRecognizedAsUnchanged() {
        ThrottleOrSkipRule there = throttle("Billing", 0.5, NOW + 10 * MINUTE);
        assertThat(plan(false, List.of(there), List.of(throttle("billing", 0.5, NOW + 9 * MINUTE))))
                .singleElement()
                .matches(step -> step.outcome() == ImportOutcome.SAME);
    }

    @Test
    void conflictingLocalRuleIsKeptUnlessReplaceIsSet() {
        List<ThrottleOrSkipRule> there = List.of(throttle("a", 1, 0));
        List<ThrottleOrSkipRule> here = List.of(throttle("a", 0.5, 0), throttle("b", 1, 0));
        assertThat(plan(false, there, here))
                .extracting(ImportDecision::outcome)
                .containsExactly(ImportOutcome.DIFFERENT, ImportOutcome.ONLY_HERE);
        assertThat(plan(true, there, here))
                .extracting(ImportDecision::outcome)
                .containsExactly(ImportOutcome.TAKEN, ImportOutcome.ONLY_HERE);
    }
}
