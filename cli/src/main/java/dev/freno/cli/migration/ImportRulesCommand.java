package dev.freno.cli.migration;

import dev.freno.cli.migration.RulePlan.ImportOutcome;
import dev.freno.cli.migration.RulePlan.Step;
import dev.freno.cli.request.NodeClient;
import dev.freno.cli.request.NodeCommand;
import dev.freno.cli.request.NodeRequest;
import dev.freno.cli.request.ServerFlags;
import dev.freno.cli.terminal.Table;
import dev.freno.cli.terminal.Words;
import dev.freno.server.net.JsonWriter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.ListIterator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        description = {
            "Copy throttles and skipped hosts from another freno.",
            "The other one can be the original, written in Go. Copied rules end up to 65 seconds earlier."
        },
        customSynopsis = "${COMMAND-FULL-NAME} --from URL [OPTIONS]")
public final class ImportRulesCommand extends NodeCommand {
    @Option(names = "--from", paramLabel = "URL", required = true, description = "Node of the other freno.")
    private String from = "";

    @Option(names = "--dry-run", description = "Only show what would be copied.")
    private boolean isDryRun;

    @Option(names = "--replace", description = "Also replace rules that exist here and differ.")
    private boolean replaces;

    @Option(names = "--json", order = 50, description = "Print JSON.")
    private boolean json;

    @Override
    protected int run(NodeClient node) throws IOException {
        NodeClient other = otherNode("--from", from);
        boolean isOriginal = fetchConsensusStatus(other, "--from").isFromOriginalFreno();
        RulePlan plan = new RulePlan(isOriginal, replaces, Instant.now().toEpochMilli());
        List<Step> steps = plan.steps(ListedRule.fetchAll(other, isOriginal), ListedRule.fetchAll(node, false));
        for (ListIterator<Step> each = steps.listIterator(); each.hasNext() && !isDryRun; ) {
            Step step = each.next();
            if (step.outcome() == ImportOutcome.TAKEN) {
                NodeClient.NodeAnswer answer = node.ask("POST", buildRequest(step), Duration.ZERO);
                if (!answer.isOk()) {
                    each.set(new Step(step.rule(), ImportOutcome.REFUSED, answer.message()));
                }
            }
        }
        if (json) {
            programOut().println(toJson(steps));
        } else {
            printSteps(steps);
        }
        return steps.stream().noneMatch(step -> step.outcome() == ImportOutcome.REFUSED) ? FINE : FAILED;
    }

    @Override
    protected String advice() {
        return ". --from and --server name the two";
    }

    private String buildRequest(Step step) {
        ListedRule rule = step.rule();
        String reason = rule.reason().isEmpty() ? "taken over from " + ServerFlags.withoutLogin(from) : rule.reason();
        return new NodeRequest(rule.isHost() ? "/skip-host" : "/throttle-app", rule.name())
                .with("ttlMinutes", step.minutes())
                .with("ratio", rule.isHost() ? null : rule.ratio())
                .with("store_name", rule.store())
                .with("reason", reason)
                .toString();
    }

    private void printSteps(List<Step> steps) {
        long taken = steps.stream()
                .filter(step -> step.outcome() == ImportOutcome.TAKEN)
                .count();
        out().println(Words.counted((int) taken, "rule", "rules") + (isDryRun ? " would be" : "") + " taken over from "
                + ServerFlags.withoutLogin(from) + ".");
        if (steps.isEmpty()) {
            return;
        }
        out().println();
        Table table = new Table("APP OR HOST", "STORE", "REFUSED", "UNTIL", "TAKEN OVER");
        for (Step step : steps) {
            ListedRule rule = step.rule();
            table.add(
                    rule.name(),
                    rule.isHost() ? "" : rule.store() == null ? "all" : rule.store(),
                    rule.isHost() ? "skipped" : Words.percent(rule.ratio()),
                    rule.isPermanent() ? "no end" : rule.endMillis() < 0 ? "?" : Words.time(rule.endMillis()),
                    (step.outcome() == ImportOutcome.REFUSED ? "no: " : "") + step.why());
        }
        table.print(out());
    }

    private String toJson(List<Step> steps) {
        JsonWriter json = JsonWriter.object().put("DryRun", isDryRun).openArray("Rules");
        for (Step step : steps) {
            ListedRule rule = step.rule();
            json.openObject()
                    .put(rule.isHost() ? "Host" : "App", rule.name())
                    .putKnown("Store", rule.store())
                    .put("Outcome", step.outcome().name())
                    .put("Message", step.why())
                    .closeObject();
        }
        return json.closeArray().closeObject().text();
    }
}
