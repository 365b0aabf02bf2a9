package dev.freno.cli.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode;
import dev.freno.cli.CommandNode.ExitCodeAndOutput;
import dev.freno.cli.FakeFreno;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ImportRulesCommandTest {
    private static final String NEVER = "0001-01-01T00:00:00Z";

    private final FakeFreno original = FakeFreno.ofOriginalGoFreno();
    private final FakeFreno ours = FakeFreno.ofThisImplementation();

    @AfterEach
    void close() {
        original.close();
        ours.close();
    }

    private ExitCodeAndOutput run(String... more) {
        String[] arguments = new String[5 + more.length];
        System.arraycopy(
                new String[] {"import-rules", "--server", ours.url(), "--from", original.url()}, 0, arguments, 0, 5);
        System.arraycopy(more, 0, arguments, 5, more.length);
        return CommandNode.runWithoutServer(arguments);
    }

    /** Formats an expiry time as the original freno does, with nanoseconds and a time zone offset. */
    private static String inMinutes(double minutes) {
        Instant end = Instant.now().plusNanos((long) (minutes * 60e9));
        return OffsetDateTime.ofInstant(end, ZoneOffset.ofHours(2)).toString();
    }

    private void throttlesAndSkips() {
        original.respondWith("/throttled-apps", """
                {"archiver":{"ExpireAt":"%s","Ratio":0.25},"batch/main1":{"ExpireAt":"%s","Ratio":1},
                 "all":{"ExpireAt":"%s","Ratio":1}}""".formatted(inMinutes(30.5), NEVER, NEVER));
        original.respondWith("/skipped-hosts", "{\"db9\":\"" + inMinutes(90.5) + "\"}");
    }

    @Test
    void importPreservesRatioStoreAndExpiryOfRules() {
        throttlesAndSkips();
        ExitCodeAndOutput outcome = run();
        String reason = "&reason=taken%20over%20from%20" + URLEncoder.encode(original.url(), StandardCharsets.UTF_8);
        assertThat(ours.receivedWriteRequests())
                .containsExactly(
                        "POST /throttle-app/archiver?ttlMinutes=30&ratio=0.25" + reason,
                        "POST /throttle-app/batch?ttlMinutes=0&ratio=1.0&store_name=main1" + reason,
                        "POST /skip-host/db9?ttlMinutes=90" + reason);
        assertThat(outcome.exitCode()).isZero();
        assertThat(outcome.out().lines())
                .startsWith("3 rules taken over from " + original.url() + ".")
                .anyMatch(line -> line.matches(
                        "all .* no: in the original this name is one app, here it" + " would mean all apps"));
    }

    /** Regression: an alert's throttle was imported as an ordinary rule, and hid the operator's rule. */
    @Test
    void importSkipsThrottlesSetByAlerts() {
        String held = """
                {"App":"archiver","Alert":"1f","Ratio":1,"ExpireAt":"%s","Reason":"alert A"}""".formatted(inMinutes(9.5));
        ours.respondWith("/rules", "{\"Throttles\":[" + held + "]}");
        try (FakeFreno other = FakeFreno.ofThisImplementation()) {
            other.respondWith("/rules", """
                    {"Throttles":[%s,{"App":"archiver","Ratio":0.4,"ExpireAt":"%s","Reason":"index"}],
                     "SkippedHosts":[{"Host":"db9","ExpireAt":"%s","Reason":"rebuilt"}]}""".formatted(held, NEVER, inMinutes(90.5)));
            ExitCodeAndOutput outcome =
                    CommandNode.runWithoutServer("import-rules", "--server", ours.url(), "--from", other.url());
            assertThat(ours.receivedWriteRequests())
                    .containsExactly(
                            "POST /throttle-app/archiver?ttlMinutes=0&ratio=0.4&reason=index",
                            "POST /skip-host/db9?ttlMinutes=90&reason=rebuilt");
            assertThat(outcome.out()).startsWith("2 rules taken over").contains("no: set by an alert");
        }
    }

    @Test
    void dryRunOfAnImportChangesNothing() {
        throttlesAndSkips();
        assertThat(run("--dry-run").out()).startsWith("3 rules would be taken over");
        assertThat(run("--dry-run", "--json").out()).startsWith("{\"DryRun\":true,\"Rules\":[{\"App\":\"all\"");
        assertThat(ours.receivedWriteRequests()).isEmpty();
    }

    @Test
    void importReportsARejectedRuleAndImportsTheOthers() {
        throttlesAndSkips();
        ours.rejectThrottleRequests("archiver", "too many rules");
        ExitCodeAndOutput outcome = run();
        assertThat(outcome.exitCode()).isEqualTo(1);
        assertThat(outcome.out()).startsWith("2 rules taken over").contains("no: too many rules");
        assertThat(ours.receivedWriteRequests()).hasSize(3);
    }

    @Test
    void importFromAnUnreachableNodeReportsItsUrl() {
        ExitCodeAndOutput outcome =
                CommandNode.runWithoutServer("import-rules", "--server", ours.url(), "--from", "http://127.0.0.1:1");
        assertThat(outcome.exitCode()).isEqualTo(3);
        assertThat(outcome.err()).contains("http://127.0.0.1:1 (nothing listens there)", "--from");
    }

    /** Regression: the error recommended login flags that apply only to the destination node. */
    @Test
    void importExplainsHowToLogInToTheSourceNode() {
        original.respondUnauthorized("/consensus/status");
        ExitCodeAndOutput outcome = run();
        assertThat(outcome.exitCode()).isEqualTo(2);
        assertThat(outcome.err())
                .startsWith("--from: log in with a user or token that has the access level observe. ")
                .contains("http://NAME:PASSWORD@")
                .doesNotContain("--user");
    }

    @Test
    void importRejectsAnInvalidSourceUrl() {
        ExitCodeAndOutput outcome = CommandNode.runWithoutServer("import-rules", "--from", "old:8087");
        assertThat(outcome.exitCode()).isEqualTo(2);
        assertThat(outcome.err()).startsWith("--from: 'old:8087' is no address");
    }

    /** Regression: the error contained the password if the URL lacked http://. */
    @Test
    void errorForAnInvalidSourceUrlHidesItsCredentials() {
        assertThat(CommandNode.runWithoutServer("import-rules", "--from", "job:secret@old:8087")
                        .err())
                .startsWith("--from: 'old:8087' is no address");
    }
}
