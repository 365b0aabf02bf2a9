package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.migration.ComparisonSample;
import dev.freno.cli.node.GroupStatusPrinter;
import dev.freno.cli.node.SingleDatabaseNode;
import dev.freno.core.check.CheckReason;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.group.PeerInfo;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.RaftPeerState;
import dev.freno.server.group.mysql.MySqlBackendStatus;
import dev.freno.server.group.mysql.MySqlBackendStatus.Lease;
import dev.freno.server.group.mysql.MySqlBackendStatus.NodeHeartbeat;
import dev.freno.server.http.check.RefusalCauseAndRemedy;
import dev.freno.server.json.JsonWriter;
import dev.freno.server.responses.AppWait;
import dev.freno.server.responses.ThrottledAppsHistoryResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Uses the manual as a golden file: the output that the README and the pages in {@code docs} show for a command must
 * equal its real output. A fake node supplies the responses. Output that a page only describes is spelled out here.
 */
class DocumentedOutputTest {
    private static final String OLD = "http://old:8087";

    /** A point in time in a table. A column with a date in it is wide enough for one in each row. */
    private static final String TIME = "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d|\\d\\d:\\d\\d:\\d\\d {11}";

    /** The samples that are not the output of a command, or that the test in the comment compares. */
    private static final Set<String> OTHERS = Set.of(
            "README.md: $ freno change --database mysql://job@db1/shop \\", // ProgressPrinterTest
            "jobs.md: shop on db1 (PostgreSQL 17.5)", // the same
            "jobs.md: ID      STATE                               DONE   CHANGED  LEFT     BY           STATEMENT", // JobListPrinterTest
            "README.md: $ curl -s localhost:9777/check/archiver/mysql/main1", // ServeDatabaseIT
            "http.md: $ curl -si http://localhost:9777/check/archiver/mysql/main1", // CheckContractTest
            "migrating.md: backend freno");

    @TempDir
    private Path directory;

    /** Output on a page, which begins with the command that was typed or with the first line of the output. */
    private record Sample(String page, String begin, String output) {
        String name() {
            return page + ": " + begin;
        }
    }

    private interface Printing {
        String print(DocumentedOutputTest test) throws Exception;
    }

    private enum Shown {
        WAITS("slow-jobs.md", "$ freno status --app archiver --since 12h", DocumentedOutputTest::waits),
        STATUS("on-call.md", "$ freno status", DocumentedOutputTest::status),
        THROTTLE(
                "on-call.md",
                "$ freno throttle archiver --for 30m --reason 'locks on orders'",
                DocumentedOutputTest::throttle),
        GROUP(
                "group.md",
                "NODE                      VOTES  STATE     TERM  COMMITTED  APPLIED  VERSION  CLOCK",
                DocumentedOutputTest::group);

        private final String page;
        private final String begin;
        private final Printing printing;

        Shown(String page, String begin, Printing printing) {
            this.page = page;
            this.begin = begin;
            this.printing = printing;
        }

        String sample() {
            return page + ": " + begin;
        }
    }

    private static List<Sample> samples() throws IOException {
        List<Sample> samples = new ArrayList<>();
        List<DocumentedCommandsIT.Block> blocks = new ArrayList<>(DocumentedCommandsIT.blocks());
        blocks.removeAll(ServiceTutorialIT.steps());
        for (DocumentedCommandsIT.Block block : blocks) {
            if (block.page().equals("change.md")) {
                continue; // Tutorial compares these with the output of real jobs.
            }
            String text = block.text().stripIndent().strip() + "\n";
            if (block.language().equals("text")) {
                samples.add(new Sample(block.page(), text.lines().findFirst().orElseThrow(), text));
            } else if (block.language().equals("console")) {
                for (String typed : text.split("(?m)^(?=\\$ )")) {
                    String[] parts = typed.split("\n", 2);
                    if (!parts[1].isBlank()) {
                        samples.add(new Sample(block.page(), parts[0], parts[1].strip() + "\n"));
                    }
                }
            }
        }
        return samples;
    }

