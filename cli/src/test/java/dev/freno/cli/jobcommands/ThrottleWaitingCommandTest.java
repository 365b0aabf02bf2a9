package dev.freno.cli.jobcommands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode;
import dev.freno.cli.CommandNode.ExitCodeAndOutput;
import dev.freno.cli.ConnectionCountingFreno;
import dev.freno.cli.FakeFreno;
import dev.freno.cli.request.NodeClient;
import dev.freno.lab.Eventually;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ThrottleWaitingCommandTest {
    private static ExitCodeAndOutput run(String command, String store, String servers, String... more) {
        return CommandNode.runWithoutServer(
                Stream.concat(Stream.of(command, "-a", "job", "-s", store, "--server", servers), Stream.of(more))
                        .toArray(String[]::new));
    }

    /** Regression: the command printed "job must wait on main1", but exited with 0. */
    @Test
    void checkCommandReportsThatAnExemptAppMayWrite() {
        try (FakeFreno node = FakeFreno.ofThisImplementation().respondWith("/check/job/mysql/main1", """
                {"StatusCode":200,"Value":5.5,"Threshold":1,"Message":"","Reason":"EXEMPT","Host":"replica-1:3306",
                 "Rule":"job/main1","RuleReason":"invoices"}""")) {
            ExitCodeAndOutput checked = run("check", "main1", node.url());
            assertThat(checked.exitCode()).isZero();
            assertThat(checked.out())
                    .isEqualTo("job may write to main1: the app is exempted by the rule for job/main1 (invoices).\n");
        }
    }

    /** Regression: the command polled the first node forever, although only the second node had a leader. */
    @Test
    void waitCommandTriesTheNextNodeIfOneHasNoLeader() {
        try (FakeFreno lost =
                        FakeFreno.ofThisImplementation().respondToCheck("job", "mysql/main1", 404, 0, 0, "No leader");
                FakeFreno fine =
                        FakeFreno.ofThisImplementation().respondToCheck("job", "mysql/main1", 200, 0.1, 1, "")) {
            String both = lost.url() + "," + fine.url();

            assertThat(run("wait", "main1", both, "--for", "1m").exitCode()).isZero();
            assertThat(run("check", "main1", both).exitCode()).isEqualTo(1);
        }
    }

    /** Regression: the command failed, and ended the job, while an operator replaced the configuration. */
    @Test
    void waitCommandKeepsWaitingIfTheStoreIsBrieflyUnknown() {
        String unknown = "{\"StatusCode\":404,\"Reason\":\"NO_SUCH_STORE\"}";
        try (FakeFreno node = FakeFreno.ofThisImplementation().respondToCheck("job", "mysql/main1", 200, 0.1, 1, "")) {
            node.queueResponses(
                    "/check/job/mysql/main1", "{\"StatusCode\":429,\"Reason\":\"THRESHOLD_EXCEEDED\"}", unknown);
            assertThat(run("wait", "main1", node.url()).exitCode()).isZero();

            node.queueResponses("/check/job/mysql/main1", unknown);
            assertThat(run("wait", "main1", node.url()).exitCode())
                    .as("wrong from the start")
                    .isEqualTo(1);
        }
    }

    /**
     * Regression: the command kept its connection to a leaderless node, although the load balancer had healthy nodes.
     */
    @Test
    void waitCommandReconnectsWhenItsConnectionLeadsToALeaderlessNode() throws IOException {
        try (ConnectionCountingFreno balancer = ConnectionCountingFreno.withLeaderlessFirstNode()) {
            assertThat(run("wait", "fine", balancer.url(), "--for", "1m").exitCode())
                    .isZero();
        }
    }

    @Test
    void waitCommandsOfOneCallingProcessAreOneWorker() throws IOException {
        try (ConnectionCountingFreno node = ConnectionCountingFreno.keepingConnections()) {
            assertThat(run("wait", "turns", node.url()).exitCode()).isZero();
            assertThat(run("wait", "turns", node.url()).exitCode()).isZero();

            String worker = node.receivedChecks().getFirst().worker();
            assertThat(worker).matches("[A-Za-z0-9._:-]{1,64}");
            assertThat(node.receivedChecks()).allMatch(check -> check.path().contains("?worker=" + worker + "&wait="));
        }
    }

    @Test
    void waitCommandFollowsAPlainCheckIfItGetsNoTurnInTime() throws IOException {
        try (ConnectionCountingFreno node = ConnectionCountingFreno.keepingConnections()) {
            ExitCodeAndOutput waited = run("wait", "crowded", node.url(), "--for", "1s");

            assertThat(waited.exitCode()).isZero();
            assertThat(waited.err()).doesNotContain("must wait");
            assertThat(node.receivedChecks()).hasSizeBetween(2, 50);
            assertThat(node.receivedChecks().getLast().worker()).isEmpty();
        }
    }

    @Test
    void runCommandEndsItsTurnEvenIfTheCommandCannotRun() throws IOException {
        try (ConnectionCountingFreno node = ConnectionCountingFreno.keepingConnections()) {
            run("run", "turns", node.url(), "no-such-command");

            String end = "?worker=" + node.receivedChecks().getFirst().worker() + "&done";
            Eventually.eventually(
                    "the turn ends",
                    () -> node.receivedChecks().getLast().path().endsWith(end));
        }
    }

    /** While a node was frozen, a command that should have been paused wrote for 6 s. */
    @Test
    void checksHaveAShorterRequestTimeoutThanOtherRequests() {
        assertThat(NodeClient.requestTimeout("/check/job/mysql/main1", Duration.ZERO))
                .isEqualTo(Duration.ofSeconds(2));
        assertThat(NodeClient.requestTimeout("/check/job/mysql/main1?wait=30000ms", Duration.ofSeconds(30)))
                .isEqualTo(Duration.ofSeconds(32));
        assertThat(NodeClient.requestTimeout("/throttle-app/job", Duration.ZERO))
                .isEqualTo(Duration.ofSeconds(6));
    }
}
