package dev.freno.cli.migration;

import dev.freno.cli.Freno;
import dev.freno.cli.migration.CheckComparison.ComparedAnswer;
import dev.freno.cli.migration.CheckComparison.MetricValue;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine;

/** Produces an output of {@code freno compare}, without waiting for a minute. */
public final class ComparisonSample {
    private ComparisonSample() {}

    private static ComparedAnswer answerWithMetric(int status, double value) {
        return new ComparedAnswer(status, new MetricValue(value, 1), "", "");
    }

    /**
     * Returns the output for a minute in which only the other node throttles one app, and in which the lag rises six
     * times, each time noticed first by the other node.
     */
    public static String renderSampleOutput(String otherUrl) {
        CheckComparison any = new CheckComparison("freno-compare", "mysql/orders", false, false);
        CheckComparison other = new CheckComparison("freno-compare", "mysql/users", false, false);
        CheckComparison report = new CheckComparison("report", "mysql/orders", true, false);
        for (int i = 0; i < 120; i++) {
            Duration at = Duration.ofMillis(500L * i);
            boolean isSeenThere = i % 20 == 10;
            any.recordAnswers(
                    at,
                    answerWithMetric(200, 0.735),
                    isSeenThere ? answerWithMetric(429, 6.134) : answerWithMetric(200, 0.735));
            other.recordAnswers(at, answerWithMetric(429, 1.5), answerWithMetric(429, 1.5));
            report.recordAnswers(at, answerWithMetric(200, 0.053), new ComparedAnswer(417, null, "App denied", ""));
        }
        StringWriter out = new StringWriter();
        CommandLine line = Freno.commandLine();
        line.setOut(new PrintWriter(out, true));
        line.parseArgs("compare", "--with", otherUrl);
        CompareCommand command = line.getSubcommands().get("compare").getCommand();
        command.printSummary(List.of(any, other, report), Duration.ofMinutes(1), 3);
        return out.toString();
    }
}