    @ParameterizedTest
    @EnumSource
    void outputInTheManualMatchesWhatTheCommandPrints(Shown shown) throws Exception {
        Sample sample = samples().stream()
                .filter(each -> each.name().equals(shown.sample()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no page has it any more: " + shown.sample()));

        assertPrints(shown.printing, sample.output());
    }

    private void assertPrints(Printing printing, String expected) throws Exception {
        LocalDate today;
        String printed;
        do { // repeat if midnight has passed meanwhile
            today = LocalDate.now(ZoneId.systemDefault());
            printed = printing.print(this);
        } while (!today.equals(LocalDate.now(ZoneId.systemDefault())));

        assertThat(printed.replaceAll(TIME, "TIME")).isEqualTo(expected.replaceAll(TIME, "TIME"));
    }

    @Test
    void everyOutputSampleOfTheManualIsCoveredOrExplicitlyExcluded() throws IOException {
        Set<String> known = new TreeSet<>(OTHERS);
        for (Shown shown : Shown.values()) {
            known.add(shown.sample());
        }
        assertThat(samples())
                .extracting(Sample::name)
                .as("a new one belongs into Shown, or into OTHERS if no command prints it")
                .containsExactlyInAnyOrderElementsOf(known);
    }

    @Test
    void serveDatabasePrintsTheUrlsAndTheStateDirectory() throws Exception {
        assertPrints(DocumentedOutputTest::serveDatabase, """
                shop on db1 (MariaDB 11.4)
                Watching replicas db2 and db3, limit 1 s of lag
                Check:  http://127.0.0.1:9777/check/APP/mysql/shop
                Page:   http://127.0.0.1:9777/
                Rules and known servers are kept in /home/ann/.local/state/freno/databases
                """);
    }

    @Test
    void statusListsTheWorkersAndTurnsOfEachApp() throws Exception {
        assertPrints(DocumentedOutputTest::appsAtWork, """
                main1 accepts writes.

                STORE  WRITES   LOAD  VALUE  THRESHOLD  BECAUSE OF
                main1  accepts  0.5   0.5 s  1 s

                APP            STORE  WORKERS  TURNS  SLOWED BY
                archiver       main1  32       54 %   turns, paced by a replica
                change:7f3a12  main1  1        46 %   -
                gh-ost         main1  -        -      -
                """);
    }

    @Test
    void throttledListsTheRulesWithAuthorAndReason() throws Exception {
        assertPrints(DocumentedOutputTest::throttled, """
                APP       STORE  REFUSED  UNTIL     BY     REASON
                archiver  all    100 %    14:32:05  alice  locks on orders

                SKIPPED HOST          UNTIL     BY   REASON
                replica2.example.com  15:00:00  bob  is being rebuilt

                No app is exempt.
                """);
    }

    @Test
    void eventsListsTheNewestLast() throws Exception {
        assertPrints(DocumentedOutputTest::events, """
                13:59:11  mysql/main1 refuses writes: replica-2:3306 is at 1.02 s, the threshold is 1 s
                14:02:05  archiver is throttled, until 14:32:05 (alice: locks on orders)
                """);
    }

    @Test
    void whatIfComparesTheTimesOfEachApp() throws Exception {
        assertPrints(DocumentedOutputTest::whatIf, """
                main1 with a threshold of 0.5 s instead of 1 s, in the last 24 h:

                APP       HELD FOR    INSTEAD OF  AT A STRETCH  CAUSE
                archiver  3 h 10 min  40 min      22 min        mostly by replica-2:3306
                report    12 min      0 s         4 min         by replica-3:3306

                These times are an upper bound: throttled apps would have written less, and caused less lag than was recorded.
                """);
    }

    @Test
    void compareListsBriefDifferencesSeparately() throws Exception {
        assertPrints(DocumentedOutputTest::compare, """
                3 checks for 1 min: 1 of them is answered differently.

                STORE         APP     HERE             THERE  DIFFERED FOR  WHY
                mysql/orders  report  200  0.053 of 1  417    59.5 s        throttled only there

                Brief differences, because one node saw a change before the other:
                STORE         APP  HERE             THERE            AT MOST FOR  HOW OFTEN
                mysql/orders  any  200  0.735 of 1  429  6.134 of 1  0.5 s        6

                3 rules differ: 'freno import-rules --from http://old:8087 --dry-run' shows more.
                """);
    }

    @Test
    void importRulesListsEachRule() throws Exception {
        assertPrints(DocumentedOutputTest::importRules, """
                3 rules taken over from http://old:8087.

                APP OR HOST  STORE  REFUSED  UNTIL                TAKEN OVER
                abusing-app  all    100 %    2036-12-16 22:06:08  no: the original sets it at each start
                archiver     all    50 %     22:17:07             yes
                report       all    100 %    22:51:39             yes
                db9                 skipped  2026-12-20 00:06:39  yes
                """);
    }

    @Test
    void groupStatusShowsTheNodesOfAMySqlBackend() throws Exception {
        assertPrints(DocumentedOutputTest::backend, """
                DOMAIN                NODE                     STATE    SEEN
                us-east-1/production  freno1.example.com:9777  leader   0 s ago
                us-east-1/production  freno2.example.com:9777  healthy  1 s ago
                in force: 2 throttles, 0 skipped hosts, 0 exemptions, 0 pauses
                """);
    }

    @Test
    void statusEndsWithTheWaitsOfTheLastHour() {
        assertThat(statusWithWaits("""
                {"Waits": [{"App": "archiver", "Store": "mysql/main1", "Millis": 2220000, "Text": "lag of replica-2:3306, up to 41 s"},
                           {"App": "report", "Store": "mysql/main1", "Millis": 180000, "Text": "lag of replica-2:3306, up to 2.9 s"}]}""")).endsWith("""
                LAST HOUR  STORE  WAITED  MAIN CAUSE
                archiver   main1  37 min  lag of replica-2:3306, up to 41 s
                report     main1  3 min   lag of replica-2:3306, up to 2.9 s
                The time for each cause: freno status --since 1h
                """);
    }

    @Test
    void explainListsTheWorkersThatTakeTurns() {
        assertThat(explainTurns()).isEqualTo("""
                purge may write to main1 now: db2:3306 is 0.38 s behind, the threshold is 1 s.

                Workers that take turns:
                APP       RUNNING  WAITING  SLOWED BY
                purge     2        30       turns, paced by a replica
                backfill  0        4        turns of higher priority
                """);
    }

    @Test
    void explainAddsAdvice() {
        assertThat(explain()).isEqualTo("""
                archiver must wait on main1: replica-2:3306 is 2.71 s behind, the threshold is 1 s.
                What to do: Wait, or find out which transaction or lock delays the server. If the server is a replica that jobs can do without, leave it out with 'freno skip-host'.
                """);
    }

    @Test
    void explainPrintsWhyAStoreGivesNoTurns() {
        assertThat(explainNoTurns()).isEqualTo("""
                backfill may write to main1 now: db5:3306 is at 0.2, the threshold is 1.
                main1 gives no turns: none of its metrics is a lag. If your own query returns
                the age of a heartbeat in seconds, set MetricIsAge.
                """);
    }

    @Test
    void groupStatusShowsTheNodesThatAreDown() {
        assertThat(groupWithoutLeader()).isEqualTo("""
                NODE                      VOTES  STATE        TERM  COMMITTED  APPLIED  VERSION  CLOCK
                freno1.example.com:10008  yes    follower     2     14         14       2.0.0    agrees
                freno2.example.com:10008  yes    unreachable  -     -          -                         connection refused
                freno3.example.com:10008  yes    unreachable  -     -          -                         connection refused
                error: the group has no leader
                error: no majority of the members answers, so no node can lead, and commands are refused
                """);
    }

    @Test
    void configCheckListsTheKeysWithAnotherMeaning() throws Exception {
        assertThat(configCheck()).isEqualTo("""
                note: freno-new.conf.json: DefaultThrottleTTLMinutes: throttles without a TTL expire after an hour; in the original they never expire. Set 0 to keep that
                note: freno-new.conf.json:4: RaftDataDir: a node does not start in a directory that the original has used: give it another one, and copy the rules with 'freno import-rules'
                note: freno-new.conf.json:5: MemcacheServers: while both run, both write the same keys, unless one has another MemcachePath
                note: freno-new.conf.json:12: Stores.MySQL.Clusters: a cluster without usable hosts refuses writes; versions of the original freno from 2026 on allow writes, unless FailOnNoHosts is set
                freno-new.conf.json: fine, 2 stores
                note: everybody who reaches this node may throttle apps and skip hosts: "Anonymous": "ask" in the configuration prevents that
                """);
    }

    private static String run(FakeFreno node, String command, String... arguments) {
        List<String> words = new ArrayList<>(List.of(command, "--server", node.url()));
        words.addAll(List.of(arguments));
        CommandNode.ExitCodeAndOutput outcome = CommandNode.runWithoutServer(words.toArray(String[]::new));
        assertThat(outcome.err()).isEmpty();
        return outcome.out();
    }

    /** {@code ServeDatabaseIT} checks the first two lines, which come from a database. */
    private String serveDatabase() {
        return SingleDatabaseNode.startupMessage(
                        "shop on db1 (MariaDB 11.4)",
                        "Watching replicas db2 and db3, limit 1 s of lag",
                        "http://127.0.0.1:9777",
                        new StoreKey("mysql", "shop"),
                        "Rules and known servers are kept in /home/ann/.local/state/freno/databases")
                + "\n";
    }

    private String status() {
        return statusWithWaits("{\"Waits\": []}");
    }

    private String statusWithWaits(String waitsJson) {
        try (FakeFreno node =
                FakeFreno.ofThisImplementation().respondWith("/now", """
                {"You": {"Name": null, "May": "observe"}, "Now": 1767323045000, "Leader": "a",
                 "Stores": [{"Name": "mysql/main1", "Short": "main1", "Threshold": 1, "Unit": "s", "Reason": "THRESHOLD_EXCEEDED",
                             "Message": "Threshold exceeded", "Since": 1767322865000, "Value": 2.71, "Load": 2.71,
                             "Host": "replica-2:3306", "Waiting": ["archiver", "report"]},
                            {"Name": "mysql/main2", "Short": "main2", "Threshold": 1, "Unit": "s", "Reason": "OK", "Value": 0.2,
                             "Load": 0.2, "Waiting": []}],
                 "Apps": [{"Name": "archiver", "Now": [{"Store": "mysql/main1", "Work": {"Workers": 8, "SlowedBy": "lag of replica-2:3306"}}]},
                          {"Name": "report", "Now": [{"Store": "mysql/main1", "Work": {"Workers": 1, "SlowedBy": "lag of replica-2:3306"}}]}]}""").respondWith("/history/apps", waitsJson)) {
            return run(node, "status");
        }
    }

    private String explain() {
        try (FakeFreno node = FakeFreno.ofThisImplementation()
                .respondWith("/explain/archiver/mysql/main1", """
                {"StatusCode": 429, "Reason": "THRESHOLD_EXCEEDED",
                 "Text": "archiver must wait on main1: replica-2:3306 is 2.71 s behind, the threshold is 1 s.",
                 "Advice": "%s",
                 "Steps": [{"Step": "leader", "Text": "This node, freno1.example.com:10008, leads the group."},
                           {"Step": "rules", "Text": "Throttle rules set for archiver or for all apps: none."},
                           {"Step": "metric", "Text": "replica-2:3306 is 2.71 s behind, the threshold is 1 s; asked 12 ms ago."},
                           {"Step": "hosts", "Text": "The check takes 2 of 2 hosts into account: replica-1:3306 is 0.02 s behind, asked 31 ms ago.\
                 replica-2:3306 is 2.71 s behind, asked 12 ms ago."},
                           {"Step": "situation", "Text": "The situation is 'steady': writes go to primary:3306."},
                           {"Step": "inventory", "Text": "The store has 2 hosts. freno last read the list of hosts from the configuration 2.3 s ago."}]}""".formatted(
                        RefusalCauseAndRemedy.of(CheckReason.THRESHOLD_EXCEEDED).remedyAsPlainText()))) {
            return run(node, "explain", "--app", "archiver", "--store", "main1");
        }
    }

    private String appsAtWork() {
        try (FakeFreno node = FakeFreno.ofThisImplementation().respondWith("/now", """
                {"You": {}, "Now": 1767323045000, "Leader": "a",
                 "Stores": [{"Name": "mysql/main1", "Threshold": 1, "Unit": "s", "Reason": "OK", "Value": 0.5, "Load": 0.5}],
                 "Apps": [{"Name": "archiver", "Now": [{"Store": "mysql/main1",
                           "Work": {"Workers": 32, "TurnShare": 0.54, "SlowedBy": "turns, paced by a replica"}}]},
                          {"Name": "change:7f3a12", "Now": [{"Store": "mysql/main1", "Work": {"Workers": 1, "TurnShare": 0.46}}]},
                          {"Name": "gh-ost", "Now": [{"Store": "mysql/main1", "Work": {}}]}]}""")) {
            return run(node, "status");
        }
    }

    private String waits() {
        var history = new ThrottledAppsHistoryResponse(
                today(0, 30, 0).toString(),
                "",
                today(0, 30, 0).toString(),
                List.of(),
                List.of(
                        waitOfArchiver("turns, paced by a replica", 50, today(4, 0, 0), today(6, 10, 0)),
                        waitOfArchiver("the throttle of all (backup)", 30, today(5, 0, 0), today(5, 30, 0)),
                        waitOfArchiver("lag of db2:3306, up to 87 s", 12, today(4, 20, 0), today(4, 45, 0))),
                List.of());
        try (FakeFreno node = FakeFreno.ofThisImplementation()
                .respondWith(
                        "/history/apps",
                        JsonWriter.startObject(history).closeObject().text())) {
            return run(node, "status", "--app", "archiver", "--since", "12h");
        }
    }

    private static AppWait waitOfArchiver(String cause, int minutes, Instant first, Instant last) {
        return new AppWait(
                "archiver",
                "mysql/main1",
                "",
                cause,
                minutes * 60_000L,
                null,
                first.toEpochMilli(),
                last.toEpochMilli());
    }

    private String explainTurns() {
        try (FakeFreno node = FakeFreno.ofThisImplementation().respondWith("/explain/purge/mysql/main1", """
                {"StatusCode": 200, "Reason": "OK", "Steps": [],
                 "Text": "purge may write to main1 now: db2:3306 is 0.38 s behind, the threshold is 1 s.",
                 "Turns": [{"App": "purge", "Running": 2, "Waiting": 30, "Limit": "REPLICA"},
                           {"App": "backfill", "Running": 0, "Waiting": 4, "Limit": "PRIORITY"}]}""")) {
            return run(node, "explain", "--app", "purge", "--store", "main1");
        }
    }

    private String explainNoTurns() {
        try (FakeFreno node = FakeFreno.ofThisImplementation().respondWith("/explain/backfill/mysql/main1", """
                {"StatusCode": 200, "Reason": "OK", "Steps": [],
                 "Text": "backfill may write to main1 now: db5:3306 is at 0.2, the threshold is 1.",
                 "WhyNoTurns": "main1 gives no turns: none of its metrics is a lag. If your own query returns\
                 the age of a heartbeat in seconds, set MetricIsAge."}""")) {
            return run(node, "explain", "--app", "backfill", "--store", "main1");
        }
    }

    private static Instant today(int hour, int minute, int second) {
        return LocalDate.now(ZoneId.systemDefault())
                .atTime(LocalTime.of(hour, minute, second))
                .atZone(ZoneId.systemDefault())
                .toInstant();
    }

    private String throttle() {
        try (FakeFreno node = FakeFreno.ofThisImplementation()
                .respondWith("/throttle-app/archiver", """
                        {"StatusCode":200,"Message":"OK","Done":"archiver is throttled, until %s."}""".formatted(today(14, 32, 5)))) {
            return run(node, "throttle", "archiver", "--for", "30m", "--reason", "locks on orders");
        }
    }

    private String throttled() {
        try (FakeFreno node = FakeFreno.ofThisImplementation()
                .respondWith("/rules", """
                {"Throttles": [{"App": "archiver", "Ratio": 1, "ExpireAt": "%s", "By": "alice", "Reason": "locks on orders"}],
                 "SkippedHosts": [{"Host": "replica2.example.com", "ExpireAt": "%s", "By": "bob", "Reason": "is being rebuilt"}],
                 "Exemptions": []}""".formatted(today(14, 32, 5), today(15, 0, 0)))) {
            return run(node, "throttled");
        }
    }

    private String events() {
        try (FakeFreno node = FakeFreno.ofThisImplementation()
                .respondWith("/events", """
                {"Events": [{"At": "%s", "Text": "archiver is throttled, until %s", "By": "alice", "Reason": "locks on orders"},
                            {"At": "%s", "Text": "mysql/main1 refuses writes: replica-2:3306 is at 1.02 s, the threshold is 1 s"}]}""".formatted(today(14, 2, 5), today(14, 32, 5), today(13, 59, 11)))) {
            return run(node, "events", "--since", "2h");
        }
    }

    private String whatIf() {
        try (FakeFreno node = FakeFreno.ofThisImplementation().respondWith("/what-if/mysql/main1", """
                {"From": "2026-01-01T03:04:05Z", "To": "2026-01-02T03:04:05Z", "Metric": "default", "Unit": "s", "Threshold": 0.5,
                 "InForce": 1, "BoundText": "These times are an upper bound: throttled apps would have written less, and caused less lag than was recorded.",
                 "Apps": [{"App": "archiver", "Was": {"HeldMillis": 2400000},
                           "WouldBe": {"HeldMillis": 11400000, "LongestMillis": 1320000, "Cause": "mostly by replica-2:3306"}},
                          {"App": "report", "Was": {"HeldMillis": 0},
                           "WouldBe": {"HeldMillis": 720000, "LongestMillis": 240000, "Cause": "by replica-3:3306"}}]}""")) {
            return run(node, "what-if", "--store", "main1", "--threshold", "0.5", "--since", "24h");
        }
    }

    private String configCheck() throws IOException {
        Path file = Files.writeString(directory.resolve("freno-new.conf.json"), """
                {
                  "ListenPort": 8087,
                  "RaftBind": "10.1.0.1:10008",
                  "RaftDataDir": "%s",
                  "MemcacheServers": ["memcache1:11211"],
                  "Stores": {
                    "MySQL": {
                      "User": "freno",
                      "Password": "secret",
                      "MetricQuery": "select unix_timestamp(now(6)) - unix_timestamp(ts) from meta.heartbeat",
                      "ThrottleThreshold": 1.0,
                      "Clusters": {
                        "main1": {"StaticHostsSettings": {"Hosts": ["replica1"]}},
                        "main2": {"StaticHostsSettings": {"Hosts": ["replica2"]}}
                      }
                    }
                  }
                }
                """.formatted(directory));
        return CommandNode.runWithoutServer("config", "check", file.toString())
                .out()
                .replace(directory + "/", "");
    }

    private String compare() {
        return ComparisonSample.renderSampleOutput(OLD);
    }

    private String importRules() {
        String soon = Instant.now().plus(Duration.ofMinutes(30)).toString();
        String later = Instant.now().plus(Duration.ofMinutes(60)).toString();
        try (FakeFreno original = FakeFreno.ofOriginalGoFreno();
                FakeFreno node = FakeFreno.ofThisImplementation()) {
            original.respondWith("/throttled-apps", """
                    {"abusing-app":{"ExpireAt":"2036-12-16T21:31:19.274290178Z","Ratio":1},
                     "archiver":{"ExpireAt":"%s","Ratio":0.5},"report":{"ExpireAt":"%s","Ratio":1}}""".formatted(soon, later));
            original.respondWith("/skipped-hosts", "{\"db9\":\"" + later + "\"}");
            return run(node, "import-rules", "--from", original.url()).replace(original.url(), OLD);
        }
    }

    private static String printed(RaftGroupReport group) {
        StringWriter out = new StringWriter();
        GroupStatusPrinter.print(group, new PrintWriter(out, true), new PrintWriter(out, true));
        return out.toString();
    }

    private static InstanceKey node(int number) {
        return InstanceKey.parse("freno" + number + ".example.com:10008", 0);
    }

    private static RaftPeerState member(String role) {
        return new RaftPeerState.Member(role, 2, 14, 14, Set.of(node(1), node(2), node(3)), true, null);
    }

    private String group() {
        PeerInfo about = new PeerInfo("2.0.0", Duration.ZERO, false);
        return printed(new RaftGroupReport(
                List.of(node(1), node(2), node(3)),
                Map.of(node(1), member("leader"), node(2), member("follower"), node(3), member("follower")),
                InstanceKey.parse("freno1.example.com:9777", 0),
                Map.of(node(1), about, node(2), about, node(3), about)));
    }

    private String groupWithoutLeader() {
        RaftPeerState silent = new RaftPeerState.Unreachable("connection refused");
        return printed(new RaftGroupReport(
                List.of(node(1), node(2), node(3)),
                Map.of(node(1), member("follower"), node(2), silent, node(3), silent),
                null,
                Map.of(node(1), new PeerInfo("2.0.0", Duration.ZERO, false))));
    }

    private String backend() {
        String domain = "us-east-1/production";
        String first = "freno1.example.com:9777";
        StringWriter out = new StringWriter();
        MySqlBackendStatus report = new MySqlBackendStatus(
                "mysql.example.com:3306",
                domain,
                List.of(new Lease(domain, first, 0, true)),
                List.of(new NodeHeartbeat(domain, first, 0), new NodeHeartbeat(domain, "freno2.example.com:9777", 1)),
                2,
                0,
                0,
                0,
                List.of(),
                List.of());
        assertThat(GroupStatusPrinter.print(report, new PrintWriter(out, true), new PrintWriter(out, true)))
                .isTrue();
        return out.toString();
    }
}
