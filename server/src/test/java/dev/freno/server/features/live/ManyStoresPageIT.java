package dev.freno.server.features.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.server.FrenoServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the web page in a real browser against a fake node with 400 stores, all of which the app "purge" asks. */
@NeedsProgram(Program.CHROMIUM)
@Tag("slow")
class ManyStoresPageIT {
    private static final Map<String, String> CONTENT_TYPES =
            Map.of("js", "text/javascript", "html", "text/html", "css", "text/css");

    private static Browser browser;
    private static HttpServer node;

    /** The fake node sends this snapshot once a second. */
    private static volatile String snapshot = "";

    @BeforeAll
    static void start() throws IOException {
        browser = Browser.start().resize(1280, 860);
        node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/", ManyStoresPageIT::sendFile);
        node.createContext("/events/stream", ManyStoresPageIT::streamSnapshots);
        node.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        node.start();
    }

    @AfterAll
    static void stop() {
        if (browser != null) {
            browser.close();
        }
        if (node != null) {
            node.stop(0);
        }
    }

    /** Keeps the stream open until the browser closes it, because the page uses the past tense while it is disconnected. */
    private static void streamSnapshots(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
            exchange.sendResponseHeaders(200, 0);
            while (true) {
                exchange.getResponseBody().write(("data: " + snapshot + "\n\n").getBytes(UTF_8));
                exchange.getResponseBody().flush();
                LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
            }
        }
    }

    private static void sendFile(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String name = path.equals("/") ? "/page/index.html" : path;
        try (InputStream file = FrenoServer.class.getResourceAsStream("features/live" + name)) {
            if (file == null) {
                exchange.sendResponseHeaders(404, -1);
                exchange.close();
                return;
            }
            String extension = name.substring(name.lastIndexOf('.') + 1);
            send(exchange, CONTENT_TYPES.getOrDefault(extension, "image/svg+xml"), file.readAllBytes());
        }
    }

    private static void send(HttpExchange exchange, String contentType, byte[] body) throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().add("Content-Type", contentType);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private static String joinForEachStore(IntFunction<String> json) {
        return IntStream.rangeClosed(1, 400).mapToObj(json).collect(Collectors.joining(","));
    }

    /** @param fieldsOfNode further top-level fields, each followed by a comma */
    private static void setSnapshot(String fieldsOfNode, IntFunction<String> fieldsOfStore) {
        String stores = joinForEachStore(store -> """
            {"Name": "mysql/shard%1$d", "Short": "shard%1$d", "Threshold": 1, "Unit": "s", "Waiting": [], "Past": [0.1],
             "Hosts": [], %2$s}""".formatted(store, fieldsOfStore.apply(store)));
        String work = "\"Allowed\": 9, \"RefusedByRule\": 0, \"RefusedByStore\": 0,"
                + " \"Work\": {\"Workers\": 0, \"Cause\": \"\", \"SlowedBy\": \"\", \"SilentSeconds\": 0}";
        String uses = joinForEachStore(store -> "{\"Store\": \"mysql/shard%d\", %s}".formatted(store, work));
        snapshot = """
            {%s "Now": 1767323045000, "Node": "n1", "Leader": "n1", "Nodes": [], "You": {"May": "observe"}, "Stores": [%s],
             "Apps": [{"Name": "purge", "Now": [%s]}, {"Name": "report", "Now": [{"Store": "mysql/shard1", %s}]}]}""".formatted(fieldsOfNode, stores, uses, work).replace('\n', ' ');
    }

    private static void open(String view) {
        browser.openBlankPage();
        browser.open("http://127.0.0.1:" + node.getAddress().getPort() + "/#/" + view);
    }

    /** Regression: five stores with the same cause filled the screen, and hid the store with a different cause. */
    @Test
    void commonCauseIsShownOnceAndDoesNotHideARareOne() {
        setSnapshot(
                "",
                store -> store == 37
                        ? "\"Reason\": \"THRESHOLD_EXCEEDED\", \"Host\": \"db37:3306\", \"Value\": 6, \"Load\": 6"
                        : "\"Reason\": \"PROBE_FAILED\", \"Host\": \"db" + store
                                + ":3306\", \"Failure\": \"denies access\"");
        open("");

        browser.awaitText(".band", "db37:3306 is 6.0");
        assertThat(browser.visibleText(".band"))
                .containsOnlyOnce("denies access")
                .contains("398 more stores have the same kind of cause");
        browser.saveScreenshot("many-stores");
    }

    @Test
    void bannerNamesTheNodeForAsLongAsItsProbesAreLate() {
        IntFunction<String> healthy = _ -> "\"Reason\": \"OK\", \"Value\": 0.1";
        setSnapshot("\"ProbeDelayMillis\": 400,", healthy);
        open("");
        browser.awaitText("#banner", "n1 lacks CPU: its probes are 0.4");

        setSnapshot("\"Warnings\": [\"Something else\"],", healthy);
        browser.awaitText("#banner", "Something else");
        assertThat(browser.visibleText("#banner")).doesNotContain("CPU");
    }

    @Test
    void dormantStoresShowTheAgeOfTheirVerdictAndAreNotInTrouble() {
        setSnapshot(
                "",
                store -> "\"Dormant\": true, "
                        + (store > 300
                                ? "\"Reason\": \"NOT_COLLECTED_YET\""
                                : "\"Reason\": \"OK\", \"Value\": 0.1, \"ProbedAt\": 1767322445000"));
        open("");

        browser.awaitText("h1", "No store refuses writes, but 100 of 400 have not been probed yet");
        browser.awaitText(".cell", "10 min ago");
        assertThat(browser.visibleText("li.trouble")).isEmpty();
    }

    /** Regression: the app that asked all stores took every row of the table, and 400 lines of the list of apps. */
    @Test
    void appThatAsksAllStoresDoesNotHideOtherApps() {
        setSnapshot("", _ -> "\"Reason\": \"OK\", \"Value\": 0.1");
        open("");
        browser.awaitText(".work", "report");
        assertThat(browser.visibleText(".work")).contains("400 stores");

        open("apps");
        browser.awaitText("main", "All 400 stores of purge");
        assertThat(browser.visibleText("main")).doesNotContain("On shard400");
    }
}
