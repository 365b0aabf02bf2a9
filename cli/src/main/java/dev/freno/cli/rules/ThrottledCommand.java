package dev.freno.cli.rules;

import dev.freno.cli.request.NodeCommand.Request;
import dev.freno.cli.request.NodeRequest;
import dev.freno.cli.terminal.Table;
import dev.freno.cli.terminal.Words;
import dev.freno.server.net.Fields;
import java.io.PrintWriter;
import picocli.CommandLine.Command;

/** {@code freno throttled}: lists the throttles, skipped hosts and exemptions that are in force. */
@Command(description = {"List throttled apps, exempt apps and skipped hosts.", "It shows who set each rule, and why."})
public final class ThrottledCommand extends Request {
    private static final String PERMANENT = "0001-";

    @Override
    protected NodeRequest target() {
        return new NodeRequest("/rules");
    }

    @Override
    protected void show(Fields answer, PrintWriter out) {
        Table apps = new Table("APP", "STORE", "REFUSED", "UNTIL", "BY", "REASON");
        for (Fields rule : answer.all("Throttles")) {
            Double ratio = rule.number("Ratio");
            String refused = ratio == null ? "" : Words.percent(ratio);
            apps.add(rule.text("App"), storeOf(rule), refused, formatExpiry(rule), authorOf(rule), rule.text("Reason"));
        }
        apps.print(out, "No app is throttled.");
        out.println();
        Table hosts = new Table("SKIPPED HOST", "UNTIL", "BY", "REASON");
        answer.all("SkippedHosts")
                .forEach(rule -> hosts.add(rule.text("Host"), formatExpiry(rule), authorOf(rule), rule.text("Reason")));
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
