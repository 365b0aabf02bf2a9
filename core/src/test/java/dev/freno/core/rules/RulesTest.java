package dev.freno.core.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class RulesTest {
    private static final long NOW = 1_700_000_000_000L;
    private static final Expiry HOUR = Expiry.afterMinutes(NOW, 60);
    private static final Expiry TEN_MINUTES = Expiry.afterMinutes(NOW, 10);

    private static RuleCommand.ThrottleApp throttle(
            String app, @Nullable String store, @Nullable Double ratio, @Nullable Expiry expiry) {
        return new RuleCommand.ThrottleApp(app, store, ratio, expiry, HOUR, RuleOrigin.ofTimestampOnly(NOW));
    }

    private static Rules rules(RuleCommand... commands) {
        Rules rules = Rules.NONE;
        for (RuleCommand command : commands) {
            Rules.ApplyResult change = rules.applyCommand(command);
            assertThat(change.refusal()).isNull();
            rules = change.rules();
        }
        return rules;
    }

    private static Throttle only(Rules rules) {
        assertThat(rules.throttles()).hasSize(1);
        return rules.throttles().getFirst();
    }

    /**
     * A command with only a ratio keeps the existing TTL, and a command with only a TTL keeps the existing ratio. A new
     * rule gets the defaults: ratio 1, for 60 minutes.
     */
    @ParameterizedTest
    @CsvSource({
        "true, true, 0.25, 10, 0.25, 10",
        "true, false, 0.25, 60, 0.25, 30",
        "false, true, 1, 10, 0.5, 10",
        "false, false, 1, 60, 0.5, 30"
    })
    void throttleCommandKeepsTheRatioOrTtlThatItOmits(
            boolean withRatio, boolean withTtl, double newRatio, long newTtl, double keptRatio, long keptTtl) {
        RuleCommand command =
                throttle("a", null, withRatio ? 0.25 : null, withTtl ? Expiry.afterMinutes(NOW, 10) : null);
        Rules throttled = rules(throttle("a", null, 0.5, Expiry.afterMinutes(NOW, 30)));
        assertThat(only(rules(command)))
                .isEqualTo(new Throttle(
                        "a", null, newRatio, Expiry.afterMinutes(NOW, newTtl), RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(only(throttled.applyCommand(command).rules()))
                .isEqualTo(new Throttle(
                        "a", null, keptRatio, Expiry.afterMinutes(NOW, keptTtl), RuleOrigin.ofTimestampOnly(NOW)));
    }

    /** The origin shows whom to ask about a rule: the operator who changed it last. */
    @Test
    void updatedRuleRecordsTheOriginOfTheLatestCommand() {
        RuleOrigin first = new RuleOrigin("ann", "10.1.2.3", NOW, "index build");
        RuleOrigin second = new RuleOrigin("bob", "10.1.2.4", NOW + 1, null);
        Rules throttled = rules(
                new RuleCommand.ThrottleApp("a", null, 0.5, null, HOUR, first),
                new RuleCommand.ThrottleApp("a", null, null, TEN_MINUTES, HOUR, second));
        assertThat(only(throttled)).isEqualTo(new Throttle("a", null, 0.5, TEN_MINUTES, second));
        Rules skipped =
                rules(new RuleCommand.SkipHost("h", HOUR, second), new RuleCommand.SkipHost("h", TEN_MINUTES, first));
        assertThat(skipped.skippedHosts()).containsExactly(new SkippedHost("h", TEN_MINUTES, first));
    }

    @Test
    void exemptionIsMatchedLikeAThrottleAndMustExpire() {
        Rules rules = rules(
                new RuleCommand.ExemptApp("Batch", null, TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.ExemptApp("batch", "s1", HOUR, RuleOrigin.ofTimestampOnly(NOW)),
                throttle("batch", null, 1.0, null));
        assertThat(rules.findExemption("batch:archive", "s1", NOW)).returns(HOUR, Exemption::expiry);
        assertThat(rules.findExemption("batch", "s2", NOW)).returns(TEN_MINUTES, Exemption::expiry);
        assertThat(rules.findExemption("other", "s1", NOW)).isNull();
        assertThat(rules.findExemption("batch", "s1", HOUR.epochMillis())).isNull();
        assertThat(rules.earliestExpiry()).isEqualTo(TEN_MINUTES);

        Rules later = rules.applyCommand(new RuleCommand.DropExpired(TEN_MINUTES.epochMillis()))
                .rules();
        assertThat(later.exemptions()).extracting(Exemption::key).containsExactly("batch/s1");
        Rules ended = later.applyCommand(new RuleCommand.UnexemptApp("batch", "s1", RuleOrigin.ofTimestampOnly(NOW)))
                .rules();
        assertThat(ended).isEqualTo(rules(throttle("batch", null, 1.0, null)));
        assertThat(rules.expandToStoredNameVariants(
                        new RuleCommand.UnexemptApp("BATCH", null, RuleOrigin.ofTimestampOnly(NOW))))
                .containsExactly(new RuleCommand.UnexemptApp("Batch", null, RuleOrigin.ofTimestampOnly(NOW)));
        assertThatThrownBy(() -> new Exemption("a", null, Expiry.NEVER, RuleOrigin.ofTimestampOnly(NOW)))
                .hasMessageContaining("an exemption ends");
    }

    @Test
    void numberOfExemptionsIsLimited() {
        List<Exemption> most = new ArrayList<>();
        for (int i = 0; i < Rules.MAX_EXEMPTIONS; i++) {
            most.add(new Exemption("a" + i, null, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        }
        Rules full = Rules.of(most);
        assertThat(full.applyCommand(new RuleCommand.ExemptApp("b", null, HOUR, RuleOrigin.ofTimestampOnly(NOW)))
                        .refusal())
                .isEqualTo("there are already 1000 exemptions");
        assertThat(full.applyCommand(
                                new RuleCommand.ExemptApp("a1", null, TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)))
                        .refusal())
                .isNull();
    }

    /** Replaying a log must not refuse a rule that an older version of freno accepted. */
    @Test
    void withoutReservedCapacityPartialThrottlesMayFillTheWholeLimit() {
        List<Throttle> before = new ArrayList<>();
        for (int i = 1; i < Rules.MAX_THROTTLES; i++) {
            before.add(new Throttle("a" + i, "main1", 0.5, Expiry.NEVER, RuleOrigin.UNKNOWN));
        }
        Rules full = Rules.of(before);
        assertThat(full.applyCommand(throttle("last", "main1", 0.5, null)).refusal())
                .contains("the last 1000 places");
        Rules.ApplyResult granted = full.applyCommand(throttle("last", "main1", 0.5, null), 0);
        assertThat(granted.refusal()).isNull();
        assertThat(granted.rules()
                        .applyCommand(throttle("more", null, 1.0, null), 0)
                        .refusal())
                .contains("there are already 10000");
    }

    @Test
    void throttleCommandInheritsNothingFromAnExpiredRule() {
        Rules ended = rules(throttle("a", null, 0.5, new Expiry(NOW)));
        assertThat(only(ended.applyCommand(throttle("a", null, null, null)).rules()))
                .isEqualTo(new Throttle("a", null, 1, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
    }

    @Test
    void storeThrottleIsIndependentOfTheThrottleForAllStores() {
        Rules rules = rules(throttle("a", null, 0.5, TEN_MINUTES), throttle("a", "s", null, null));
        assertThat(rules.throttles())
                .containsExactly(
                        new Throttle("a", null, 0.5, TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)),
                        new Throttle("a", "s", 1, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(rules(
                                throttle("a", null, 0.5, TEN_MINUTES),
                                throttle("a", "s", null, null),
                                new RuleCommand.UnthrottleApp("a", null, RuleOrigin.ofTimestampOnly(NOW)))
                        .throttles())
                .containsExactly(new Throttle("a", "s", 1, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
    }

    @Test
    void removingARuleThatDoesNotExistChangesNothing() {
        Rules rules = rules(throttle("a", "s", null, null));
        for (RuleCommand command : List.of(
                new RuleCommand.UnthrottleApp("a", null, RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.UnthrottleApp("b", null, RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.RecoverHost("h", RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.DropExpired(NOW))) {
            assertThat(rules.applyCommand(command)).isEqualTo(new Rules.ApplyResult(rules, null));
            assertThat(rules.applyCommand(command).rules()).isSameAs(rules);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "a:b:c, s, 0.1",
        "a:b:c, other, 0.2",
        "a:b:x, s, 0.3",
        "a:b, s, 0.3",
        "a:x:y, s, 0.4",
        "a, s, 0.4",
        "a:, s, 0.4",
        "ab, s, 0.5",
        "all, s, 0.5",
        "all:x, s, 0.5",
        "'', s, 0.5",
        "a::, s, 0.4"
    })
    void lookupFindsTheMostSpecificAppName(String app, String store, double ratio) {
        Rules rules = rules(
                throttle("a:b:c", "s", 0.1, null),
                throttle("a:b:c", "other", 0.2, null),
                throttle("a:b", null, 0.3, null),
                throttle("a", null, 0.4, null),
                throttle("all", null, 0.5, null));
        Throttle found = rules.findThrottle(app, store, NOW);
        assertThat(found)
                .isNotNull()
                .extracting(throttle -> throttle == null ? -1 : throttle.ratio())
                .isEqualTo(ratio);
    }

    @ParameterizedTest
    @CsvSource({"0.3, 0.7, s", "0.7, 0.3, ''", "0.5, 0.5, s"})
    void higherRatioWinsBetweenStoreThrottleAndGlobalThrottle(double everywhere, double here, String store) {
        Rules rules = rules(throttle("a", null, everywhere, null), throttle("a", "s", here, null));
        Throttle found = rules.findThrottle("a", "s", NOW);
        assertThat(found)
                .isEqualTo(new Throttle(
                        "a",
                        store.isEmpty() ? null : store,
                        Math.max(everywhere, here),
                        HOUR,
                        RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(rules.findThrottle("a", "other", NOW))
                .isEqualTo(new Throttle("a", null, everywhere, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
    }

    @Test
    void ratioZeroExemptsAnAppFromTheThrottleOfAllApps() {
        Rules rules = rules(throttle("all", null, 1.0, null), throttle("a", null, 0.0, null));
        assertThat(rules.findThrottle("a", "s", NOW))
                .isEqualTo(new Throttle("a", null, 0, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(rules.findThrottle("b", "s", NOW))
                .isEqualTo(new Throttle("all", null, 1, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
    }

    @Test
    void ruleStopsMatchingAtItsExpiryTime() {
        Rules rules = rules(throttle("a:b", null, 1.0, new Expiry(NOW + 5)), throttle("a", null, 0.5, Expiry.NEVER));
        assertThat(rules.findThrottle("a:b", "s", NOW + 4))
                .isEqualTo(new Throttle("a:b", null, 1, new Expiry(NOW + 5), RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(rules.findThrottle("a:b", "s", NOW + 5))
                .isEqualTo(new Throttle("a", null, 0.5, Expiry.NEVER, RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(rules.findThrottle("a:b", "s", Long.MAX_VALUE - 1)).isNotNull();
        assertThat(Rules.NONE.findThrottle("a", "s", NOW)).isNull();
    }

    @Test
    void hostIsSkippedByNameOrByNameAndPort() {
        Rules rules = rules(
                new RuleCommand.SkipHost("h1", TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.SkipHost("h2:3307", TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.SkipHost("[::1]:3306", TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.SkipHost("::2", TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(skipped(rules, "h1:1")).isTrue();
        assertThat(skipped(rules, "h1.example:1")).isFalse();
        assertThat(skipped(rules, "h2:3307")).isTrue();
        assertThat(skipped(rules, "h2:3306")).isFalse();
        assertThat(skipped(rules, "[::1]:3306")).isTrue();
        assertThat(skipped(rules, "[::1]:3307")).isFalse();
        assertThat(skipped(rules, "[::2]:9")).isTrue();
        assertThat(rules.isHostSkipped(InstanceKey.parse("h1:1", 1), TEN_MINUTES.epochMillis() - 1))
                .isTrue();
        assertThat(rules.isHostSkipped(InstanceKey.parse("h1:1", 1), TEN_MINUTES.epochMillis()))
                .isFalse();
        assertThat(skipped(
                        rules.applyCommand(new RuleCommand.RecoverHost("h1", RuleOrigin.ofTimestampOnly(NOW)))
                                .rules(),
                        "h1:1"))
                .isFalse();
    }

    /** Regression: a host that was skipped as {@code DB1} was still counted as {@code db1}. */
    @Test
    void skippedHostNamesAreCaseInsensitive() {
        Rules rules = run(Rules.NONE, new RuleCommand.SkipHost("DB1", TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(skipped(rules, "db1:1")).isTrue();
        assertThat(skipped(rules, "Db1:1")).isTrue();
        assertThat(run(rules, new RuleCommand.SkipHost("db1", HOUR, RuleOrigin.ofTimestampOnly(NOW)))
                        .skippedHosts())
                .containsExactly(new SkippedHost("DB1", HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(run(rules, new RuleCommand.RecoverHost("db1", RuleOrigin.ofTimestampOnly(NOW))))
                .isEqualTo(Rules.NONE);
    }

    private static boolean skipped(Rules rules, String host) {
        return rules.isHostSkipped(InstanceKey.parse(host, 1), NOW);
    }

    @Test
    void dropExpiredRemovesExactlyTheExpiredRules() {
        Rules rules = rules(
                throttle("a", null, 1.0, new Expiry(NOW)),
                throttle("a", "s", 1.0, new Expiry(NOW + 1)),
                throttle("b", null, 1.0, Expiry.NEVER),
                new RuleCommand.SkipHost("h1", new Expiry(NOW), RuleOrigin.ofTimestampOnly(NOW)),
                new RuleCommand.SkipHost("h2", new Expiry(NOW + 1), RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(rules.earliestExpiry()).isEqualTo(new Expiry(NOW));
        Rules left = rules.applyCommand(new RuleCommand.DropExpired(NOW)).rules();
        assertThat(left.throttles()).extracting(Throttle::key).containsExactly("a/s", "b");
        assertThat(left.skippedHosts()).extracting(SkippedHost::host).containsExactly("h2");
        assertThat(left.earliestExpiry()).isEqualTo(new Expiry(NOW + 1));
        assertThat(rules.findRulesRemovedByExpiry(left, NOW))
                .extracting(Rule::key)
                .containsExactly("a", "h1");
        assertThat(rules.findRulesRemovedByExpiry(Rules.NONE, NOW))
                .as("somebody has ended the others")
                .hasSize(2);
        assertThat(rules.findRulesRemovedByExpiry(rules, NOW)).isEmpty();
        assertThat(rules.throttles()).hasSize(3);
    }

    @Test
    void newThrottleIsRefusedAtTheThrottleLimit() {
        List<Throttle> many = new ArrayList<>();
        for (int i = 0; i < Rules.MAX_THROTTLES; i++) {
            many.add(new Throttle("app" + i / 2, i % 2 == 0 ? null : "s", 1, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        }
        Rules full = Rules.of(many);
        Rules.ApplyResult refused = full.applyCommand(throttle("one-more", null, null, null));
        assertThat(refused.rules()).isSameAs(full);
        assertThat(refused.refusal()).contains("10000");
        assertThat(full.applyCommand(throttle("app0", "s", 0.5, null)).refusal())
                .isNull();
        Rules room = full.applyCommand(new RuleCommand.UnthrottleApp("app0", "s", RuleOrigin.ofTimestampOnly(NOW)))
                .rules();
        assertThat(room.applyCommand(throttle("one-more", null, null, null)).refusal())
                .isNull();
    }

    @Test
    void newSkippedHostIsRefusedAtTheLimit() {
        List<SkippedHost> many = new ArrayList<>();
        for (int i = 0; i < Rules.MAX_SKIPPED_HOSTS; i++) {
            many.add(new SkippedHost("h" + i, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        }
        Rules full = Rules.of(many);
        Rules.ApplyResult refused =
                full.applyCommand(new RuleCommand.SkipHost("one-more", HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        assertThat(refused.rules()).isSameAs(full);
        assertThat(refused.refusal()).contains("10000");
        assertThat(full.applyCommand(new RuleCommand.SkipHost("h0", TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)))
                        .refusal())
                .isNull();
    }

    /** Regression: other throttles used up the whole limit, and an operator could no longer stop a job. */
    @Test
    void reservedCapacityAcceptsOnlyFullThrottles() {
        List<Throttle> many = new ArrayList<>();
        for (int i = 0; i < Rules.MAX_THROTTLES - Rules.RESERVED_FOR_FULL_THROTTLES; i++) {
            many.add(new Throttle("app" + i, null, 1, HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        }
        Rules crowded = Rules.of(many);
        assertThat(crowded.applyCommand(throttle("b", null, 0.9, null)).refusal())
                .contains("9000", "1000", "completely");
        assertThat(crowded.applyCommand(throttle("b", "s", 1.0, null)).refusal())
                .isNotNull();
        assertThat(crowded.applyCommand(throttle("app0", null, 0.5, null)).refusal())
                .isNull();
        Rules.ApplyResult brake = crowded.applyCommand(throttle("b", null, null, null));
        assertThat(brake.refusal()).isNull();
        assertThat(brake.rules().findThrottle("b", "s", NOW)).isNotNull();
        assertThat(brake.rules().throttles()).hasSize(many.size() + 1);
    }

    /**
     * Regression: {@code Billing}, and {@code billing} with a trailing space, bypassed a throttle of {@code billing}.
     */
    @Test
    void throttleLookupIgnoresCaseAndWhitespaceInAppNames() {
        Rules rules = rules(throttle("Billing", null, 0.5, null), throttle("batch : Night", "s", 1.0, null));
        assertThat(rules.findThrottle(AppName.normalize("billing "), "s", NOW))
                .extracting(Throttle::key)
                .isEqualTo("Billing");
        assertThat(rules.findThrottle(AppName.normalize("BILLING:x"), "s", NOW)).isNotNull();
        assertThat(rules.findThrottle("batch:night", "s", NOW)).isNotNull();
        assertThat(rules.findThrottle("batch", "s", NOW)).isNull();
        assertThat(rules(throttle("All", null, 1.0, null)).findThrottle("x", "s", NOW))
                .isNotNull();
    }

    @Test
    void commandWithAnotherSpellingUpdatesTheExistingRule() {
        Rules rules = rules(throttle("Billing", null, 0.5, null), throttle("Billing", "s", 0.5, null));
        Rules changed = run(rules, throttle("billing", null, null, TEN_MINUTES));
        assertThat(changed.throttles()).extracting(Throttle::key).containsExactly("Billing", "Billing/s");
        assertThat(changed.throttles().getFirst().ratio()).isEqualTo(0.5);
        assertThat(changed.throttles().getFirst().expiry()).isEqualTo(TEN_MINUTES);
        assertThat(run(changed, new RuleCommand.UnthrottleApp("BILLING ", null, RuleOrigin.ofTimestampOnly(NOW)))
                        .throttles())
                .extracting(Throttle::key)
                .containsExactly("Billing/s");
        assertThat(rules.wouldAddRule(rules.expandToStoredNameVariants(throttle("billing", null, 0.5, null))
                        .getFirst()))
                .isFalse();
        assertThat(rules.wouldAddRule(rules.expandToStoredNameVariants(throttle("billing", "t", 0.5, null))
                        .getFirst()))
                .isTrue();
    }

    /**
     * An older version or two concurrent commands can leave several rules for one app. All of them apply until the next
     * command merges them.
     */
    @Test
    void commandMergesRulesWhoseAppNamesDifferOnlyInCase() {
        Rules rules = rules(throttle("billing", null, 0.1, null), throttle("Billing", null, 0.5, null));
        assertThat(rules.findThrottle("billing", "s", NOW))
                .extracting(Throttle::ratio)
                .isEqualTo(0.5);
        assertThat(Rules.of(rules.allRules())).isEqualTo(rules);
        assertThat(run(rules, throttle("billing", null, 0.2, null)).throttles())
                .extracting(Throttle::key, Throttle::ratio)
                .containsExactly(tuple("Billing", 0.2));
        assertThat(run(rules, new RuleCommand.UnthrottleApp("billing", null, RuleOrigin.ofTimestampOnly(NOW))))
                .isEqualTo(Rules.NONE);
    }

    private static Rules run(Rules rules, RuleCommand command) {
        Rules changed = rules;
        for (RuleCommand each : rules.expandToStoredNameVariants(command)) {
            changed = changed.applyCommand(each).rules();
        }
        return changed;
    }

    /**
     * Regression: rules were keyed by {@code app/store}, so the app {@code a/s} collided with the app {@code a} on the
     * store {@code s}, and a snapshot lost one of the two rules.
     */
    @Test
    void appNameWithASlashDoesNotCollideWithAStoreThrottle() {
        Rules rules = rules(throttle("a/s", null, 0.5, null), throttle("a", "s", 1.0, null));
        assertThat(rules.throttles()).hasSize(2);
        assertThat(Rules.of(rules.allRules())).isEqualTo(rules);
    }

    /** Applying a command must never throw, so invalid values are rejected when the command is created. */
    @ParameterizedTest
    @MethodSource("impossible")
    void invalidRulesAndCommandsAreRejectedByTheirConstructors(ThrowingCallable making) {
        assertThatThrownBy(making).isInstanceOf(IllegalArgumentException.class);
    }

    static Stream<ThrowingCallable> impossible() {
        return Stream.of(
                () -> throttle("", null, null, null),
                () -> throttle("a", null, Double.NaN, null),
                () -> throttle("a", null, -0.1, null),
                () -> throttle("a", null, 1.1, null),
                () -> new RuleCommand.UnthrottleApp("", null, RuleOrigin.ofTimestampOnly(NOW)),
                () -> new RuleCommand.SkipHost("", HOUR, RuleOrigin.ofTimestampOnly(NOW)),
                () -> new SkippedHost("", HOUR, RuleOrigin.ofTimestampOnly(NOW)),
                () -> new RuleCommand.RecoverHost("", RuleOrigin.ofTimestampOnly(NOW)),
                () -> new Throttle("", null, 1, HOUR, RuleOrigin.ofTimestampOnly(NOW)),
                () -> new Throttle("a", null, Double.NaN, HOUR, RuleOrigin.ofTimestampOnly(NOW)),
                () -> Expiry.afterMinutes(NOW, -1));
    }

    /** A duration that would overflow the expiry time is rejected. */
    @Test
    void expiryCountsMinutesFromNowAndZeroMeansNever() {
        assertThat(Expiry.afterMinutes(NOW, 0)).isEqualTo(Expiry.NEVER);
        assertThat(Expiry.afterMinutes(NOW, 0).isPermanent()).isTrue();
        assertThat(Expiry.afterMinutes(NOW, 1)).isEqualTo(new Expiry(NOW + 60_000));
        assertThatThrownBy(() -> Expiry.afterMinutes(NOW, Long.MAX_VALUE)).isInstanceOf(ArithmeticException.class);
    }

    @ParameterizedTest
    @CsvSource({"freno, true", "freno-share-domain, true", "freno:x, false", "Freno, true", "all, false"})
    void onlyFrenosOwnAppNamesAreInternal(String name, boolean internal) {
        assertThat(AppName.isInternal(name)).isEqualTo(internal);
    }

    @Test
    void comparisonOfSkippedHostsIgnoresThrottles() {
        Rules before = rules(new RuleCommand.SkipHost("h", HOUR, RuleOrigin.ofTimestampOnly(NOW)));
        Rules throttled = before.applyCommand(throttle("a", null, null, null)).rules();
        assertThat(before.hasSameSkippedHosts(throttled)).isTrue();
        assertThat(before.hasSkippedHosts()).isTrue();
        Rules recovered = before.applyCommand(new RuleCommand.RecoverHost("h", RuleOrigin.ofTimestampOnly(NOW)))
                .rules();
        assertThat(before.hasSameSkippedHosts(recovered)).isFalse();
        assertThat(recovered.hasSkippedHosts()).isFalse();
        assertThat(recovered.hasSameSkippedHosts(Rules.NONE)).isTrue();
        Rules longer = before.applyCommand(new RuleCommand.SkipHost("h", TEN_MINUTES, RuleOrigin.ofTimestampOnly(NOW)))
                .rules();
        assertThat(before.hasSameSkippedHosts(longer)).isFalse();
    }

    @Test
    void pauseBeyondTheLimitIsRefusedUnlessItReplacesOne() {
        List<Pause> pauses = IntStream.rangeClosed(0, Rules.MAX_PAUSES)
                .mapToObj(i -> new Pause("store" + i, List.of(), Expiry.NEVER, RuleOrigin.UNKNOWN))
                .toList();
        Rules full = Rules.of(pauses.subList(0, Rules.MAX_PAUSES));

        assertThat(full.withRule(pauses.getLast()).refusal()).isEqualTo("there are already 1000 pauses");
        assertThat(full.withRule(pauses.getFirst()).refusal()).isNull();
    }
}
