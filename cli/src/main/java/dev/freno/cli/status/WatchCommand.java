package dev.freno.cli.status;

import dev.freno.cli.request.NodeClient;
import dev.freno.cli.request.NodeCommand;
import dev.freno.cli.terminal.Colour;
import dev.freno.cli.terminal.Table;
import dev.freno.cli.terminal.Terminal;
import dev.freno.cli.terminal.WindowSize;
import dev.freno.cli.terminal.Words;
import dev.freno.server.net.Fields;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Follow the status in the terminal.")
public final class WatchCommand extends NodeCommand {
    /** The read timeout of the event stream. A healthy node sends an update every second. */
    private static final Duration SILENCE = Duration.ofSeconds(10);

    private static final String DATA = "data:";

    @Option(names = "--plain", description = "Print plain lines, even on a terminal.")
    private boolean plain;

    @Override
    protected int run(NodeClient node) throws IOException, InterruptedException {
        NodeStatus now = new NodeStatus();
        now.applyMessage(node.read("/now"));
        try (Terminal terminal = Terminal.standard(plain, System.getenv())) {
            View view = new View(terminal);
            view.show(now, null);
            while (!terminal.isGone()) {
                view.show(now, follow(node, now, view));
                TimeUnit.SECONDS.sleep(1);
            }
            return FINE;
        }
    }

    /** Displays the node's event stream until the stream ends, and returns the reason why it ended. */
    private static String follow(NodeClient node, NodeStatus now, View view) {
        try (BufferedReader lines = new BufferedReader(
                new InputStreamReader(node.follow("/events/stream", SILENCE), StandardCharsets.UTF_8))) {
            return follow(lines, SILENCE, now, view);
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /**
     * Displays updates until the stream ends or carries only keep-alive lines for {@code silence}, and returns the
     * reason.
     */
    static String follow(BufferedReader lines, Duration silence, NodeStatus now, View view) throws IOException {
        long lastMessageNanos = System.nanoTime();
        for (String line = lines.readLine(); line != null && !view.terminal.isGone(); line = lines.readLine()) {
            Fields message = line.startsWith(DATA) ? Fields.of(line.substring(DATA.length())) : null;
            if (message != null) {
                lastMessageNanos = System.nanoTime();
                now.applyMessage(message);
                view.show(now, null);
            } else if (System.nanoTime() - lastMessageNanos > silence.toNanos()) {
                return "the node answers, but shows nothing new; its log has the reason";
            }
        }
        return "the node has ended the connection";
    }

    /**
     * Displays the node's status: redrawn in full on a terminal, or else as one line for each store that has changed.
     */
    static final class View {
        /** The minimum terminal width, in columns, at which the column BECAUSE OF is shown. */
        private static final int WIDE = 100;

        private static final int PAST_COLUMNS = 15;
        private static final int NAME_COLUMNS = 20;

        private final Terminal terminal;
        /**
         * The last printed state of each store, to avoid repeated lines. The key "" holds the last connection or
         * leadership problem.
         */
        private final Map<String, String> lastPrinted = new HashMap<>();

        View(Terminal terminal) {
            this.terminal = terminal;
        }

        /**
         * Displays the node's current status.
         *
         * @param lost the reason why updates have stopped; null while they arrive
         */
        void show(NodeStatus now, @Nullable String lost) {
            String news = lost == null ? "" : "No news since " + Words.time(now.now()) + ": " + lost;
            if (terminal.isLive()) {
                terminal.redraw(renderScreen(now, news));
            } else if (lost == null && now.hasLeader()) {
                lastPrinted.remove("");
                for (NodeStatus.Store store : now.stores()) {
                    String waiting = store.waiting().isEmpty() ? "" : " Waiting: " + store.waiting() + ".";
                    String state = store.acceptsWrites() + waiting;
                    if (!state.equals(lastPrinted.put(store.name(), state))) {
                        terminal.say(Words.time(now.now()) + "  " + store.sentence() + waiting);
                    }
                }
            } else {
                String why = lost == null ? now.headline() : news;
                if (!why.equals(lastPrinted.get(""))) {
                    terminal.say(lost == null ? Words.time(now.now()) + "  " + why + "." : why);
                }
                if (lost == null) {
                    lastPrinted.clear(); // Once somebody leads, each store is told anew.
                }
                lastPrinted.put("", why);
            }
        }

        /** Lays out the screen: stores get most of the rows, rules at most a quarter, and events the rest. */
        private List<String> renderScreen(NodeStatus now, String lost) {
            WindowSize window = terminal.size();
            List<String> lines = new ArrayList<>();
            lines.add(
                    lost.isEmpty()
                            ? terminal.paint(Colour.BOLD, now.headline()) + "  "
                                    + terminal.paint(Colour.GREY, Words.time(now.now()))
                            : terminal.paint(Colour.YELLOW, lost));
            String notInForce = ReloadMessages.summaryLine(now.configuration());
            if (!notInForce.isEmpty()) {
                lines.add(terminal.paint(Colour.YELLOW, notInForce));
            }
            lines.add("");
            int room = window.rows() - lines.size() - 1;
            List<String> rules = now.rules();
            int ruleLines = Math.min(rules.size(), Math.max(1, room / 4));
            int storeLines = Math.max(2, room - (ruleLines == 0 ? 0 : ruleLines + 1));
            addTruncated(lines, renderStores(now, window.columns() >= WIDE), storeLines, "stores");
            if (!rules.isEmpty()) {
                lines.add("");
                addTruncated(lines, rules, ruleLines, "rules");
            }
            int left = window.rows() - lines.size() - 2;
            if (left > 0 && !now.events().isEmpty()) {
                lines.add("");
                now.events().stream()
                        .limit(left)
                        .forEach(event -> lines.add(terminal.paint(Colour.GREY, NodeStatus.formatEvent(event))));
            }
            return lines;
        }

        private static void addTruncated(List<String> lines, List<String> all, int most, String what) {
            if (all.size() <= most) {
                lines.addAll(all);
            } else {
                lines.addAll(all.subList(0, most - 1));
                lines.add("… and " + (all.size() - most + 1) + " more " + what);
            }
        }

        private List<String> renderStores(NodeStatus now, boolean wide) {
            Table table = new Table("STORE", "WRITES", "LAST 15 MIN", "LOAD", "WAITING", wide ? "BECAUSE OF" : "");
            for (NodeStatus.Store store : now.stores()) {
                table.add(
                        Terminal.shortened(store.name(), NAME_COLUMNS),
                        now.describeWrites(store),
                        store.chart(PAST_COLUMNS),
                        store.load(),
                        store.waiting(),
                        wide ? store.cause() : "");
            }
            List<String> lines = new ArrayList<>(table.lines());
            lines.set(0, terminal.paint(Colour.GREY, lines.getFirst()));
            for (int i = 1; i < lines.size(); i++) {
                if (!now.stores().get(i - 1).acceptsWrites()) {
                    lines.set(i, terminal.paint(Colour.RED, lines.get(i)));
                }
            }
            return lines;
        }
    }
}
