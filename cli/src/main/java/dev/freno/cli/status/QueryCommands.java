package dev.freno.cli.status;

import dev.freno.cli.request.CheckFlags;
import dev.freno.cli.request.NodeClient;
import dev.freno.cli.request.NodeClient.NoAnswerException;
import dev.freno.cli.request.NodeClient.NodeResponse;
import dev.freno.cli.request.NodeCommand.AnswerPrintingCommand;
import dev.freno.cli.request.NodeCommand.SingleRequestCommand;
import dev.freno.cli.request.NodeRequest;
import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.cli.terminal.Table;
import dev.freno.server.net.JsonFields;
import dev.freno.server.responses.EventJson;
import dev.freno.server.responses.EventsResponse;
import dev.freno.server.responses.ExplainCheckResponse;
import dev.freno.server.responses.LastAppCheck;
import dev.freno.server.responses.MissingTimeRange;
import dev.freno.server.responses.StoreStatus;
import dev.freno.server.responses.StoreStatus.HostStatusRow;
import dev.freno.server.responses.StoreStatus.SecondaryMetricHostRow;
import dev.freno.server.responses.ThrottledAppsHistoryResponse;
import dev.freno.server.responses.ThrottledAppsHistoryResponse.ThrottledAppEntry;
import java.io.IOException;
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
public final class QueryCommands {
    private QueryCommands() {}

    @Command(
            description = "Explain why an app may write to a store, or must wait.",
            customSynopsis = "${COMMAND-FULL-NAME} -a APP -s STORE [OPTIONS]",
            exitCodeList = {
                "0:the app may write",
                "1:it must wait",
                "2:wrong arguments, or the login is missing, is wrong or lacks the right",
                "3:no node answers, so it must wait"
            })
    public static final class ExplainCommand extends AnswerPrintingCommand {
        @Mixin
        private CheckFlags job = new CheckFlags();

        @Option(names = "--details", description = "Also show the leader, the rules, and each metric and host.")
        private boolean showsDetails;

        @Override
        protected NodeResponse sendRequest(NodeClient node) throws IOException {
            return job.sendRequest(node, "/explain", Duration.ZERO);
        }

        @Override
        protected void printAnswer(JsonFields answer, PrintWriter out) {
            ExplainCheckResponse explanation = ExplainCheckResponse.fromJson(answer);
            out.println(DisplayFormat.localizeTimestamps(explanation.text()));
            if (explanation.advice() != null) {
                out.println("What to do: " + explanation.advice());
            }
            TurnsPrinter.printTurns(explanation, out);
            if (showsDetails) {
                out.println();
                explanation.steps().forEach(step -> out.println(DisplayFormat.localizeTimestamps(step.text())));
            }
        }
    }

    @Command(
            description = {
                "Show which stores accept writes, and which apps wait.",
                "LOAD is how near a store is to refusing writes: above 1 it refuses, or is about to."
            })
    public static final class StatusCommand extends SingleRequestCommand {
        private static final int MAX_LISTED_APPS = 10;
        private static final int MAX_LISTED_RULES = 10;
        private static final double HOUR_MILLIS = 3_600_000;

        @Option(names = "--hosts", description = "Show each host too, with the reason if it has no value.")
        private boolean showsHosts;

        @Override
        protected NodeRequest buildRequest() {
            return new NodeRequest("/now");
        }

