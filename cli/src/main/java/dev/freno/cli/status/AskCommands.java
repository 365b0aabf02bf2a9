package dev.freno.cli.status;

import dev.freno.cli.request.JobFlags;
import dev.freno.cli.request.NodeClient;
import dev.freno.cli.request.NodeClient.NoAnswerException;
import dev.freno.cli.request.NodeCommand.Request;
import dev.freno.cli.request.NodeRequest;
import dev.freno.cli.terminal.Table;
import dev.freno.cli.terminal.Words;
import dev.freno.server.net.Fields;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The read-only commands that query a node and print the result, such as {@code freno status} and {@code freno events}.
 */
public final class AskCommands {
    private AskCommands() {}

    @Command(
            description = "Explain why an app may write to a store, or must wait.",
            customSynopsis = "${COMMAND-FULL-NAME} -a APP -s STORE [OPTIONS]",
            exitCodeList = {
                "0:the app may write",
                "1:it must wait",
                "2:wrong arguments, or a login is missing",
                "3:no node answers, so it must wait"
            })
    public static final class Explain extends Request {
        @Mixin
        private JobFlags job = new JobFlags();

        @Override
        protected NodeRequest target() {
            return job.target("/explain");
        }

        @Override
        protected void show(Fields answer, PrintWriter out) {
            out.println(Words.local(answer.text("Text")));
            if (answer.has("Advice")) {
                out.println("What to do: " + answer.text("Advice"));
            }
            out.println();
            answer.all("Steps").forEach(step -> out.println(Words.local(step.text("Text"))));
        }
    }

    @Command(
            description = {
                "Show which stores take writes, and which apps wait.",
                "LOAD is how near a store is to refusing writes: above 1 it refuses, or is about to."
            })
    public static final class Status extends Request {
        private static final int MOST_HELD = 10;
        private static final int MOST_RULES = 10;
        private static final double HOUR_MILLIS = 3_600_000;

        @Option(names = "--hosts", description = "Show each host too, with the reason if it has no value.")
        private boolean hosts;

        @Override
        protected NodeRequest target() {
            return new NodeRequest("/now");
        }

        @Override
        protected void show(Fields answer, PrintWriter out) {
            NodeStatus now = new NodeStatus();
            now.applyMessage(answer);
            out.println(now.headline() + ".");
            String notInForce = ReloadMessages.summaryLine(now.configuration());
            if (!notInForce.isEmpty()) {
                out.println(notInForce + ".");
            }
            answer.texts("Warnings").forEach(warning -> out.println(warning + "."));
            // Print the rules before the stores: a forgotten throttle is often the reason why a job waits.
            List<String> rules = now.rules();
            rules.stream().limit(MOST_RULES).forEach(rule -> out.println(rule + "."));
            if (rules.size() > MOST_RULES) {
                out.println("And " + (rules.size() - MOST_RULES) + " more rules: " + programName() + " throttled");
            }
            if (now.stores().isEmpty()) {
                return;
            }
            Table table = new Table("STORE", "WRITES", "LOAD", "VALUE", "OF", "WAITING", "BECAUSE OF");
            for (NodeStatus.Store store : now.stores()) {
                table.add(
                        store.name(),
                        now.describeWrites(store),
                        store.load(),
                        store.value(),
                        store.threshold(),
                        store.waiting(),
                        store.cause());
            }
            out.println();
            table.print(out);
            for (NodeStatus.Store store : now.stores()) {
                String hint = store.fields().text("Hint");
                if (!hint.isEmpty()) {
                    out.println(store.name() + ": " + hint + ".");
                }
            }
            if (hosts) {
                out.println();
                printHosts(now.stores(), out);
            }
        }

        /** The reason reported for a node that was down. Such a node allowed no writes, so the gap needs no warning. */
        private static final String WITHOUT_RECORD = "has no record of that time";

        /**
         * Prints the apps that had to wait in the last hour. Prints nothing for an old node without
         * {@code /history/apps}.
         */
        @Override
        protected void showMore(NodeClient node, PrintWriter out) {
            Fields past;
            try {
                past = node.get("/history/apps?from=-1h").fields();
            } catch (NoAnswerException unsupported) {
                return;
            }
            List<Fields> held = past.all("Held");
            if (held.isEmpty()) {
                return;
            }
            Table table = new Table("HELD IN THE LAST HOUR", "STORE", "SHARE", "TIME", "AT A STRETCH", "CAUSE");
            for (Fields app : held.subList(0, Math.min(MOST_HELD, held.size()))) {
                String store = app.text("Store");
                table.add(
                        app.text("App"),
                        JobFlags.displayName(store),
                        Words.percent(app.number("HeldMillis", 0) / HOUR_MILLIS),
                        Words.span((long) app.number("HeldMillis", 0)),
                        Words.span((long) app.number("LongestMillis", 0)),
                        app.text("Cause"));
            }
            out.println();
            table.print(out);
            if (held.size() > MOST_HELD) {
                out.println("and " + (held.size() - MOST_HELD) + " more");
            }
            // An app counts as waiting until a check is recorded as allowed, and an unreachable node may hold that
            // record.
            past.all("Missing").stream()
                    .filter(missingNode -> !missingNode.text("Why").equals(WITHOUT_RECORD))
                    .map(missingNode -> missingNode.text("Node") + " " + missingNode.text("Why"))
                    .distinct()
                    .forEach(missingNode ->
                            err().println("warning: " + missingNode + ": apps may have been held for less"));
        }

