package dev.freno.server.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.events.Event.CommandOutcome;
import dev.freno.server.events.Event.RequestSender;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EventTest {
    private static final StoreKey MAIN = new StoreKey("mysql", "main1");
    private static final InstanceKey REPLICA = host(1);
    private static final RequestSender ANN = new RequestSender("ann", "10.4.0.17", "10.0.0.1");

    private static InstanceKey host(int number) {
        return new InstanceKey("r" + number, 3306);
    }

    private static MetricCheckResult finding(CheckReason reason, double value, @Nullable ProbeFailureKind failure) {
        return new MetricCheckResult("lag", reason, value, 1, REPLICA, 0, failure);
    }

    @Test
    void exceededThresholdEventNamesHostValueAndThreshold() {
        Event refuses = new Event.StoreRefusesWrites(MAIN, finding(CheckReason.THRESHOLD_EXCEEDED, 1.8123, null), "s");

        assertThat(refuses.text())
                .isEqualTo("mysql/main1 refuses writes: r1:3306 is at 1.81 s, the threshold of lag is 1 s");
    }

    /** Regression: rounding produced the text "is at 0.50 s, the threshold is 0.50 s". */
    @Test
    void barelyExceededThresholdIsDescribedAsJustAbove() {
        Event refuses = new Event.StoreRefusesWrites(MAIN, finding(CheckReason.THRESHOLD_EXCEEDED, 1.003, null), "s");

        assertThat(refuses.text())
                .isEqualTo("mysql/main1 refuses writes: r1:3306 is just above 1 s, the threshold of lag");
    }

    @Test
    void refusalEventForAFailedProbeNamesTheFailure() {
        Event refuses =
                new Event.StoreRefusesWrites(MAIN, finding(CheckReason.PROBE_FAILED, 0, ProbeFailureKind.TIMEOUT), "s");

        assertThat(refuses.text())
                .isEqualTo("mysql/main1 refuses writes: r1:3306 has no value of lag: no answer in time");
    }

    /**
     * Regression: a replica at its connection limit was reported as "access denied", so operators suspected the
     * password.
     */
    @Test
    void probeFailureTextForJournalAndWebhooksIncludesTheKnownCause() {
        ReadingExplanation why =
                new ReadingExplanation("Too many connections for user 'ann'", KnownProblem.NO_CONNECTION_LEFT);

        assertThat(new Event.HostProbeFailed(MAIN, REPLICA, "default", ProbeFailureKind.AUTH, why)
                        .textForJournalAndWebhooks("n1"))
                .isEqualTo("mysql/main1: r1:3306 has no value: access denied (the server or freno's account has"
                        + " reached its connection limit)");
    }

    @Test
    void refusalEventWithoutAHostNamesTheReason() {
        MetricCheckResult none =
                new MetricCheckResult("lag", CheckReason.NO_HOSTS, 0, 1, null, MetricCheckResult.NO_AGE, null);

        assertThat(new Event.StoreRefusesWrites(MAIN, none, null).text())
                .isEqualTo("mysql/main1 refuses writes: no hosts");
    }

    @ParameterizedTest
    @CsvSource({"0.999, 99.9 %", "0.004, 0.4 %", "0.07, 7 %", "0, 0 %"})
    void throttleEventKeepsTheDecimalsOfItsRatio(double ratio, String percent) {
        RuleCommand command = new RuleCommand.ThrottleApp(
                "archiver", null, ratio, Expiry.NEVER, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));

        assertThat(new Event.RuleCommandHandled(command, ANN, CommandOutcome.DONE).text())
                .startsWith("archiver is throttled, " + percent + " of its checks are refused");
    }

    @Test
    void throttleEventListsStoreRatioExpiryAuthorAndReason() {
        RuleOrigin origin = new RuleOrigin("ann", "10.4.0.17", 0, "backups are late");
        RuleCommand command = new RuleCommand.ThrottleApp(
                "archiver", "main1", 0.5, new Expiry(1_765_958_460_000L), Expiry.NEVER, origin);

        assertThat(new Event.RuleCommandHandled(command, ANN, CommandOutcome.DONE).text())
                .isEqualTo("archiver is throttled on main1, 50 % of its checks are refused, until 2025-12-17T08:01:00Z,"
                        + " set by ann from 10.4.0.17: backups are late");
    }

    @Test
    void permanentSkipEventStatesThatTheSkipHasNoEnd() {
        RuleCommand command = new RuleCommand.SkipHost("db1", Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));

        assertThat(new Event.RuleCommandHandled(command, ANN, CommandOutcome.DONE).text())
                .isEqualTo("db1 is skipped, without an end");
    }

    @Test
    void eventOfAFailedOrUncertainCommandNamesTheCause() {
        RuleCommand command = new RuleCommand.RecoverHost("db1", RuleOrigin.ofTimestampOnly(0));

        assertThat(new Event.RuleCommandHandled(command, ANN, new CommandOutcome.CommandNotApplied("no leader")).text())
                .isEqualTo("not done (no leader): db1 is no longer skipped");
        assertThat(new Event.RuleCommandHandled(command, ANN, new CommandOutcome.CommandOutcomeUnknown("no answer"))
                        .text())
                .isEqualTo("possibly done (no answer): db1 is no longer skipped");
    }

    @Test
    void refusedLoginOrRequestEventNamesTheSenderAndAddress() {
        assertThat(new Event.LoginRefused(ANN, "wrong password").text())
                .isEqualTo("a login by ann from 10.4.0.17 is refused: wrong password");
        assertThat(new Event.RequestRefused(new RequestSender(null, "::1", "::1"), "GET /x", "needs a login").text())
                .isEqualTo("GET /x from ::1 is refused: needs a login");
    }

    @Test
    void membershipChangeEventNamesTheAddedMember() {
        assertThat(new Event.MembersChanged(List.of("c:1"), List.of(), List.of("a:1", "b:1", "c:1")).text())
                .isEqualTo("the group has 3 members, added: c:1");
    }

    @Test
    void ruleExpiryEventNamesTheApp() {
        Throttle rule = new Throttle("archiver", null, 1, new Expiry(1), RuleOrigin.ofTimestampOnly(0));

        assertThat(new Event.RuleExpired(rule).text()).isEqualTo("archiver is no longer throttled: its time has ended");
    }

    @Test
    void reloadEventNamesTheAddedStores() {
        assertThat(new Event.ConfigurationReloaded(List.of(MAIN), List.of(), List.of(), 3).text())
                .isEqualTo("the configuration is reloaded, stores added: mysql/main1, unchanged: 3");
    }

    @Test
    void hostChangeEventNamesOnlyTheFirstThreeOfManyHosts() {
        List<InstanceKey> joined =
                IntStream.range(0, 5).mapToObj(EventTest::host).toList();

        assertThat(new Event.HostsChanged(MAIN, 6, joined, List.of(host(9)), "").text())
                .isEqualTo("mysql/main1 has 6 hosts, joined: r0:3306, r1:3306, r2:3306 and 2 more, left: r9:3306");
    }

    @ParameterizedTest
    @CsvSource({
        "PT0.25S, 250 ms",
        "PT1.25S, 1.3 s",
        "PT1M59S, 119.0 s",
        "PT2M, 2 min",
        "PT1H59M, 119 min",
        "PT2H, 2 h",
    })
    void recoveryEventStatesHowLongTheStoreRefusedWrites(Duration refused, String text) {
        assertThat(new Event.StoreAllowsWrites(MAIN, refused).text())
                .isEqualTo("mysql/main1 accepts writes after " + text);
    }
}
