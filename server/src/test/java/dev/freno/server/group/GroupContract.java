package dev.freno.server.group;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Alert;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleCommand.RecoverHost;
import dev.freno.core.rules.RuleCommand.SkipHost;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleCommand.UnthrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.lab.Eventually;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The tests that every implementation of {@link Group} must pass, such as raft and the MySQL backend. A subclass
 * defines how a node is opened.
 */
public abstract class GroupContract {
    protected final MovableMoments moments = new MovableMoments();
    protected final RuleOrigin origin = new RuleOrigin("ann", "10.1.2.3", now(), "index build 🧯");
    protected final RecordingGroupListener listener = new RecordingGroupListener();
    private final List<Group> opened = new ArrayList<>();

    /** Opens a single-node group. After that node is closed, a second call reopens it with its stored data. */
    protected abstract Group open(GroupListener groupListener) throws Exception;

    /** Returns the text that this implementation reports as the state of a leader in its status. */
    protected abstract String leaderStateName();

    @AfterEach
    void closeAll() {
        opened.forEach(Group::close);
    }

    protected final Group openGroup() throws Exception {
        Group group = open(listener);
        opened.add(group);
        return group;
    }

    protected final Group openAndAwaitLeadership() throws Exception {
        Group group = openGroup();
        eventually("the node leads", group::isLeader);
        return group;
    }

    /** Submits a rule command to the group, and waits up to a minute for the result. */
    protected static CommandResult submit(Group group, RuleCommand command)
            throws ExecutionException, InterruptedException, TimeoutException {
        return group.submitCommand(command).toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    /** Returns the current time in epoch milliseconds, truncated to the whole seconds that a MySQL backend stores. */
    protected final long now() {
        return moments.now().epochMillis() / 1000 * 1000;
    }

    protected final ThrottleApp throttleCommand(String app) {
        long now = now();
        return new ThrottleApp(app, null, 0.5, Expiry.afterMinutes(now, 60), Expiry.NEVER, origin);
    }

    @Test
    void leaderListsItselfAsAReachableMember() throws Exception {
        Group group = openAndAwaitLeadership();
        eventually(
                Eventually.DEFAULT_TIMEOUT,
                () -> assertThat(group.members())
                        .filteredOn(MemberStatus::self)
                        .singleElement()
                        .satisfies(self -> {
                            assertThat(self.name()).isEqualTo(group.status().serviceId());
                            assertThat(self.http()).isEqualTo(group.status().leaderHttp());
                            assertThat(self.isLeader()).isTrue();
                            assertThat(self.reachable()).isTrue();
                        }));
    }

    @Test
    void newGroupHasNoRules() throws Exception {
        assertThat(openAndAwaitLeadership().rules()).isEqualTo(Rules.NONE);
    }

    @Test
    void statusOfTheLeaderReportsLeadingAndHealthy() throws Exception {
        Group group = openAndAwaitLeadership();

        // The assertions are retried, because on a busy machine the leader's lease may lapse briefly.
        eventually(Eventually.DEFAULT_TIMEOUT, () -> {
            GroupStatus status = group.status();
            assertThat(status.leading()).isTrue();
            assertThat(status.healthy()).isTrue();
            assertThat(status.forced()).isFalse();
            assertThat(status.state()).isEqualTo(leaderStateName());
            assertThat(status.leader()).isEqualTo(status.serviceId());
        });
    }

    @Test
    void committedCommandTakesEffectImmediatelyAndNotifiesTheListener() throws Exception {
        Group group = openAndAwaitLeadership();
        ThrottleApp command = throttleCommand("batch:archive");

        assertThat(submit(group, command)).isEqualTo(new CommandResult.Committed());

        assertThat(group.rules()).isEqualTo(Rules.NONE.applyCommand(command).rules());
        eventually("the listener hears", () -> listener.latestRules().equals(group.rules()));
    }

    @Test
    void throttleUnthrottleSkipAndRecoverCommandsTakeEffect() throws Exception {
        Group group = openAndAwaitLeadership();
        long now = now();
        Expiry later = Expiry.afterMinutes(now, 5);
        List<RuleCommand> commands = List.of(
                throttleCommand("a"),
                new ThrottleApp("b", "main1", null, null, Expiry.NEVER, origin),
                new UnthrottleApp("a", null, origin),
                new SkipHost("10.0.0.1", later, origin),
                new SkipHost("10.0.0.2:3306", later, origin),
                new RecoverHost("10.0.0.1", origin));

        for (RuleCommand command : commands) {
            assertThat(submit(group, command)).isEqualTo(new CommandResult.Committed());
        }

        assertThat(group.rules().throttles()).containsExactly(new Throttle("b", "main1", 1.0, Expiry.NEVER, origin));
        assertThat(group.rules().skippedHosts()).containsExactly(new SkippedHost("10.0.0.2:3306", later, origin));
    }

    @Test
    void pausesSurviveARestartAndEndOneByOne() throws Exception {
        Pause everywhere = new Pause(null, List.of("größe", "batch:urgent"), Expiry.NEVER, origin);
        Pause ofStore = new Pause("main1", List.of(), Expiry.afterMinutes(now(), 5), origin);
        Group group = openAndAwaitLeadership();
        for (RuleCommand command : List.of(
                new RuleCommand.UnpauseApps(null, origin),
                new RuleCommand.PauseApps(new Pause(null, List.of("replaced"), ofStore.expiry(), origin)),
                new RuleCommand.PauseApps(everywhere),
                new RuleCommand.PauseApps(ofStore))) {
            assertThat(submit(group, command)).isEqualTo(new CommandResult.Committed());
        }
        group.close();

        Group restarted = openAndAwaitLeadership();

        assertThat(restarted.rules().pauses()).containsExactly(everywhere, ofStore);
        assertThat(submit(restarted, new RuleCommand.UnpauseApps(null, origin)))
                .isEqualTo(new CommandResult.Committed());
        assertThat(restarted.rules().pauses()).containsExactly(ofStore);
    }

    @Test
    void removingANonexistentRuleSucceeds() throws Exception {
        Group group = openAndAwaitLeadership();

        assertThat(submit(group, new UnthrottleApp("nobody", null, origin))).isEqualTo(new CommandResult.Committed());
        assertThat(submit(group, new RecoverHost("nowhere", origin))).isEqualTo(new CommandResult.Committed());
        assertThat(group.rules()).isEqualTo(Rules.NONE);
    }

    @Test
    void invalidCommandIsRefusedAndLaterCommandsSucceed() throws Exception {
        Group group = openAndAwaitLeadership();
        ThrottleApp longName = throttleCommand("x".repeat(100_000));

        assertThat(submit(group, longName)).isInstanceOf(CommandResult.Refused.class);

        assertThat(group.rules()).isEqualTo(Rules.NONE);
        assertThat(submit(group, throttleCommand("a"))).isEqualTo(new CommandResult.Committed());
    }

    @Test
    void concurrentCommandsAreCommittedInSubmissionOrder() throws Exception {
        Group group = openAndAwaitLeadership();
        List<CompletableFuture<CommandResult>> results = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            ThrottleApp command = new ThrottleApp("same", null, i / 100.0, Expiry.NEVER, Expiry.NEVER, origin);
            results.add(group.submitCommand(command).toCompletableFuture());
        }

        for (CompletableFuture<CommandResult> result : results) {
            assertThat(result.get(60, TimeUnit.SECONDS)).isEqualTo(new CommandResult.Committed());
        }
        assertThat(group.rules().throttles()).containsExactly(new Throttle("same", null, 0.29, Expiry.NEVER, origin));
    }

