package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.group.HealthyNodesAndDomainLeaders;
import dev.freno.server.http.RawHttpClient.Response;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests behaviour common to all routes, such as methods and unknown paths, and the liveness and leadership routes. */
class RoutesTest {
    private static final List<String> EVERY_ROUTE = List.of(
            "/lb-check",
            "/_ping",
            "/status",
            "/leader-check",
            "/raft/leader",
            "/raft/state",
            "/consensus/leader",
            "/consensus/state",
            "/consensus/status",
            "/hostname",
            "/check/app/mysql/ok",
            "/check-if-exists/app/mysql/ok",
            "/check-read/app/mysql/ok/1",
            "/check-read-if-exists/app/mysql/ok/1",
            "/aggregated-metrics",
            "/metrics-health",
            "/throttle-app/x",
            "/throttle-app/x/ratio/0.5",
            "/throttle-app/x/ttl/5",
            "/throttle-app/x/ttl/5/ratio/0.5",
            "/unthrottle-app/x",
            "/throttled-apps",
            "/recent-apps",
            "/recent-apps/5",
            "/skip-host/h",
            "/skip-host/h/ttl/5",
            "/skipped-hosts",
            "/recover-host/h",
            "/rules",
            "/now",
            "/events",
            "/group",
            "/history/stores/mysql/ok",
            "/history/apps/x",
            "/explain/app/mysql/ok",
            "/debug/vars",
            "/debug/metrics",
            "/help",
            "/config/memcache",
            "/metrics");

    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        node = new TestNode();
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
    }

    @Tag("all-features")
    @Test
    void everyRouteAnswersGetAndHeadAlike() throws Exception {
        for (String route : EVERY_ROUTE) {
            Response get = node.get(route);
            Response head = node.head(route);
            assertThat(get.status()).describedAs(route).isEqualTo(200);
            assertThat(head.status()).describedAs(route).isEqualTo(200);
            assertThat(head.header("content-type")).isEqualTo(get.header("content-type"));
            assertThat(get.header("content-type"))
                    .describedAs(route)
                    .isEqualTo(
                            route.equals("/metrics") ? "text/plain; version=0.0.4; charset=utf-8" : "application/json");
            assertThat(get.body()).describedAs(route).endsWith("\n");
        }
    }

    @Tag("all-features")
    @Test
    void everyRouteAnswersOptionsAndReturns405ForUnsupportedMethods() throws Exception {
        for (String route : EVERY_ROUTE) {
            String methods = methods(route);
            for (String method : List.of("POST", "PUT", "DELETE", "PATCH", "TRACE", "BREW")) {
                if (methods.contains(method)) {
                    continue;
                }
                Response response = node.request(method, route);
                assertThat(response.status()).describedAs(method + route).isEqualTo(405);
                assertThat(response.header("allow")).isEqualTo(methods);
                assertThat(response.header("x-content-type-options")).isEqualTo("nosniff");
            }
            Response options = node.request("OPTIONS", route);
            assertThat(options.status()).isEqualTo(200);
            assertThat(options.header("allow")).isEqualTo(methods);
            assertThat(options.body()).isEmpty();
        }
    }

    private static String methods(String route) {
        if (route.equals("/throttle-app/x") || route.equals("/skip-host/h")) {
            return "GET, HEAD, POST, DELETE, OPTIONS";
        }
        boolean isCommand = route.matches("/(un)?throttle-app/.*|/(skip|recover)-host/.*");
        return isCommand ? "GET, HEAD, POST, OPTIONS" : "GET, HEAD, OPTIONS";
    }

    @Test
    void unknownPathReturns404InPlainText() throws Exception {
        for (String target : List.of(
                "/nope",
                "/page",
                "/page/",
                "status",
                "check/app/mysql/ok",
                "/Status",
                "/status/",
                "//",
                "//status",
                "/./status",
                "/x/../status",
                "/status%2f",
                "/debug/pprof/",
                "/debug/vars/",
                "/help//",
                "/recent-apps/")) {
            Response response = node.get(target);
            assertThat(response.status()).describedAs(target).isEqualTo(404);
            assertThat(response.body()).isEqualTo("404 page not found\n");
            assertThat(response.header("content-type")).isEqualTo("text/plain; charset=utf-8");
            assertThat(response.header("x-content-type-options")).isEqualTo("nosniff");
            assertThat(node.request("POST", target).status())
                    .describedAs(target)
                    .isEqualTo(404);
            assertThat(node.request("OPTIONS", target).status())
                    .describedAs(target)
                    .isEqualTo(404);
        }
    }

    @Test
    void serverWideRequestTargetIsAcceptedOnlyForOptions() throws Exception {
        for (String target : List.of("*", "http://freno")) {
            Response options = node.request("OPTIONS", target);
            assertThat(options.status()).describedAs(target).isEqualTo(200);
            assertThat(options.header("allow")).isEqualTo("GET, HEAD, POST, DELETE, OPTIONS");
            assertThat(node.get(target).status()).describedAs(target).isEqualTo(404);
            assertThat(node.request("POST", target).status())
                    .describedAs(target)
                    .isEqualTo(404);
        }
    }

    @Test
    void percentEncodedRouteNameReturns404() throws Exception {
        for (String target :
                List.of("/%73tatus", "/%63heck/app/mysql/ok", "/recent%2Dapps", "/throttle-app/a/%74tl/5")) {
            assertThat(node.get(target).status()).describedAs(target).isEqualTo(404);
        }
        assertThat(node.get("/throttled-apps").body()).doesNotContain("\"a\"");
    }

    // A server with a clock must send the Date header (RFC 9110, section 6.6.1).
    @Test
    void everyResponseHasADateHeader() throws Exception {
        for (String target : List.of("/check/app/mysql/ok", "/status", "/nowhere", "/check/%/mysql/ok")) {
            assertThat(node.get(target).header("date")).as(target).isEqualTo("Fri, 02 Jan 2026 03:04:05 GMT");
            assertThat(node.head(target).header("date")).as(target).isEqualTo("Fri, 02 Jan 2026 03:04:05 GMT");
        }
        node.moments.advance(Duration.ofSeconds(1));

        assertThat(node.get("/status").header("date")).isEqualTo("Fri, 02 Jan 2026 03:04:06 GMT");
    }

    @Test
    void absoluteUrlIsAcceptedAsRequestTarget() throws Exception {
        assertThat(node.get("http://freno.example:8087/status").status()).isEqualTo(200);
        assertThat(node.get("http://freno.example/check/app/mysql/ok?p=low").status())
                .isEqualTo(200);
    }

    @Tag("all-features")
    @Test
    void helpListsTheRoutesInRegistrationOrder() throws Exception {
        GoldenFiles.assertMatches("help.json", node.get("/help").body());
    }

    @Test
    void livenessRoutesReturnOk() throws Exception {
        for (String route : List.of("/lb-check", "/_ping", "/status")) {
            assertThat(node.get(route).body()).isEqualTo("{\"StatusCode\":200,\"Message\":\"OK\"}\n");
        }
    }

    @Test
    void leaderReportsItsLeadershipOnTheConsensusRoutes() throws Exception {
        assertThat(node.get("/leader-check").body()).isEqualTo("\"HTTP 200\"\n");
        assertThat(node.get("/raft/leader").body()).isEqualTo("\"127.0.0.1:10008\"\n");
        assertThat(node.get("/consensus/state").body()).isEqualTo("\"Leader\"\n");
        assertThat(node.get("/consensus/status").body())
                .isEqualTo(
                        "{\"ServiceID\":\"127.0.0.1:10008\",\"Healthy\":true,\"IsLeader\":true,\"Leader\":\"127.0.0.1:10008\",\"State\":\"Leader\",\"Domain\":\"dc1:test\",\"ShareDomain\":\"\",\"ShareDomainServices\":null,\"ShareDomainServicesList\":null,\"HealthyDomainServicesList\":null,\"Forced\":false}\n");
    }

    @Test
    void followerWithoutALeaderReportsThatOnTheConsensusRoutes() throws Exception {
        try (TestNode follower = new TestNode()) {
            follower.group.leading = false;
            follower.group.leader = null;
            follower.group.state = "Candidate";

            Response check = follower.get("/leader-check");
            assertThat(check.status()).isEqualTo(404);
            assertThat(check.body()).isEqualTo("\"HTTP 404\"\n");
            assertThat(follower.get("/raft/leader").status()).isEqualTo(500);
            assertThat(follower.get("/consensus/leader").body()).isEmpty();
            assertThat(follower.get("/raft/state").body()).isEqualTo("\"Candidate\"\n");
            assertThat(follower.get("/consensus/status").body()).contains("\"IsLeader\":false,\"Leader\":\"\"");
            assertThat(follower.get("/status").status()).isEqualTo(200);
        }
    }

    @Test
    void consensusStatusListsHealthyNodesAndDomainLeaders() throws Exception {
        try (TestNode sharing = new TestNode()) {
            sharing.group.services = new HealthyNodesAndDomainLeaders(
                    Map.of("z:prod", "n9:8087", "b:prod", "n1:8087"), List.of("n2:8087", "n3:8087"));
            assertThat(sharing.get("/consensus/status").body())
                    .contains("\"ShareDomainServices\":{\"b:prod\":\"n1:8087\",\"z:prod\":\"n9:8087\"},"
                            + "\"ShareDomainServicesList\":[\"127.0.0.1:10008\",\"n1:8087\",\"n9:8087\"],"
                            + "\"HealthyDomainServicesList\":[\"n2:8087\",\"n3:8087\"],\"Forced\":false}");
        }
    }

    @Tag("all-features")
    @Test
    void nodeReportsItsHostNameAndMemcacheConfiguration() throws Exception {
        assertThat(node.get("/hostname").body()).isEqualTo("\"node-1.example\"\n");
        assertThat(node.get("/config/memcache").body())
                .isEqualTo("{\"MemcacheServers\":[],\"MemcachePath\":\"freno\"}\n");
    }

    @Test
    void exceptionInAHandlerReturns500WithoutDetailsAndTheNodeKeepsServing() throws Exception {
        try (TestNode broken = new TestNode()) {
            broken.group.bug = new IllegalStateException("password=hunter2");

            for (String target : List.of("/check/app/mysql/ok", "/throttled-apps")) {
                Response response = broken.get(target);
                assertThat(response.status()).isEqualTo(500);
                assertThat(response.body()).isEqualTo("{\"StatusCode\":500,\"Message\":\"internal error\"}\n");
            }
            assertThat(broken.counters.httpMeters().handlerFailures()).isEqualTo(2);
            assertThat(broken.get("/status").status()).isEqualTo(200);
        }
    }
}