        @Override
        protected void printAnswer(JsonFields answer, PrintWriter out) {
            NodeStatus nodeStatus = new NodeStatus();
            nodeStatus.applyStatusUpdate(answer);
            out.println(nodeStatus.summaryLine() + ".");
            String reloadWarning = ReloadMessages.summaryLine(nodeStatus.configReloadStatus());
            if (!reloadWarning.isEmpty()) {
                out.println(reloadWarning + ".");
            }
            nodeStatus.warnings().forEach(warning -> out.println(warning + "."));
            // Print the rules before the stores: a forgotten throttle is often the reason why a job waits.
            List<String> rules = nodeStatus.describeRules();
            rules.stream().limit(MAX_LISTED_RULES).forEach(rule -> out.println(rule + "."));
            if (rules.size() > MAX_LISTED_RULES) {
                out.println(
                        "And " + (rules.size() - MAX_LISTED_RULES) + " more rules: " + programName() + " throttled");
            }
            if (nodeStatus.stores().isEmpty()) {
                return;
            }
            Table table = new Table("STORE", "WRITES", "LOAD", "VALUE", "THRESHOLD", "WAITING", "BECAUSE OF");
            for (NodeStatus.StoreStatusView store : nodeStatus.stores()) {
                table.addRow(
                        store.name(),
                        nodeStatus.describeWriteAvailability(store),
                        store.formatLoad(),
                        store.formatValue(),
                        store.formatThreshold(),
                        store.describeWaitingApps(),
                        store.describeRefusalCause());
            }
            out.println();
            table.print(out);
            for (NodeStatus.StoreStatusView store : nodeStatus.stores()) {
                String hint = DisplayFormat.nullToEmpty(store.status().hint());
                if (!hint.isEmpty()) {
                    out.println(store.name() + ": " + hint + ".");
                }
            }
            if (showsHosts) {
                out.println();
                printHosts(nodeStatus.stores(), out);
            }
        }

        /**
         * Prints the apps that had to wait in the last hour. Prints nothing for an old node without
         * {@code /history/apps}.
         */
        @Override
        protected void printExtraOutput(NodeClient node, PrintWriter out) {
            ThrottledAppsHistoryResponse lastHour;
            try {
                lastHour = ThrottledAppsHistoryResponse.fromJson(
                        node.get("/history/apps?from=-1h").fields());
            } catch (NoAnswerException unsupported) {
                return;
            }
            List<ThrottledAppEntry> waitingApps = lastHour.apps();
            if (waitingApps.isEmpty()) {
                return;
            }
            Table table = new Table("HELD IN THE LAST HOUR", "STORE", "SHARE", "TIME", "AT A STRETCH", "CAUSE");
            for (ThrottledAppEntry app : waitingApps.subList(0, Math.min(MAX_LISTED_APPS, waitingApps.size()))) {
                table.addRow(
                        app.app(),
                        CheckFlags.displayName(app.store()),
                        DisplayFormat.formatPercent(app.time().totalMillis() / HOUR_MILLIS),
                        DisplayFormat.formatDuration(app.time().totalMillis()),
                        DisplayFormat.formatDuration(app.time().longestMillis()),
                        app.time().cause());
            }
            out.println();
            table.print(out);
            if (waitingApps.size() > MAX_LISTED_APPS) {
                out.println("and " + (waitingApps.size() - MAX_LISTED_APPS) + " more");
            }
            // Warn if a node is unreachable: an app is shown as waiting until an allowed check is recorded, and the
            // unreachable node may have that record. A node that was down allowed no checks, so a gap in its history
            // needs no warning.
            lastHour.missing().stream()
                    .filter(missing -> !missing.why().equals(MissingTimeRange.NOT_RECORDED))
                    .map(missing -> missing.node() + " " + missing.why())
                    .distinct()
                    .forEach(gap ->
                            err().println("warning: " + gap + ": the times for which apps were held may be too high"));
        }

        private static void printHosts(List<NodeStatus.StoreStatusView> stores, PrintWriter out) {
            Table table = new Table("STORE", "HOST", "VALUE", "COUNTS", "NOTE");
            for (NodeStatus.StoreStatusView store : stores) {
                StoreStatus status = store.status();
                status.hosts().forEach(host -> addHostRow(table, store, host, status.unit()));
                if (status.otherHosts() != null) {
                    // Replication slots and other consumers of the primary have their own metrics and units.
                    for (SecondaryMetricHostRow other : status.otherHosts()) {
                        addHostRow(table, store, other.host(), other.unit());
                    }
                }
            }
            table.print(out);
        }

