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
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the web page in a real browser against a fake node that stops sending updates but keeps the connection open.
 */
@NeedsProgram(Program.CHROMIUM)
@Tag("slow")
class StalledNodePageIT {
    private static final String PICTURE = """
        data: {"Now":%d,"Node":"n1","Leader":"n1","Open":null,"Nodes":[{"Name":"n1","Up":true}],\
        "Stores":[{"Name":"mysql/main1","Short":"main1","Threshold":1,"Unit":"s","Reason":"OK","Message":"",\
        "Host":"replica1:3306","Value":0.1,"Load":0.1,"Waiting":[],"Past":[0.1],"PastTo":0,"Hosts":[]}],\
        "Rules":[],"Skipped":[],"Exempt":[],"Apps":[],"Events":[],"You":{"Name":null,"May":"operate"}}

        """;

    /** The page's timeout for missing updates, and the shorter timeout that this test substitutes. */
    private static final String SILENCE = "silence = 10 * second";

    private static final String SHORT_SILENCE = "silence = 2 * second";

    private static Browser browser;

    private final CountDownLatch over = new CountDownLatch(1);
    private volatile boolean isSendingPictures = true;

    @BeforeAll
    static void startBrowser() {
        browser = Browser.start().resize(1280, 860);
    }

    @AfterAll
    static void stopBrowser() {
        if (browser != null) {
            browser.close();
        }
    }

    /**
     * Regression: while a bug or a frozen node prevented updates, open pages kept showing the last state as current.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void pageWarnsWhenTheNodeStopsSendingUpdates(boolean sendsEmptyLines) throws IOException {
        HttpServer node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            node.setExecutor(threads);
            node.createContext("/", StalledNodePageIT::sendFile);
            node.createContext("/events/stream", exchange -> stream(exchange, sendsEmptyLines));
            node.start();
            browser.open("http://127.0.0.1:" + node.getAddress().getPort() + "/");
            browser.awaitText("h1", "main1 accepts writes");
            isSendingPictures = false;
            browser.awaitText("#banner", "No news from n1 for ");
            browser.awaitText("h1", "main1 accepted writes");
            browser.saveScreenshot("silent-node-" + sendsEmptyLines);
            assertThat(browser.visibleText("#self")).doesNotContain("leads");
            browser.openBlankPage();
        } finally {
            over.countDown();
            node.stop(0);
            threads.close();
        }
    }

    private static void sendFile(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String name = path.equals("/") ? "index.html" : path.substring("/page/".length());
        try (InputStream file = FrenoServer.class.getResourceAsStream("features/live/page/" + name)) {
            exchange.getResponseHeaders()
                    .add(
                            "Content-Type",
                            name.endsWith(".js")
                                    ? "text/javascript"
                                    : name.endsWith(".html")
                                            ? "text/html"
                                            : name.endsWith(".css") ? "text/css" : "image/svg+xml");
            exchange.sendResponseHeaders(file == null ? 404 : 200, 0);
            if (name.equals("data.js")) {
                String script = new String(Objects.requireNonNull(file).readAllBytes(), UTF_8);
                assertThat(script).contains(SILENCE);
                exchange.getResponseBody()
                        .write(script.replace(SILENCE, SHORT_SILENCE).getBytes(UTF_8));
            } else if (file != null) {
                file.transferTo(exchange.getResponseBody());
            }
        }
        exchange.close();
    }

    /** Sends a snapshot every second until the test has seen one on the page, and no further snapshots afterwards. */
    private void stream(HttpExchange exchange, boolean sendsEmptyLines) throws IOException {
        exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
        exchange.sendResponseHeaders(200, 0);
        try (OutputStream out = exchange.getResponseBody()) {
            do {
                if (isSendingPictures) {
                    out.write(PICTURE.formatted(System.currentTimeMillis()).getBytes(UTF_8));
                    out.flush();
                } else if (sendsEmptyLines) {
                    out.write(":\n\n".getBytes(UTF_8));
                    out.flush();
                }
            } while (!over.await(1, TimeUnit.SECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
