package dev.freno.cli.status;

import dev.freno.cli.request.JobFlags;
import dev.freno.cli.request.NodeClient;
import dev.freno.cli.request.NodeCommand;
import dev.freno.cli.request.NodeRequest;
import dev.freno.cli.terminal.Table;
import dev.freno.cli.terminal.Words;
import dev.freno.server.net.Fields;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

@Command(
        description = {
            "Try another threshold on the recorded past.",
            "freno what-if --store main1 --threshold 0.5 --since 24h"
        },
        customSynopsis = {
            "${COMMAND-FULL-NAME} -s STORE --threshold N [OPTIONS]",
            "       ${COMMAND-FULL-NAME} -s STORE --suggest [OPTIONS]"
        })
public final class WhatIfCommand extends NodeCommand.Request {
    private static final int MOST_APPS = 20;

    /** The resolution of a node's metric history. For a coarser step, the node returns only the maximum. */
    private static final long STEP_MILLIS = 10_000;

    /**
     * The steps per history request. This keeps a request below three hours, above which nodes limit concurrent
     * queries.
     */
    private static final long MOST_STEPS = 1_000;

    private static final double PERCENTILE = 0.99;
    private static final MathContext DIGITS = new MathContext(2, RoundingMode.UP);

    @Option(
            names = {"-s", "--store"},
            paramLabel = "STORE",
            required = true,
            description = "Store, for example main1.")
    private String store = "";

    @Option(
            names = "--threshold",
            paramLabel = "N",
            description = "Threshold to try, in the unit of the configuration.")
    private String threshold = "";

    @Option(
            names = "--suggest",
            description = "Try the lowest one that was kept for 99 %% of the time in which the value was not 0.")
    private boolean suggests;

    @Option(names = "--since", paramLabel = "TIME", description = "How far to look back, such as 6h (default: 24h).")
    private Duration since = Duration.ofHours(24);

    @Option(
            names = "--metric",
            paramLabel = "NAME",
            description = "Metric, if the store has several (default: the first).")
    private @Nullable String metric;

    @Override
    protected NodeRequest target() {
        return JobFlags.storeTarget("/what-if", store)
                .with("threshold", threshold)
                .with("from", "-" + since.toSeconds() + "s")
                .with("metric", metric);
    }

    @Override
    protected NodeRequest target(NodeClient node) throws IOException {
        if (suggests != threshold.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "say --threshold N to try one, or --suggest to get one");
        }
        if (suggests) {
            threshold = suggestThreshold(node);
        }
        return target();
    }

    private String suggestThreshold(NodeClient node) throws IOException {
        List<Double> values = new ArrayList<>();
        String name = metric;
        long to = Math.ceilDiv(Instant.now().toEpochMilli(), STEP_MILLIS) * STEP_MILLIS;
        for (long left = Math.ceilDiv(since.toMillis(), STEP_MILLIS); left > 0; left -= MOST_STEPS) {
            long steps = Math.min(left, MOST_STEPS);
            long from = to - steps * STEP_MILLIS;
            NodeRequest past = JobFlags.storeTarget("/history/stores", store)
                    .with("from", from)
                    .with("to", to)
                    .with("points", steps)
                    .with("hosts", false);
            for (Fields series : node.read(past.toString()).all("Metrics")) {
                name = name == null ? series.text("Name") : name;
                if (series.text("Name").equals(name)) {
                    series.numbers("Values").stream()
                            .filter(value -> value != null && value > 0)
                            .forEach(values::add);
                }
            }
            to = from;
        }
        if (values.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "nothing above 0 is recorded of " + (metric == null ? store : metric + " on " + store)
                            + " in this time, so there is nothing to go by");
        }
        values.sort(null);
        double usual = values.get((int) Math.ceil(PERCENTILE * values.size()) - 1);
        return new BigDecimal(usual).round(DIGITS).toPlainString();
    }

    @Override
    protected void show(Fields answer, PrintWriter out) {
        String from = answer.text("From");
        long span = Words.millis(answer.text("To")) - Words.millis(from);
        String name = answer.text("Metric");
        out.println(store + " with a threshold of " + formatThreshold(answer, "Threshold")
                + (answer.has("InForce") ? " instead of " + formatThreshold(answer, "InForce") : "")
                + (name.equals("default") ? "" : " for " + name) + ", in the last "
                + Words.span(span).replace(" 00 min", "") + ":");
        out.println();
        List<Fields> apps = answer.all("Apps");
        if (apps.isEmpty()) {
            out.println(answer.text("Text"));
        } else {
            printApps(apps, out);
            out.println();
            out.println(answer.text("BoundText"));
        }
        String recordedFrom = answer.text("KnownFrom");
        if (!recordedFrom.isEmpty()
                && Words.millis(recordedFrom) - Words.millis(from)
                        > Duration.ofMinutes(1).toMillis()) {
            out.println("Nothing is known before " + Words.time(Words.millis(recordedFrom)) + ".");
        }
        for (Fields node : answer.all("Missing")) {
            err().println("warning: " + node.text("Node") + " " + node.text("Why") + ": what only it knows is missing");
        }
    }

    private static void printApps(List<Fields> apps, PrintWriter out) {
        Table table = new Table("APP", "HELD FOR", "INSTEAD OF", "AT A STRETCH", "CAUSE");
        for (Fields app : apps.subList(0, Math.min(MOST_APPS, apps.size()))) {
            Fields wouldBe = app.fields("WouldBe");
            table.add(
                    app.text("App"),
                    formatDuration(wouldBe, "HeldMillis"),
                    formatDuration(app.fields("Was"), "HeldMillis"),
                    formatDuration(wouldBe, "LongestMillis"),
                    wouldBe.text("Cause"));
        }
        table.print(out);
        if (apps.size() > MOST_APPS) {
            out.println("and " + (apps.size() - MOST_APPS) + " more, which --json shows");
        }
    }

    private static String formatDuration(Fields held, String key) {
        return Words.span((long) held.number(key, 0));
    }

    private static String formatThreshold(Fields answer, String key) {
        return Words.threshold(answer.number(key, 0), answer.text("Unit"));
    }
}
