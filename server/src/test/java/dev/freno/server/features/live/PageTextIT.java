package dev.freno.server.features.live;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.FreePorts;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.server.InProcessRaftGroup;
import dev.freno.server.LocalNode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the layout of the web page with very long names and reasons, and with invisible characters. */
@Tag("slow")
@NeedsProgram(Program.CHROMIUM)
class PageTextIT {
    private static final String LONG_STORE = "shard-orders-eu-central-1-archive-cluster-" + "x".repeat(80);
    private static final String LONG_WORD = "w".repeat(200);

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** A script that finds elements that are invisible, or that overflow the window or the open dialog. */
    private static final String MISPLACED = """
        (() => {
          const dialog = document.querySelector('dialog'), frame = dialog ?? document.documentElement
          const around = dialog ? dialog.getBoundingClientRect() : { left: 0, right: %1$d }
          const out = [...frame.querySelectorAll('a, button, input, select, p, h1, h2')].filter(one => one.checkVisibility() && !one.closest('.skip, .vh'))
            .filter(one => { const box = one.getBoundingClientRect(); return box.width && (box.right > around.right + 1 || box.left < around.left - 1) })
            .map(one => `${one.tagName} ${one.textContent.slice(0, 40)}`)
          const empty = [...document.querySelectorAll('a')].filter(one => one.checkVisibility() && one.getBoundingClientRect().width < 2 && !one.closest('.skip, .vh')).map(one => `${one.href} has no width`)
          const { scrollWidth } = document.documentElement
          return [...out, ...empty, ...scrollWidth > %1$d + 1 ? [`it is ${scrollWidth} wide`] : []].join('\\n')
        })()
        """;

    private static void inspect(Browser browser, String name) {
        for (int width : List.of(1280, 420)) {
            browser.resize(width, 860);
            browser.saveScreenshot("text-" + name + "-" + width);
            eventually(
                    name + ", " + width + " wide, has all in its place",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> browser.evalJavaScript(MISPLACED.formatted(width)).asString(),
                    String::isEmpty);
        }
    }

    /**
     * Regression: a long store name pushed the button of "Throttle an app" out of the dialog, a long word in a reason
     * made the page scroll sideways, a direction mark in a name reversed the text after it, and a name without visible
     * characters could not be clicked.
     */
    @Test
    void longOrInvisibleNamesAndReasonsDoNotBreakThePageLayout() throws Exception {
        String deadHost = "127.0.0.1:" + FreePorts.allocate();
        try (LocalNode node = LocalNode.prepareConfigWithKeys("", """
                        "MySQL": {"User": "u", "Password": "p", "ThrottleThreshold": 1, "Clusters": {%s, %s}}
                        """.formatted(
                                        LocalNode.clusterJson(LONG_STORE, "", deadHost),
                                        LocalNode.clusterJson("main1", "", deadHost)))
                        .start();
                Browser browser = Browser.start()) {
            eventually("the node leads", () -> InProcessRaftGroup.isLeader(node));
            for (String app : new String[] {"rtl\u202eabc", "\u200b", LONG_WORD.substring(0, 120)}) {
                assertThat(node.get("/check/" + encoded(app) + "/mysql/" + LONG_STORE)
                                .status())
                        .isNotEqualTo(400);
                assertThat(node.get("/throttle-app/" + encoded(app) + "?reason=" + LONG_WORD)
                                .status())
                        .isEqualTo(200);
            }
            browser.open("http://127.0.0.1:" + node.port() + "/");
            browser.awaitText(".byhand", "rtl?abc");
            // Regression: each store repeated the paragraph about their common host.
            browser.awaitText("li.trouble", "The cause is the same as for ");
            assertThat(browser.visibleText(".band")).containsOnlyOnce(deadHost + " ");
            inspect(browser, "overview");
            browser.click("button", "Throttle an app");
            browser.awaitText("dialog", "Refuse");
            inspect(browser, "dialog");
            browser.pressKey("Escape");
            browser.click("header a", "Apps");
            browser.awaitText("main", "rtl?abc");
            inspect(browser, "apps");
            browser.click(".name a", "rtl?abc");
            browser.awaitText("h1", "rtl?abc");
            inspect(browser, "app");
            browser.click("header a", "Events");
            browser.awaitText("ol.events", "rtl?abc");
            inspect(browser, "events");
            browser.open("http://127.0.0.1:" + node.port() + "/#/store/mysql/" + LONG_STORE);
            browser.awaitText("h1", "shard-orders");
            inspect(browser, "store");
            // Regression: a long reason squeezed a short title into three lines.
            browser.resize(1280, 860).open("http://127.0.0.1:" + node.port() + "/#/store/mysql/main1");
            browser.awaitText("h1", "main1");
            browser.awaitText(".verdict", deadHost);
            String heightBesideLongReason = "document.querySelector('.verdict').append(' more'.repeat(200));"
                    + " document.querySelector('h1').clientHeight";
            assertThat(browser.evalJavaScript(heightBesideLongReason).asInt()).isEqualTo(32);
            assertThat(browser.consoleMessages()).isEmpty();
        }
    }
}
