package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand.SkipHost;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BackendRuleStoreTest {
    private static ThrottleApp throttle(@Nullable Double ratio, @Nullable Expiry expiry) {
        return new ThrottleApp("app", "main", ratio, expiry, new Expiry(60_001), RuleOrigin.ofTimestampOnly(5_999));
    }

    private static Rule row(long untilMillis, double ratio) {
        return new Throttle("app", "main", ratio, new Expiry(untilMillis), RuleOrigin.ofTimestampOnly(5_000));
    }

    @Test
    void throttleWithOnlyARatioKeepsTheExpiryOfTheRow() {
        assertThat(BackendRuleStore.applyCommandToRow(row(9_000, 0.5), throttle(0.25, null)))
                .isEqualTo(row(9_000, 0.25));
    }

    /** In the original freno, setting only a TTL lost the ratio on other nodes (D21 in compatibility.md). */
    @Test
    void throttleWithOnlyAnExpiryKeepsTheRatioOfTheRow() {
        assertThat(BackendRuleStore.applyCommandToRow(row(9_000, 0.5), throttle(null, new Expiry(7_001))))
                .isEqualTo(row(8_000, 0.5));
    }

    @Test
    void throttleInheritsNothingFromAnExpiredRow() {
        assertThat(BackendRuleStore.applyCommandToRow(row(5_000, 0.5), throttle(null, null)))
                .isEqualTo(row(61_000, 1.0));
    }

    @Test
    void commandThatDoesNotFitTheTablesIsRefusedWithAReason() {
        assertThat(BackendRuleStore.findRefusalReason(
                        new ThrottleApp("a/b", null, 1.0, null, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0))))
                .contains("slash");
        assertThat(BackendRuleStore.findRefusalReason(new SkipHost("h", Expiry.NEVER, RuleOrigin.ofTimestampOnly(0))))
                .contains("permanently");
        assertThat(BackendRuleStore.findRefusalReason(new SkipHost(
                        "h".repeat(BackendRuleStore.MAX_NAME + 1), new Expiry(0), RuleOrigin.ofTimestampOnly(0))))
                .contains("513");
        assertThat(BackendRuleStore.findRefusalReason(new SkipHost(
                        "h".repeat(BackendRuleStore.MAX_NAME), new Expiry(0), RuleOrigin.ofTimestampOnly(0))))
                .isNull();
    }
}
