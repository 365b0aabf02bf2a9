package dev.freno.server.group.mysql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleCommand.UnthrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.server.CapturedLog;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the limits of the MySQL backend on commands in flight, rules and rows. */
@Tag("slow")
final class BackendBoundsIT {
    private static final Duration SOON = Duration.ofSeconds(60);

    private final MovableMoments moments = new MovableMoments();
    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();

    @AfterEach
    void remove() {
        fixture.close();
    }

    private MySqlGroup leader() throws Exception {
        MySqlGroup group = fixture.openNode(
                        MySqlBackendFixture.nodeIdentity("127.0.0.1:1"), new RecordingGroupListener(), moments)
                .group();
        eventually("it leads", SOON, group::isLeader);
        return group;
    }

    private CompletableFuture<CommandResult> throttle(MySqlGroup group, String app) {
        return group.submitCommand(new ThrottleApp(
                        app,
                        null,
                        1.0,
                        Expiry.NEVER,
                        Expiry.NEVER,
                        RuleOrigin.ofTimestampOnly(moments.now().epochMillis())))
                .toCompletableFuture();
    }

    /** Inserts throttle rows named a1, a2 and so on, padded to the maximum name length. */
    private void insert(int rows, String until) {
        fixture.execute("insert into %s.throttled_apps (app_name, expires_at, ratio)"
                + " select rpad(concat('a', seq), 257, '-'), " + until + ", 1 from %s.seq_1_to_" + rows);
    }

    @Test
    void commandBeyondTheInFlightLimitIsRejectedAsBusyAndTheOthersComplete() throws Exception {
        MySqlGroup leader = leader();
        List<CompletableFuture<CommandResult>> results = new ArrayList<>();
        try (var connection = fixture.server.connect();
                var statement = connection.createStatement()) {
            statement.execute("lock tables " + fixture.schema + ".throttled_apps write");
            for (int i = 0; i < BackendRuleStore.MAX_IN_FLIGHT; i++) {
                results.add(throttle(leader, "app" + i));
            }
            assertThat(throttle(leader, "more"))
                    .isCompletedWithValue(
                            new CommandResult.Busy(BackendRuleStore.MAX_IN_FLIGHT + " commands are under way"));
            for (CompletableFuture<CommandResult> result : results) {
                assertThat(result.get(60, TimeUnit.SECONDS))
                        .isInstanceOfAny(CommandResult.Failed.class, CommandResult.Busy.class);
            }
        }
        eventually(
                "it works again",
                SOON,
                () -> throttle(leader, "a").get(60, TimeUnit.SECONDS).equals(new CommandResult.Committed()));
        assertThat(leader.rules().throttles()).hasSize(1);
        assertThat(leader.isLeader()).isTrue();
    }

    @Test
    void rowsBeyondTheRuleLimitAreIgnoredAndBlockNewRulesUntilDeleted() throws Exception {
        MySqlGroup leader = leader();
        try (CapturedLog log = new CapturedLog(BackendRuleStore.class)) {
            insert(Rules.MAX_THROTTLES + 50, "null");
            eventually("they are read", SOON, () -> leader.rules().throttles().size() == Rules.MAX_THROTTLES);
            assertThat(throttle(leader, "b").get(60, TimeUnit.SECONDS)).isInstanceOf(CommandResult.Refused.class);
            String first = leader.rules().throttles().getFirst().app();
            assertThat(leader.submitCommand(new UnthrottleApp(first, null, RuleOrigin.ofTimestampOnly(0)))
                            .toCompletableFuture()
                            .get(60, TimeUnit.SECONDS))
                    .isEqualTo(new CommandResult.Committed());
            eventually(
                    "the next one takes its place",
                    SOON,
                    () -> leader.rules().throttles().size() == Rules.MAX_THROTTLES);
            assertThat(log.lines())
                    .singleElement()
                    .asString()
                    .startsWith("ERROR")
                    .contains("more than " + Rules.MAX_THROTTLES);
            fixture.execute("delete from %s.throttled_apps");
            eventually("they are gone", SOON, () -> leader.rules().throttles().isEmpty());
            assertThat(throttle(leader, "b").get(60, TimeUnit.SECONDS)).isEqualTo(new CommandResult.Committed());
            assertThat(leader.isLeader()).isTrue();
        }
    }

    @Test
    void tableWithManyExpiredRowsCanStillBeReadAndWritten() throws Exception {
        MySqlGroup leader = leader();
        insert(50_000, "'1980-01-01'");
        assertThat(throttle(leader, "b").get(60, TimeUnit.SECONDS)).isEqualTo(new CommandResult.Committed());
        fixture.execute("insert into %s.throttled_apps (app_name, ratio) values ('z', 0.5)");
        eventually("they are read", SOON, () -> leader.rules().throttles().size() == 2);
        assertThat(leader.isLeader()).isTrue();
    }
}
