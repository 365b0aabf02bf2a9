package dev.freno.cli;

import dev.freno.cli.NodeClient.NoAnswerException;
import dev.freno.cli.NodeClient.NodeAnswer;
import dev.freno.cli.NodeCommand.Request;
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
 * The read-only commands that query a node and print the result, such as {@code freno check} and {@code freno status}.
 */
final class AskCommands {
    private AskCommands() {}

    @Command(
            description = "Ask once whether an app may write to a store now.",
            customSynopsis = "${COMMAND-FULL-NAME} -a APP -s STORE [OPTIONS]",
            exitCodeList = {
                "0:it may write",
                "1:it must wait",
                "2:wrong arguments, or a login is missing",
                "3:no node answers, so it must wait"
            })
    static final class Check extends Request {
        @Mixin
        private JobFlags job = new JobFlags();

        @Override
        NodeRequest target() {
            return job.target("/check");
        }

        @Override
        boolean hasPrintableResult(NodeAnswer answer) {
            return answer.fields().has("Reason");
        }

        @Override
        void show(Fields answer, PrintWriter out) {
            out.println(job.describeAnswer(answer));
        }
    }

    @Command(
            description = "Explain why an app may write to a store, or must wait.",
            customSynopsis = "${COMMAND-FULL-NAME} -a APP -s STORE [OPTIONS]",
            exitCodeList = {
                "0:the app may write",
                "1:it must wait",
                "2:wrong arguments, or a login is missing",
                "3:no node answers, so it must wait"
            })
    static final class Explain extends Request {
        @Mixin
        private JobFlags job = new JobFlags();

        @Override
        NodeRequest target() {
            return job.target("/explain");
        }

        @Override
        void show(Fields answer, PrintWriter out) {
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
    static final class Status extends Request {
        private static final int MOST_HELD = 10;
        private static final int MOST_RULES = 10;
        private static final double HOUR_MILLIS = 3_600_000;

        @Option(names = "--hosts", description = "Show each host too, with the reason if it has no value.")
        private boolean hosts;

        @Override
        NodeRequest target() {
            return new NodeRequest("/now");
        }

        @Override
        void show(Fields answer, PrintWriter out) {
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
                out.println("And " + (rules.size() - MOST_RULES) + " more rules: " + Freno.name() + " throttled");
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
        void showMore(NodeClient node, PrintWriter out) {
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
    static final class Events extends Request {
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
        NodeRequest target() {
            return new NodeRequest("/events")
                    .with("from", "-" + since.toSeconds() + "s")
                    .with("limit", limit)
                    .with("app", app)
                    .with("store", store);
        }

        @Override
        void show(Fields answer, PrintWriter out) {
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
    static final class Recent extends Request {
        @Option(names = "--since", paramLabel = "TIME", description = "Only in this time, such as 10m (default: 1d).")
        private @Nullable Duration since;

        @Override
        NodeRequest target() {
            return new NodeRequest("/recent-apps" + (since == null ? "" : "/" + Math.max(1, since.toMinutes())));
        }

        @Override
        void show(Fields answer, PrintWriter out) {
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
        void showMore(NodeClient node, PrintWriter out) {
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

    @Command(
            description = {"List throttled apps, exempt apps and skipped hosts.", "It shows who set each rule, and why."
            })
    static final class Throttled extends Request {
        private static final String PERMANENT = "0001-";

        @Override
        NodeRequest target() {
            return new NodeRequest("/rules");
        }

        @Override
        void show(Fields answer, PrintWriter out) {
            Table apps = new Table("APP", "STORE", "REFUSED", "UNTIL", "BY", "REASON");
            for (Fields rule : answer.all("Throttles")) {
                Double ratio = rule.number("Ratio");
                String refused = ratio == null ? "" : Words.percent(ratio);
                apps.add(
                        rule.text("App"),
                        storeOf(rule),
                        refused,
                        formatExpiry(rule),
                        authorOf(rule),
                        rule.text("Reason"));
            }
            apps.print(out, "No app is throttled.");
            out.println();
            Table hosts = new Table("SKIPPED HOST", "UNTIL", "BY", "REASON");
            answer.all("SkippedHosts")
                    .forEach(rule ->
                            hosts.add(rule.text("Host"), formatExpiry(rule), authorOf(rule), rule.text("Reason")));
            hosts.print(out, "No host is skipped.");
            out.println();
            Table exempt = new Table("EXEMPT APP", "STORE", "UNTIL", "BY", "REASON");
            answer.all("Exemptions")
                    .forEach(rule -> exempt.add(
                            rule.text("App"), storeOf(rule), formatExpiry(rule), authorOf(rule), rule.text("Reason")));
            exempt.print(out, "No app is exempt.");
        }

        private static String formatExpiry(Fields rule) {
            String end = rule.text("ExpireAt");
            return end.isEmpty() || end.startsWith(PERMANENT) ? "no end" : Words.time(Words.millis(end));
        }

        private static String authorOf(Fields rule) {
            return rule.text(rule.has("By") ? "By" : "From");
        }

        private static String storeOf(Fields rule) {
            return rule.has("Store") ? rule.text("Store") : "all";
        }
    }

    /** {@code freno health}: a liveness probe for machines without curl or another HTTP client, such as containers. */
    @Command(
            description = {"Test whether a node answers.", "It need not lead, and its group need not have a leader."},
            exitCodeList = {"0:it answers", "1:it answers with an error", "2:wrong arguments", "3:it does not answer"})
    static final class Health extends NodeCommand {
        @Override
        int run(NodeClient node) throws NoAnswerException {
            int status = node.status("/lb-check");
            if (status != 200) {
                return failed(FAILED, "/lb-check is answered with " + status);
            }
            String notInForce = "";
            try {
                Fields group = node.get("/group").fields();
                group.texts("Warnings").forEach(warning -> out().println(warning + "."));
                notInForce = ReloadMessages.summaryLine(group.fields("Configuration"));
            } catch (NoAnswerException unsupported) {
                // An old node has no /group route. The node is still healthy, because /lb-check succeeded.
            }
            if (!notInForce.isEmpty()) {
                out().println(notInForce + ".");
            }
            return FINE;
        }
    }
}
