package dev.freno.server.group.mysql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests pauses in a MySQL backend that other nodes share. An older node writes only {@code service_health}. */
@Tag("slow")
final class BackendPausesIT {
    private static final Pause PAUSE = new Pause(
            null, List.of("urgent"), Expiry.NEVER, new RuleOrigin("ann", null, 1_700_000_000_000L, "failover"));
    private static final RuleCommand SET = new RuleCommand.PauseApps(PAUSE);
    private static final CommandResult COMMITTED = new CommandResult.Committed();

    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();
    private MySqlBackendFixture.Node leader;

    @BeforeEach
    void startLeader() throws Exception {
        leader = openNode("127.0.0.1:1");
        eventually("the node leads", leader.group()::isLeader);
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private MySqlBackendFixture.Node openNode(String name) throws Exception {
        return fixture.openNode(
                MySqlBackendFixture.nodeIdentity(name), new RecordingGroupListener(), new MovableMoments());
    }

    private static CommandResult submit(MySqlBackendFixture.Node node, RuleCommand command) throws Exception {
        return node.group().submitCommand(command).toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private void writeHeartbeatOfOlderNode(int minutesAgo) {
        fixture.execute("replace into %s.service_health values ('old:8087', '" + MySqlBackendFixture.DOMAIN
                + "', '', now() - interval " + minutesAgo + " minute)");
    }

    @Test
    void pauseSurvivesTheLeadersDeathAndTheDeadNodePreventsNoFurtherPause() throws Exception {
        assertThat(submit(leader, SET)).isEqualTo(COMMITTED);
        MySqlBackendFixture.Node follower = openNode("127.0.0.1:2");
        eventually("both read pauses", () -> fixture.queryLong("select count(*) from %s.pause_readers") == 2);

        leader.simulateCrash();
        eventually("the follower leads", follower.group()::isLeader);

        assertThat(follower.group().rules().pauses()).containsExactly(PAUSE);
        assertThat(submit(follower, SET)).isEqualTo(COMMITTED);
    }

    @Test
    void pauseIsRefusedWhileAnOlderNodeRunsOrIsDownOrWasDowngraded() throws Exception {
        for (int minutesAgo : List.of(0, 10)) {
            writeHeartbeatOfOlderNode(minutesAgo);
            assertThat(submit(leader, SET).toString()).contains("Refused", "old:8087 would ignore a pause");
        }
        fixture.execute("insert into %s.pause_readers values ('old:8087', now() - interval 20 minute)");
        assertThat(submit(leader, SET)).isInstanceOf(CommandResult.Refused.class);

        writeHeartbeatOfOlderNode(70);
        assertThat(submit(leader, SET)).isEqualTo(COMMITTED);
    }

    @Test
    void olderNodeThatJoinsDuringAPauseIsReportedAndDoesNotPreventItsEnd() throws Exception {
        assertThat(submit(leader, SET)).isEqualTo(COMMITTED);

        writeHeartbeatOfOlderNode(0);

        eventually("a warning", () -> leader.group().warnings().toString().contains("old:8087 ignores the pause"));
        assertThat(submit(leader, new RuleCommand.UnpauseApps(null, PAUSE.origin())))
                .isEqualTo(COMMITTED);
        eventually("no warning", () -> leader.group().warnings().isEmpty());
    }

    @Test
    void pauseIsRefusedUntilItsTablesExist() throws Exception {
        for (String table : List.of("paused_stores", "pause_readers", "service_health")) {
            fixture.execute("drop table %s." + table);
            assertThat(submit(leader, SET).toString()).contains("Refused", table, "run `freno schema`");
            fixture.createTables(BackendSchema.createTableStatements(BackendSchema.DEFAULT_COLLATION));
        }
        assertThat(submit(leader, SET)).isEqualTo(COMMITTED);
    }

    @Test
    void pauseStaysInForceWhileItsTableIsUnreadable() throws Exception {
        assertThat(submit(leader, SET)).isEqualTo(COMMITTED);

        fixture.execute("alter table %s.paused_stores drop column except_apps");
        fixture.execute("insert into %s.throttled_apps (app_name) values ('later')");

        eventually(
                "the rules are reloaded",
                () -> !leader.group().rules().throttles().isEmpty());
        assertThat(leader.group().rules().pauses()).containsExactly(PAUSE);
    }
}