        private static void printHosts(List<NodeStatus.Store> stores, PrintWriter out) {
            Table table = new Table("STORE", "HOST", "VALUE", "COUNTS", "NOTE");
            for (NodeStatus.Store store : stores) {
                String unit = store.fields().text("Unit");
                store.fields().all("Hosts").forEach(host -> addHostRow(table, store, host, unit));
                // Replication slots and other consumers of the primary have their own metrics, and so their own units.
                store.fields().all("Followers").forEach(host -> addHostRow(table, store, host, host.text("Unit")));
            }
            table.print(out);
        }

        private static void addHostRow(Table table, NodeStatus.Store store, Fields host, String unit) {
            String failure = host.text("Failure");
            String why = host.text("Why").toLowerCase(Locale.ROOT).replace('_', ' ');
            table.add(
                    store.name(),
                    host.text("Name"),
                    failure.isEmpty() ? Words.amount(host.number("Value"), unit) : failure,
                    why.isEmpty() ? "yes" : "no: " + why,
                    host.text("Detail"));
        }
    }

    @Command(description = "List what happened in the group, newest last.")
    public static final class Events extends Request {
        @Option(
                names = "--since",
                paramLabel = "TIME",
                description = "How far to look back, such as 30m (default: 1h).")
        private Duration since = Duration.ofHours(1);

        @Option(
                names = {"-a", "--app"},
                paramLabel = "APP",
                description = "Only events about this app.")
        private @Nullable String app;

        @Option(
                names = {"-s", "--store"},
                paramLabel = "STORE",
                description = "Only events about this store.")
        private @Nullable String store;

        @Option(names = "--limit", paramLabel = "N", description = "At most this many (default: ${DEFAULT-VALUE}).")
        private int limit = 200;

        @Override
        protected NodeRequest target() {
            return new NodeRequest("/events")
                    .with("from", "-" + since.toSeconds() + "s")
                    .with("limit", limit)
                    .with("app", app)
                    .with("store", store);
        }

        @Override
        protected void show(Fields answer, PrintWriter out) {
            List<Fields> events = answer.all("Events").reversed();
            events.forEach(event -> out.println(NodeStatus.formatEvent(event)));
            if (events.isEmpty()) {
                out.println("Nothing happened within " + Words.span(since.toMillis()) + ".");
            }
            if (answer.flag("More")) {
                err().println("warning: older events are not shown: add --limit 5000, --app or --store");
            }
            for (Fields node : answer.all("Missing")) {
                err().println("warning: " + node.text("Node") + " " + node.text("Why")
                        + ": events that only it knows are missing");
            }
        }
    }

    @Command(description = "List the apps that have asked lately, and from where.")
    public static final class Recent extends Request {
        @Option(names = "--since", paramLabel = "TIME", description = "Only in this time, such as 10m (default: 1d).")
        private @Nullable Duration since;

        @Override
        protected NodeRequest target() {
            return new NodeRequest("/recent-apps" + (since == null ? "" : "/" + Math.max(1, since.toMinutes())));
        }

        @Override
        protected void show(Fields answer, PrintWriter out) {
            List<String> names = new ArrayList<>(answer.keySet());
            names.sort(Comparator.comparingLong(name -> -lastCheckSeconds(answer, name)));
            Table table = new Table("APP", "FROM", "LAST ASKED");
            for (String name : names) {
                int slash = name.lastIndexOf('/');
                String time = Words.time(lastCheckSeconds(answer, name) * 1_000);
                table.add(name.substring(0, slash), name.substring(slash + 1), time);
            }
            table.print(out, "No app is known to have asked.");
        }

        /**
         * Warns about unreachable nodes. {@code /recent-apps} keeps the original freno's format, which cannot list
         * them.
         */
        @Override
        protected void showMore(NodeClient node, PrintWriter out) {
            List<Fields> missingNode;
            try {
                missingNode = node.get("/events?from=-1s&limit=1").fields().all("Missing");
            } catch (NoAnswerException unsupported) {
                return;
            }
            for (Fields other : missingNode) {
                err().println("warning: " + other.text("Node") + " " + other.text("Why")
                        + ": checks that only it has answered are missing");
            }
        }

        private static long lastCheckSeconds(Fields answer, String name) {
            return (long) answer.fields(name).number("CheckedAtEpoch", 0);
        }
    }
}
