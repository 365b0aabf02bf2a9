package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import dev.freno.lab.Eventually;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.group.CommandResult;
import dev.freno.server.http.RawHttpClient.Response;
import dev.freno.server.http.routes.RouteTable;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the throttle and skip commands over HTTP. The node's clock is fixed at 2026-01-02T03:04:05Z. */
class ControlContractTest {
    /** The start of a successful response. Further keys may follow, such as a warning. */
    private static final String OK = "{\"StatusCode\":200,\"Message\":\"OK\"";

    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        node = new TestNode();
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
    }

    private void done(String target) throws Exception {
        Response response = node.get(target);
        assertThat(response.body()).describedAs(target).startsWith(OK);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.header("content-type")).isEqualTo("application/json");
    }

    private String throttled() throws Exception {
        return node.get("/throttled-apps").body();
    }

    private static String rule(String key, String expireAt, String ratio) {
        return "{\"" + key + "\":{\"ExpireAt\":\"" + expireAt + "\",\"Ratio\":" + ratio + "}}\n";
    }

    // Tests the defaults for a missing TTL or ratio, and what is kept of an earlier rule (D17 in compatibility.md).
    @Test
    void newThrottleDefaultsToOneHourAndRatioOne() throws Exception {
        done("/throttle-app/a");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T04:04:05Z", "1"));
        done("/unthrottle-app/a");
        done("/throttle-app/a/ttl/5");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T03:09:05Z", "1"));
        done("/unthrottle-app/a");
        done("/throttle-app/a/ratio/0.3");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T04:04:05Z", "0.3"));
        done("/unthrottle-app/a");
        done("/throttle-app/a/ttl/5/ratio/0.3");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T03:09:05Z", "0.3"));
        done("/unthrottle-app/a");
        assertThat(throttled()).isEqualTo("{}\n");
    }

    @Test
    void updatingOnlyTheTtlOrTheRatioOfAThrottleKeepsTheOther() throws Exception {
        done("/throttle-app/a/ttl/30/ratio/0.5");
        done("/throttle-app/a/ttl/5");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T03:09:05Z", "0.5"));
        done("/throttle-app/a/ratio/0.7");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T03:09:05Z", "0.7"));
        done("/throttle-app/a/ttl/7/ratio/0.1");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T03:11:05Z", "0.1"));
        done("/throttle-app/a");
        assertThat(throttled()).isEqualTo(rule("a", "2026-01-02T04:04:05Z", "1"));
    }

    @Test
    void commandsArePublishedAsEvents() throws Exception {
        done("/throttle-app/a/ttl/5/ratio/0.3?store_name=main1&reason=index+build");
        done("/unthrottle-app/a?store_name=main1");
        done("/skip-host/db1/ttl/1");
        done("/recover-host/db1");
        assertThat(node.get("/throttle-app/a/ttl/x").status()).isEqualTo(400);
        assertThat(node.publishedEventTexts())
                .containsExactly(
                        "a is throttled on main1, 30 % of its checks are refused, until 2026-01-02T03:09:05Z,"
                                + " set from 127.0.0.1: index build",
                        "a is no longer throttled on main1, set from 127.0.0.1",
                        "db1 is skipped, until 2026-01-02T03:05:05Z, set from 127.0.0.1",
                        "db1 is no longer skipped, set from 127.0.0.1",
                        "GET /throttle-app/a/ttl/x from 127.0.0.1 is refused: 'x' is not a TTL: minutes from 0"
                                + " (permanent) to 5256000 (10 years)");
    }

    /**
     * Regression: the apps {@code Billing} and {@code billing} with a trailing blank bypassed a throttle of {@code
     * billing}.
     */
    @Test
    void throttleIgnoresCaseBlanksAndInvisibleCharactersInTheAppName() throws Exception {
        done("/throttle-app/Billing%20");
        for (String name : List.of("billing", "BILLING", "billing%20", "Billing:invoices", "bill%E2%80%8Bing")) {
            assertThat(node.get("/check/" + name + "/mysql/ok").status())
                    .as(name)
                    .isEqualTo(417);
        }
        assertThat(throttled()).startsWith("{\"Billing\":");
        done("/throttle-app/billing/ratio/0");
        assertThat(throttled()).isEqualTo(rule("Billing", "2026-01-02T04:04:05Z", "0"));
        done("/unthrottle-app/biLLing");
        assertThat(throttled()).isEqualTo("{}\n");
        assertThat(node.get("/throttle-app/Freno").status()).isEqualTo(400);
    }

    /**
     * Regression: a command that removed the rule of one spelling, but failed for the other, reported that nothing had
     * changed.
     */
    @Test
    void unthrottleThatSucceedsForOnlyOneOfTwoSpellingsReportsAnUnknownOutcome() throws Exception {
        RuleOrigin origin = new RuleOrigin(null, null, 0, null);
        for (String name : List.of("billing", "Billing")) {
            var _ = node.group.submitCommand(
                    new RuleCommand.ThrottleApp(name, null, 1.0, Expiry.NEVER, Expiry.NEVER, origin));
        }
        Iterator<CommandResult> results = List.<CommandResult>of(
                        new CommandResult.Committed(), new CommandResult.NoLeader())
                .iterator();
        node.group.outcome = () -> CompletableFuture.completedFuture(results.next());
        assertThat(node.get("/unthrottle-app/billing").body()).contains("Outcome unknown");
    }

    /** Returns permanent throttles for the apps a0, a1 and so on. */
    private static List<Throttle> throttles(int count, double ratio) {
        return IntStream.range(0, count)
                .mapToObj(i -> new Throttle("a" + i, null, ratio, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0)))
                .toList();
    }

    /** Regression: one client reached the rule limit within seconds, after which no job could be throttled. */
    @Test
    @Tag("slow")
    void clientThatAddsTooManyRulesIsRateLimited() throws Exception {
        node.group.setRules(throttles(990, 1.0)); // the rate limit applies from 1,000 rules on
        try (RawHttpClient client = new RawHttpClient(node.port)) {
            for (int i = 990; i < 1500; i++) {
                client.send("GET /throttle-app/a" + i + " HTTP/1.1\r\nHost: freno\r\n\r\n");
                assertThat(client.readResponse(false).status()).isEqualTo(200);
            }
        }
        for (String one : List.of("/throttle-app/b", "/skip-host/h")) {
            assertThat(node.get(one).body())
                    .startsWith("{\"StatusCode\":503,\"Message\":\"Too busy, nothing has changed: there are 1500 rules,"
                            + " and one client");
        }
        done("/throttle-app/A7/ratio/0.5");
        done("/unthrottle-app/a8");
        node.moments.advance(Duration.ofSeconds(2));
        done("/throttle-app/b");
        assertThat(node.get("/throttle-app/c").status()).isEqualTo(503);
    }

    /**
     * Regression: a client that merely sent the forwarding header of a node could add four times as many rules as other
     * clients.
     */
    @Test
    @Tag("slow")
    void clientPosingAsANodeGetsNoHigherRuleRateLimit() throws Exception {
        try (TestNode proving = TestNode.withSecrets(GroupSecret.random());
                RawHttpClient client = new RawHttpClient(proving.port)) {
            proving.group.setRules(throttles(1000, 1.0));
            for (int i = 0; i <= 500; i++) {
                client.send(
                        "GET /throttle-app/b" + i + " HTTP/1.1\r\nHost: freno\r\nX-Freno-Forwarded-By: n:1\r\n\r\n");
                assertThat(client.readResponse(false).status()).isEqualTo(i < 500 ? 200 : 503);
            }
        }
    }

    /** Regression: once partial throttles had reached the rule limit, an operator could no longer stop a job. */
    @Test
    void lastRuleSlotsAreReservedForFullThrottles() throws Exception {
        node.group.setRules(throttles(Rules.MAX_THROTTLES - Rules.RESERVED_FOR_FULL_THROTTLES, 0.5));
        done("/throttle-app/brake");
        assertThat(node.get("/check/brake/mysql/ok").status()).isEqualTo(417);
        node.group.outcome = () -> CompletableFuture.failedFuture(new AssertionError("proposed"));
        Response refused = node.get("/throttle-app/b/ratio/0.5");
        assertThat(refused.status()).isEqualTo(400);
        assertThat(refused.body())
                .contains("the last 1000 places are reserved for throttles that stop" + " an app completely");
    }

    /** Regression: the 101st command waited for another one to finish, without a timeout. */
    @Test
    void commandReturns503WhileTooManyCommandsAreInFlight() throws Exception {
        CompletableFuture<CommandResult> result = new CompletableFuture<>();
        AtomicInteger begun = new AtomicInteger();
        node.group.outcome = () -> {
            begun.incrementAndGet();
            return result;
        };
        List<CompletableFuture<Response>> answers = IntStream.range(0, RouteTable.MAX_COMMANDS)
                .mapToObj(i -> node.requestAsync("POST", "/throttle-app/a"))
                .toList();
        Eventually.eventually("all are under way", () -> begun.get() == RouteTable.MAX_COMMANDS);

        Response refused = node.request("POST", "/throttle-app/a");
        assertThat(refused.status()).isEqualTo(503);
        assertThat(refused.body()).contains("Too busy, nothing has changed");

        result.complete(new CommandResult.Committed());
        assertThat(answers)
                .allSatisfy(answer -> assertThat(answer.join().status()).isEqualTo(200));
        assertThat(node.request("POST", "/throttle-app/a").status()).isEqualTo(200);
    }

    /** Regression: an executed command got the error "too many answers wait to be read", as if it had failed. */
    @Test
    void commandIsAnsweredEvenWhenTheResponseMemoryIsExhausted() throws Exception {
        while (node.api.responseMemoryBudget().tryReserve(1 << 10)) {
            // fills the budget, as responses do that clients have not read
        }
        assertThat(node.request("POST", "/throttle-app/a").status()).isEqualTo(200);

        assertThatThrownBy(() -> node.get("/throttled-apps")).isInstanceOf(IOException.class);
        assertThat(node.metricValue("freno_http_connections_cut_total")).isEqualTo(1);
    }

    @Test
    void throttleWithTtlZeroIsPermanent() throws Exception {
        done("/throttle-app/a/ttl/0");
        assertThat(throttled()).isEqualTo(rule("a", "0001-01-01T00:00:00Z", "1"));
        done("/throttle-app/a/ratio/0.5");
        assertThat(throttled()).isEqualTo(rule("a", "0001-01-01T00:00:00Z", "0.5"));
    }

    @Test
    void throttleIsPermanentWhenTheDefaultTtlIsZero() throws Exception {
        try (TestNode permanent = new TestNode(HttpLimits.DEFAULT, 0)) {
            permanent.get("/throttle-app/a");
            assertThat(permanent.get("/throttled-apps").body()).contains("0001-01-01T00:00:00Z");
        }
    }

    @Test
    void expiredThrottleNoLongerRefusesChecksOrIsListed() throws Exception {
        done("/throttle-app/a/ttl/1");
        assertThat(node.get("/check/a/mysql/ok").status()).isEqualTo(417);

        node.moments.advance(Duration.ofMinutes(1));
        node.stores.feedFreshReadings(node.moments.now());

        assertThat(node.get("/check/a/mysql/ok").status()).isEqualTo(200);
        assertThat(throttled()).isEqualTo("{}\n");
    }

    @Test
    void throttleWithAStoreNameAppliesOnlyToThatStore() throws Exception {
        done("/throttle-app/a?store_name=ok");
        done("/throttle-app/a/ttl/0/ratio/0.5?x=1&store_name=e%71ual");
        assertThat(throttled())
                .isEqualTo("{\"a/equal\":{\"ExpireAt\":\"0001-01-01T00:00:00Z\",\"Ratio\":0.5},"
                        + "\"a/ok\":{\"ExpireAt\":\"2026-01-02T04:04:05Z\",\"Ratio\":1}}\n");
        assertThat(node.get("/check/a/mysql/ok").body()).contains("\"Rule\":\"a/ok\"");
        assertThat(node.get("/check/a/mysql/over").status()).isEqualTo(429);

        done("/unthrottle-app/a");
        assertThat(node.get("/check/a/mysql/ok").status()).isEqualTo(417);
        done("/unthrottle-app/a?store_name=ok");
        assertThat(node.get("/check/a/mysql/ok").status()).isEqualTo(200);
    }

    @Test
    void emptyStoreNameMeansAllStores() throws Exception {
        done("/throttle-app/a?store_name=");
        assertThat(throttled()).startsWith("{\"a\":");
    }

    // The original freno accepted invalid numbers, responded twice, or applied the command despite an error (D18, D20,
    // D21, D24 and D55 in compatibility.md).
    @Test
    void invalidCommandReturns400QuotingTheInputAndChangesNothing() throws Exception {
        for (List<String> row : List.of(
                List.of("/throttle-app/a/ttl/-5", "-5"),
                List.of("/throttle-app/a/ttl/1.5.0", "1.5.0"),
                List.of("/throttle-app/a/ttl/5256001", "5256001"),
                List.of("/throttle-app/a/ttl/9223372036854775807", "9223372036854775807"),
                List.of("/throttle-app/a/ttl/99999999999999999999", "99999999999999999999"),
                List.of("/throttle-app/a/ttl/x", "x"),
                List.of("/throttle-app/a/ttl/5/ratio/x", "x"),
                List.of("/throttle-app/a/ratio/NaN", "NaN"),
                List.of("/throttle-app/a/ratio/-1", "-1"),
                List.of("/throttle-app/a/ratio/1.01", "1.01"),
                List.of("/throttle-app/a/ratio/inf", "inf"),
                List.of("/throttle-app/a/ttl//ratio/1", ""),
                List.of("/throttle-app//ttl/5", ""),
                List.of("/throttle-app/freno", "freno"),
                List.of("/throttle-app/freno-share-domain/ttl/1", "freno-share-domain"),
                List.of("/throttle-app/%zz", "%zz"),
                List.of("/throttle-app/a?store_name=%zz", "%zz"),
                List.of("/throttle-app/a?store_name=mysql/ok", "mysql/ok"),
                List.of("/unthrottle-app/a?store_name=" + "s".repeat(129), "s".repeat(60) + "…"),
                List.of("/throttle-app/" + "a".repeat(129), "a".repeat(60) + "…"),
                List.of("/throttle-app/a?reason=" + "r".repeat(201), "r".repeat(60) + "…"),
                List.of("/recover-host/h?reason=%01", "%01"),
                List.of("/skip-host/h/ttl/x", "x"),
                List.of("/skip-host/h/ttl/-1", "-1"),
                List.of("/skip-host//ttl/5", ""),
                List.of("/skip-host/a%20b", "a b"),
                List.of("/skip-host/h:0", "h:0"),
                List.of("/recover-host/a%20b", "a b"),
                List.of("/recent-apps/x", "x"))) {
            Response response = node.get(row.getFirst());
            assertThat(response.status()).describedAs(row.getFirst()).isEqualTo(400);
            assertThat(response.body())
                    .describedAs(row.getFirst())
                    .startsWith("{\"StatusCode\":400,\"Message\":\"'" + row.getLast() + "' ")
                    .endsWith("\"}\n")
                    .hasLineCount(1);
            assertThat(node.head(row.getFirst()).status()).isEqualTo(400);
        }
        assertThat(throttled()).isEqualTo("{}\n");
        assertThat(node.get("/skipped-hosts").body()).isEqualTo("{}\n");
    }

    /**
     * Regression: the skip button of the web page failed for a long host name, because the page appends the port and
     * the store.
     */
    @Test
    void skipHostAcceptsALongHostNameWithPortAndStore() throws Exception {
        String host = "orders-replica-0.".repeat(7) + "svc.cluster.local:5432@orders-production";
        assertThat(node.get("/skip-host/" + host).status()).isEqualTo(200);
        assertThat(node.get("/skipped-hosts").body()).contains(host);
        assertThat(node.get("/skip-host/" + "h".repeat(261)).status()).isEqualTo(400);
    }

    /**
     * An operator who finds a permanent rule a year later needs its origin. A client must not be able to forge the
     * recorded address.
     */
    @Test
    void rulesListWhenFromWhereAndWhyTheyWereSet() throws Exception {
        done("/throttle-app/a/ttl/0?reason=index+build,+ask+ops&store_name=ok");
        node.get("/skip-host/replica-2/ttl/5?reason=" + "%C3%A4".repeat(200), "X-Forwarded-For: 10.1.2.3, 10.0.0.1");
        done("/skip-host/replica-3/ttl/5?reason=+");

        assertThat(node.get("/rules").body())
                .isEqualTo(
                        "{\"Throttles\":[{\"App\":\"a\",\"Store\":\"ok\",\"Ratio\":1,"
                                + "\"ExpireAt\":\"0001-01-01T00:00:00Z\",\"SetAt\":\"2026-01-02T03:04:05Z\","
                                + "\"From\":\"127.0.0.1\",\"Reason\":\"index build, ask ops\"}],"
                                + "\"SkippedHosts\":[{\"Host\":\"replica-2\",\"ExpireAt\":\"2026-01-02T03:09:05Z\","
                                + "\"SetAt\":\"2026-01-02T03:04:05Z\",\"From\":\"127.0.0.1\",\"Reason\":\""
                                + "ä".repeat(200) + "\"},{\"Host\":\"replica-3\",\"ExpireAt\":\"2026-01-02T03:09:05Z\","
                                + "\"SetAt\":\"2026-01-02T03:04:05Z\",\"From\":\"127.0.0.1\"}],\"Exemptions\":[],\"Pauses\":[]}\n");
        assertThat(throttled())
                .isEqualTo("{\"a/ok\":{\"ExpireAt\":\"0001-01-01T00:00:00Z\",\"Ratio\":1,"
                        + "\"Reason\":\"index build, ask ops\"}}\n");
        assertThat(node.get("/check/a/mysql/ok").body())
                .endsWith("\"Rule\":\"a/ok\",\"RuleReason\":\"index build, ask ops\"}\n");
    }

    /** Regression: the rule of an alert could not be distinguished from the rule of an operator. */
    @Tag("all-features")
    @Test
    void alertRuleIsListedWithAMarkBesideTheOperatorsRule() throws Exception {
        done("/throttle-app/a/ratio/0.5");
        node.sendJson("POST", "/alert/a", """
                {"status":"firing","groupKey":"g","alerts":[
                 {"status":"firing","labels":{"alertname":"A"},"startsAt":"2026-01-02T03:00:00Z"}]}""");
        assertThat(node.get("/rules").body())
                .containsOnlyOnce("\"Alert\":\"")
                .contains("{\"App\":\"a\",\"Ratio\":0.5,")
                .containsPattern("\\{\"App\":\"a\",\"Alert\":\"[0-9a-f]+\",\"Ratio\":1,");
    }

    @Test
    void ttlOfTenYearsIsAccepted() throws Exception {
        done("/throttle-app/a/ttl/5256000");
        done("/skip-host/h/ttl/5256000");
    }

    /**
     * Regression: blanks around a host name turned it into {@code name:1}, so the command returned 200 but skipped
     * nothing.
     */
    @Test
    void skipHostTrimsBlanksAroundTheName() throws Exception {
        done("/skip-host/%20replica-2%20");
        assertThat(node.get("/skipped-hosts").body()).isEqualTo("{\"replica-2\":\"2026-01-02T04:04:05Z\"}\n");
        done("/recover-host/replica-2%20");
        assertThat(node.get("/skipped-hosts").body()).isEqualTo("{}\n");
    }

    @Test
    void hostCanBeSkippedAndRecoveredByNamePortOrIpv6Address() throws Exception {
        done("/skip-host/replica-2");
        done("/skip-host/replica-1:3306/ttl/5");
        done("/skip-host/%5B::1%5D/ttl/0");
        done("/skip-host/[2001:db8::1]:3306/ttl/0");
        assertThat(node.get("/skipped-hosts").body())
                .isEqualTo("{\"::1\":\"2026-01-02T04:04:05Z\",\"[2001:db8::1]:3306\":\"2026-01-02T04:04:05Z\","
                        + "\"replica-1:3306\":\"2026-01-02T03:09:05Z\",\"replica-2\":\"2026-01-02T04:04:05Z\"}\n");

        done("/recover-host/replica-2");
        done("/recover-host/::1");
        done("/recover-host/%5B2001:db8::1%5D:3306");
        node.moments.advance(Duration.ofMinutes(5));
        assertThat(node.get("/skipped-hosts").body()).isEqualTo("{}\n");
    }

    @Test
    void unthrottleAndRecoverOfUnknownNamesReturn200() throws Exception {
        done("/unthrottle-app/nobody");
        done("/unthrottle-app/freno");
        done("/recover-host/nowhere");
    }

    // The original freno always listed a built-in throttle that no operator had set (D26 in compatibility.md).
    @Test
    void throttledAppsListIsInitiallyEmpty() throws Exception {
        assertThat(throttled()).isEqualTo("{}\n");
    }

    @Test
    void headRequestExecutesACommandLikeGet() throws Exception {
        assertThat(node.head("/throttle-app/a").status()).isEqualTo(200);
        assertThat(throttled()).startsWith("{\"a\":");
    }

    @Test
    void optionsAndPutRequestsExecuteNoCommand() throws Exception {
        assertThat(node.request("OPTIONS", "/throttle-app/a").status()).isEqualTo(200);
        assertThat(node.request("PUT", "/throttle-app/a").status()).isEqualTo(405);
        assertThat(throttled()).isEqualTo("{}\n");
    }

    // The original freno redirected malformed command paths to valid ones, and executed them (D53 in compatibility.md).
    @Test
    void malformedCommandPathReturns404AndChangesNothing() throws Exception {
        for (String target : List.of(
                "/THROTTLE-APP/x",
                "/throttle-app/x/",
                "/throttle-app/",
                "/throttle-app",
                "//throttle-app/x",
                "/throttle-app/x/ttl",
                "/throttle-app/x/ttl/",
                "/throttle-app/x/ttl/5/",
                "/throttle-app/a%2Fb",
                "/throttle-app/..",
                "/throttle-app/%2e%2e",
                "/x/../throttle-app/x",
                "/skip-host/",
                "/skip-host/h/ttl/")) {
            assertThat(node.get(target).status()).describedAs(target).isEqualTo(404);
        }
        assertThat(throttled()).isEqualTo("{}\n");
    }

    @Test
    void eachCommandResultMapsToItsHttpResponse() throws Exception {
        node.group.outcome = () -> CompletableFuture.completedFuture(new CommandResult.NoLeader());
        assertThat(node.get("/throttle-app/a").body())
                .isEqualTo("{\"StatusCode\":503,\"Message\":\"No leader: nothing has changed\"}\n");
        assertThat(node.head("/throttle-app/a").status()).isEqualTo(503);

        node.group.outcome =
                () -> CompletableFuture.completedFuture(new CommandResult.OutcomeUnknown("no answer in 2 s"));
        assertThat(node.get("/skip-host/h").body())
                .isEqualTo("{\"StatusCode\":503,\"Message\":\"Outcome unknown, the command may or may not have been "
                        + "applied: no answer in 2 s\"}\n");

        node.group.outcome = () -> CompletableFuture.completedFuture(new CommandResult.Refused("too many rules"));
        assertThat(node.get("/throttle-app/a").body())
                .isEqualTo("{\"StatusCode\":400,\"Message\":\"too many rules\"}\n");

        node.group.outcome =
                () -> CompletableFuture.completedFuture(new CommandResult.Busy("9 commands are under way"));
        assertThat(node.get("/throttle-app/a").body())
                .isEqualTo("{\"StatusCode\":503,\"Message\":\"Too busy, nothing has changed: 9 commands are under"
                        + " way\"}\n");

        node.group.outcome =
                () -> CompletableFuture.completedFuture(new CommandResult.Failed("the MySQL backend failed: no table"));
        assertThat(node.get("/throttle-app/a").body())
                .isEqualTo("{\"StatusCode\":503,\"Message\":\"Not done, nothing has changed: the MySQL backend failed:"
                        + " no table\"}\n");

        node.group.outcome = () -> CompletableFuture.failedFuture(new IllegalStateException("secret detail"));
        assertThat(node.get("/throttle-app/a").body())
                .isEqualTo("{\"StatusCode\":500,\"Message\":\"internal error\"}\n");
        assertThat(node.counters.httpMeters().handlerFailures()).isEqualTo(1);
    }
}
