package dev.freno.change.script;

import dev.freno.change.script.StepPlanner.Step;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Formats the steps of a divided script, so that each can be pasted into its client or a shell. Used once. */
final class StepPrinter {
    /** Above this length, the steps name the lines of the script instead of repeating its statements. */
    private static final int LONGEST_PRINTED_SQL = 20_000;

    private final ScriptText script;
    private final List<Step> steps;
    private final Set<String> notes;

    StepPrinter(ScriptText script, List<Step> steps, Set<String> notes) {
        this.script = script;
        this.steps = steps;
        this.notes = new LinkedHashSet<>(notes);
    }

    String format(Script.Listener listener) {
        boolean isShort = steps.stream()
                        .flatMap(step -> step.all().stream())
                        .mapToLong(statement -> statement.toString().length())
                        .sum()
                <= LONGEST_PRINTED_SQL;
        String client = script.statements().get(0).isPostgres() ? "psql" : "mysql";
        StringBuilder text = new StringBuilder(
                steps.stream().anyMatch(Step::isForFreno)
                        ? "\nRun these steps instead, one after the other."
                        : "\nNo statement is left for freno. This runs the script without chunks, and without waiting for replicas.");
        for (int i = 0; i < steps.size(); i++) {
            Step step = steps.get(i);
            text.append("\n\nStep ")
                    .append(i + 1)
                    .append(step.isForFreno() ? ", in a shell" : ", with " + client)
                    .append(describeLines(step))
                    .append(":\n");
            String sql = isShort ? toSql(step) : summarize(step);
            String end = "SQL";
            while (sql.lines().toList().contains(end)) {
                end += "_";
            }
            text.append(
                    step.isForFreno()
                            ? listener.commandWith(List.of("--file", "-")) + " <<'" + end + "'\n" + sql + "\n" + end
                            : sql);
        }
        text.append('\n');
        if (copiesBeforeDeleting()) {
            notes.add(
                    "A row that begins to match after a step has copied the rows would be deleted without a copy. If that can happen, add a condition such as id IN (SELECT id FROM the_copy) to the DELETE.");
        }
        if (script.statements().stream().anyMatch(statement -> StatementKind.of(statement) == StatementKind.BEGIN)) {
            notes.add("The steps are not one transaction.");
        }
        notes.forEach(note -> text.append('\n').append(note));
        return text.toString();
    }

    private boolean copiesBeforeDeleting() {
        boolean hasCopy = false;
        for (Step step : steps) {
            if (hasCopy
                    && step.isForFreno()
                    && step.statements().stream().anyMatch(statement -> statement.tokenEquals(0, "DELETE"))) {
                return true;
            }
            hasCopy |= step.statements().stream()
                    .anyMatch(statement -> statement.isKeyword(0, Set.of("CREATE", "INSERT", "REPLACE"))
                            && IntStream.range(0, statement.tokens.size())
                                    .anyMatch(i ->
                                            statement.tokenEquals(i, "*") && statement.tokenEquals(i + 1, "FROM")));
        }
        return false;
    }

    private String describeLines(Step step) {
        List<Integer> lines = step.statements().stream()
                .filter(statement -> StatementKind.of(statement) != StatementKind.SETTING)
                .map(statement -> statement.lineOf(0))
                .toList();
        if (!script.hasLines() || lines.isEmpty()) {
            return "";
        }
        int first = lines.get(0);
        int last = lines.get(lines.size() - 1);
        return first == last ? " (from line " + first + ")" : " (from lines " + first + " to " + last + ")";
    }

    private static String toSql(Step step) {
        return step.all().stream().map(statement -> terminate(step, statement)).collect(Collectors.joining("\n"));
    }

    /** Outside of a transaction, PostgreSQL ignores {@code SET LOCAL}. */
    private static String terminate(Step step, SqlTemplate statement) {
        boolean isLocal = !step.isForFreno()
                && statement.isPostgres()
                && statement.tokenEquals(0, "SET")
                && statement.tokenEquals(1, "LOCAL");
        return (isLocal ? statement.replaceTokens(1, 2, "") : statement.toString())
                + (statement.tokenEquals(0, "DELIMITER") || statement.toString().startsWith("\\") ? "" : ";");
    }

    /** Prints only the settings and the statements that differ from the script, and names the lines of the others. */
    private String summarize(Step step) {
        Set<String> unchanged = new HashSet<>(script.texts());
        List<String> lines = new ArrayList<>();
        int firstLine = 0;
        for (SqlTemplate statement : step.all()) {
            if (!unchanged.contains(statement.toString()) || StatementKind.of(statement) == StatementKind.SETTING) {
                lines.add(terminate(step, statement));
                firstLine = 0;
                continue;
            }
            if (firstLine > 0) {
                lines.remove(lines.size() - 1);
            }
            firstLine = firstLine > 0 ? firstLine : statement.lineOf(0);
            lines.add("(insert here the statements that begin in lines " + firstLine + " to " + statement.lineOf(0)
                    + ")");
        }
        return String.join("\n", lines);
    }
}