    /** A rule expires at an absolute time that is fixed when the rule is set, so a restart must not extend its TTL. */
    @Test
    void rulesAndTheirExpiryTimesSurviveARestart() throws Exception {
        Group group = openAndAwaitLeadership();
        Expiry later = Expiry.afterMinutes(now(), 60);
        submit(group, new ThrottleApp("job", "main1", new Alert("0a1b", 1234567), 1.0, later, later, origin));
        submit(group, new ThrottleApp("job", null, new Alert("0a1b", 1234567), 1.0, later, later, origin));
        submit(group, throttleCommand("a"));
        submit(group, new SkipHost("h", Expiry.afterMinutes(now(), 60), origin));
        Rules before = group.rules();
        group.close();
        moments.moveWallClock(Duration.ofMinutes(30));

        Group again = openAndAwaitLeadership();

        assertThat(again.rules()).isEqualTo(before);
    }

    @Test
    void expiredRulesAreRemovedAutomatically() throws Exception {
        Group group = openAndAwaitLeadership();
        submit(group, throttleCommand("soon"));
        submit(group, new ThrottleApp("never", null, 1.0, Expiry.NEVER, Expiry.NEVER, origin));

        moments.moveWallClock(Duration.ofMinutes(61));

        eventually("the expired rule is gone", () -> group.rules().throttles().size() == 1);
        assertThat(group.rules().throttles().getFirst().app()).isEqualTo("never");
    }

    @Test
    void closeEndsLeadershipAndIsIdempotent() throws Exception {
        Group group = openAndAwaitLeadership();
        eventually("the listener hears", () -> listener.leadershipChanges().contains(true));

        group.close();
        group.close();

        assertThat(group.isLeader()).isFalse();
        assertThat(group.status().leading()).isFalse();
        assertThat(group.status().healthy()).isFalse();
        eventually(
                Eventually.DEFAULT_TIMEOUT,
                () -> assertThat(listener.leadershipChanges())
                        .startsWith(true)
                        .endsWith(true, false)
                        .doesNotContainSequence(true, true)
                        .doesNotContainSequence(false, false));
        assertThat(submit(group, throttleCommand("a"))).isEqualTo(new CommandResult.NoLeader());
    }
}
