package dev.freno.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleCommand.UnthrottleApp;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests throttles that alerts create, and how they combine with the throttles of operators. */
class AlertRulesTest {
    private static final long NOW = 1_000_000;
    private static final long LATER = NOW + 900_000;

    private Rules rules = Rules.NONE;

    private void apply(RuleCommand command) {
        for (RuleCommand one : rules.expandToStoredNameVariants(command)) {
            rules = rules.applyCommand(one).rules();
        }
    }

    private void fires(String group, long since, @Nullable String store) {
        Expiry until = new Expiry(LATER);
        apply(new ThrottleApp("archiver", store, new Alert(group, since), 1.0, until, until, origin("alert " + group)));
    }

    private void isOver(String group, long since, @Nullable String store) {
        apply(new UnthrottleApp("archiver", store, new Alert(group, since), origin(null)));
    }

    private static RuleOrigin origin(@Nullable String reason) {
        return new RuleOrigin(null, null, NOW, reason);
    }

    private double held(String store, long at) {
        Throttle rule = rules.findThrottle("archiver", store, at);
        return rule == null ? 0 : rule.ratio();
    }

    @Test
    void alertThrottlesItsStoreUntilItIsResolvedOrExpires() {
        fires("a1", 10, "main1");
        assertThat(held("main1", NOW)).isEqualTo(1);
        assertThat(held("main2", NOW)).isZero();
        assertThat(held("main1", LATER)).isZero();
        isOver("a1", 10, "main1");
        assertThat(rules).isEqualTo(Rules.NONE);
    }

    @Test
    void alertDoesNotWeakenOrRemoveAnOperatorsThrottle() {
        apply(new ThrottleApp("archiver", "main1", 0.3, Expiry.NEVER, Expiry.NEVER, origin("index build")));
        Rules said = rules;
        fires("a1", 10, "main1");
        assertThat(held("main1", NOW)).isEqualTo(1);
        assertThat(held("main1", LATER)).isEqualTo(0.3);
        isOver("a1", 10, "main1");
        assertThat(rules).isEqualTo(said);
    }

    @Test
    void appStaysThrottledUntilAllItsAlertsAreResolved() {
        fires("a1", 10, null);
        fires("b2", 20, null);
        isOver("a1", 10, null);
        assertThat(held("main1", NOW)).isEqualTo(1);
        assertThat(Objects.requireNonNull(rules.findThrottle("archiver", "main1", NOW))
                        .origin()
                        .reason())
                .isEqualTo("alert b2");
        isOver("b2", 20, null);
        assertThat(held("main1", NOW)).isZero();
    }

    @Test
    void lateResolutionOfAnOldAlertDoesNotEndTheNewAlertsThrottle() {
        fires("a1", 10, "main1");
        fires("a1", 500, "main1");
        assertThat(rules.throttles()).hasSize(1);
        isOver("a1", 10, "main1");
        assertThat(held("main1", NOW)).isEqualTo(1);
        isOver("a1", 500, "main1");
        assertThat(rules).isEqualTo(Rules.NONE);
    }

    /** The older of two notifications for the alert group is delivered last. */
    @Test
    void resolvingAnAlertGroupRemovesAllItsThrottles() {
        fires("a1", 500, "main1");
        fires("a1", 10, "main1");
        assertThat(rules.throttles()).hasSize(2);
        isOver("a1", 500, "main1");
        assertThat(rules).isEqualTo(Rules.NONE);
    }

    @Test
    void unthrottleByAnOperatorAlsoRemovesThrottlesOfAlerts() {
        apply(new ThrottleApp("Archiver", "main1", 0.3, Expiry.NEVER, Expiry.NEVER, origin(null)));
        fires("a1", 10, "main1");
        fires("b2", 10, "main1");
        fires("a1", 10, "main2");
        apply(new UnthrottleApp("archiver", "main1", origin(null)));
        assertThat(held("main1", NOW)).isZero();
        assertThat(held("main2", NOW)).isEqualTo(1);
    }

    @Test
    void repeatedAlertIsRedundantUnlessItsReasonChanges() {
        Expiry until = new Expiry(LATER + 1);
        Alert alert = new Alert("a1", 10);
        RuleCommand again = new ThrottleApp("archiver", null, alert, 1.0, until, until, origin("alert a1"));
        assertThat(rules.isRedundantAlertCommand(again)).isFalse();
        fires("a1", 10, null);
        assertThat(rules.isRedundantAlertCommand(again)).isTrue();
        assertThat(rules.isRedundantAlertCommand(
                        new ThrottleApp("archiver", null, alert, 1.0, until, until, origin("alert a1, b2"))))
                .isFalse();
        assertThat(rules.isRedundantAlertCommand(new UnthrottleApp("archiver", null, alert, origin(null))))
                .isFalse();
        isOver("a1", 10, null);
        assertThat(rules.isRedundantAlertCommand(new UnthrottleApp("archiver", null, alert, origin(null))))
                .isTrue();
    }

    /** A scope that an older version stored as a plain store name must still be read as that store. */
    @Test
    void ruleScopeRoundTripsThroughText() {
        for (RuleScope scope : new RuleScope[] {
            new RuleScope(null, null),
            new RuleScope("main1", null),
            new RuleScope(null, new Alert("0a1b", 0)),
            new RuleScope("main1", new Alert("0a1b", Long.MAX_VALUE / 1_000_000))
        }) {
            assertThat(RuleScope.parse(scope.text())).isEqualTo(scope);
        }
        assertThat(RuleScope.parse("mysql/main1")).isEqualTo(new RuleScope("mysql/main1", null));
        assertThat(new RuleScope("main1", new Alert("0a1b", 35)).text()).isEqualTo("main1/alert-0a1b-z");
    }
}