        private static void addHostRow(
                Table table, NodeStatus.StoreStatusView store, HostStatusRow host, @Nullable String unit) {
            String failure = DisplayFormat.nullToEmpty(host.failure());
            String exclusion = DisplayFormat.nullToEmpty(host.exclusion())
                    .toLowerCase(Locale.ROOT)
                    .replace('_', ' ');
            table.addRow(
                    store.name(),
                    host.name(),
                    failure.isEmpty()
                            ? DisplayFormat.valueWithUnit(host.value(), DisplayFormat.nullToEmpty(unit))
                            : failure,
                    exclusion.isEmpty() ? "yes" : "no: " + exclusion,
                    DisplayFormat.nullToEmpty(host.detail()));
        }
    }

    @Command(description = "List what happened in the group, newest last.")
    public static final class ListEventsCommand extends SingleRequestCommand {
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
        protected NodeRequest buildRequest() {
            return new NodeRequest("/events")
                    .withParameter("from", "-" + since.toSeconds() + "s")
                    .withParameter("limit", limit)
                    .withParameter("app", app)
                    .withParameter("store", store);
        }

        @Override
        protected void printAnswer(JsonFields answer, PrintWriter out) {
            EventsResponse response = EventsResponse.fromJson(answer);
            List<EventJson> events = response.events().reversed();
            events.forEach(event -> out.println(NodeStatus.formatEvent(event)));
            if (events.isEmpty()) {
                out.println("Nothing happened within " + DisplayFormat.formatDuration(since.toMillis()) + ".");
            }
            if (response.hasMore()) {
                err().println("warning: older events are not shown: add --limit 5000, --app or --store");
            }
            for (MissingTimeRange missing : response.missing()) {
                err().println("warning: " + missing.node() + " " + missing.why()
                        + ": events recorded only by that node are missing");
            }
        }
    }

    @Command(description = "List the apps that have asked lately, and from where.")
    public static final class RecentAppsCommand extends SingleRequestCommand {
        @Option(names = "--since", paramLabel = "TIME", description = "Only in this time, such as 10m (default: 1d).")
        private @Nullable Duration since;

        @Override
        protected NodeRequest buildRequest() {
            return new NodeRequest("/recent-apps" + (since == null ? "" : "/" + Math.max(1, since.toMinutes())));
        }

        @Override
        protected void printAnswer(JsonFields answer, PrintWriter out) {
            List<String> names = new ArrayList<>(answer.keySet());
            names.sort(Comparator.comparingLong(name -> -lastCheckEpochSeconds(answer, name)));
            Table table = new Table("APP", "FROM", "LAST ASKED");
            for (String name : names) {
                int slash = name.lastIndexOf('/');
                String time = DisplayFormat.localTime(lastCheckEpochSeconds(answer, name) * 1_000);
                table.addRow(name.substring(0, slash), name.substring(slash + 1), time);
            }
            table.print(out, "No app is known to have asked.");
        }

        /**
         * Warns about unreachable nodes. {@code /recent-apps} keeps the original freno's format, which cannot list
         * them.
         */
        @Override
        protected void printExtraOutput(NodeClient node, PrintWriter out) {
            List<MissingTimeRange> unreachable;
            try {
                unreachable = EventsResponse.fromJson(
                                node.get("/events?from=-1s&limit=1").fields())
                        .missing();
            } catch (NoAnswerException unsupported) {
                return;
            }
            for (MissingTimeRange missing : unreachable) {
                err().println("warning: " + missing.node() + " " + missing.why()
                        + ": checks answered by that node are missing");
            }
        }

        private static long lastCheckEpochSeconds(JsonFields answer, String name) {
            return LastAppCheck.fromJson(answer.getObject(name)).checkedAtEpoch();
        }
    }
}
