package dev.freno.change.script;

import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.JobFlags;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds what the user can do after a refusal, and checks each suggestion like a user's input. Not thread-safe. */
final class ScriptAdvisor {
    /**
     * The maximum number of times that suggested SQL is checked and corrected again. For example, a first correction
     * removes a {@code LIMIT}, and a second correction adds a missing {@code WHERE}.
     */
    private static final int MAX_ROUNDS = 20;

    private final JobConnectionFactory sessions;
    private final JobFlags flags;
    private final Script.Listener listener;

    /**
     * The outcome of correcting a script.
     *
     * @param script the version of the script that was checked last
     * @param refusal why that version is refused; null if it is accepted, or if the server rejects it
     * @param refusedStatement the index of the refused statement; -1 if the refusal is not about one job
     * @param causes the messages of all refusals on the way
     */
    record Outcome(
            ScriptText script,
            boolean isAccepted,
            @Nullable RefusedException refusal,
            int refusedStatement,
            List<String> causes) {}

    ScriptAdvisor(JobConnectionFactory sessions, JobFlags flags, Script.Listener listener) {
        this.sessions = sessions;
        this.flags = flags;
        this.listener = listener;
    }

    /** Returns the refusal to show: with a corrected script that is accepted, with steps, or without advice. */
    RefusedException addAdvice(RefusedException refusal, ScriptText script) throws SQLException {
        Set<String> causes = new LinkedHashSet<>(List.of(String.valueOf(refusal.getMessage())));
        // A missing privilege needs a GRANT. Other SQL that gets by without it may select other rows.
        if (!refusal.advice().isEmpty() && refusal.reason() != Reason.MISSING_PRIVILEGE) {
            Outcome outcome = correct(new ScriptEdits(script, refusal.advice()).suggestedScript());
            causes.addAll(outcome.causes());
            if (outcome.isAccepted()) {
                List<String> advice = outcome.script().texts();
                return new RefusedException(
                        refusal.reason(),
                        describeCauses(causes) + describeUpkeep(script) + describeEdits(script, advice),
                        advice);
            }
        }
        try (PlanningSession session = new PlanningSession(sessions)) {
            String steps = StepPlanner.mayHelp(refusal.reason(), script)
                    ? new StepPlanner(script, this, session, causes).describeSteps(listener)
                    : "";
            return new RefusedException(
                    steps.isEmpty() ? refusal.reason() : Reason.NEEDS_SEPARATE_STEPS, describeCauses(causes) + steps);
        }
    }

    /** Checks a suggested script, and applies further suggestions until it is accepted or there are no more. */
    Outcome correct(ScriptText suggested) throws SQLException {
        ScriptText script = suggested;
        List<String> causes = new ArrayList<>();
        for (int round = 1; ; round++) {
            ScriptPlanner planner = new ScriptPlanner(sessions, flags, true, listener);
            try {
                planner.plan(script);
                return new Outcome(script, true, null, -1, causes);
            } catch (RefusedException next) {
                causes.add(String.valueOf(next.getMessage()));
                if (next.advice().isEmpty() || next.advice().equals(script.texts()) || round == MAX_ROUNDS) {
                    return new Outcome(script, false, next, planner.currentStatement(), causes);
                }
                script = new ScriptEdits(script, next.advice()).suggestedScript();
            } catch (SQLException rejected) {
                ChunkedStatementRewriter.rethrowIfRetryable(rejected);
                causes.add(String.valueOf(rejected.getMessage()));
                return new Outcome(script, false, null, -1, causes);
            }
        }
    }

    /**
     * Prints each cause once. A job with {@code {chunk}} and its plain form are often refused for the same cause, and so are
     * several statements of a script, which are then quoted below the one cause.
     */
    private static String describeCauses(Set<String> causes) {
        Map<String, List<String>> detailsByCause = new LinkedHashMap<>();
        for (String message : causes) {
            List<String> lines = message.lines().toList();
            List<String> details =
                    detailsByCause.computeIfAbsent(lines.get(0).replaceFirst(":$", ""), cause -> new ArrayList<>());
            List<String> added = lines.subList(1, lines.size());
            if (!details.containsAll(added)) {
                details.addAll(added);
            }
        }
        List<String> lines = new ArrayList<>();
        detailsByCause.forEach((cause, details) -> {
            lines.add(causes.stream().anyMatch(message -> message.startsWith(cause + ":\n")) ? cause + ":" : cause);
            lines.addAll(details);
        });
        return String.join("\n", lines);
    }

    /** Lists the statements that the suggestion leaves out, but that the user will still want to run. */
    private static String describeUpkeep(ScriptText script) {
        List<String> statements = new ArrayList<>();
        List<String> settings = new ArrayList<>();
        for (SqlTemplate statement : script.statements()) {
            StatementKind kind = StatementKind.of(statement);
            if (kind == StatementKind.SETTING && !statement.tokenEquals(1, "LOCAL")) {
                settings.add(statement + ";");
            } else if (kind == StatementKind.UPKEEP) {
                statements.addAll(settings);
                settings.clear();
                statements.add(statement + ";");
            }
        }
        return statements.isEmpty()
                ? ""
                : "\nAfter freno has finished, run this with "
                        + (script.statements().get(0).isPostgres() ? "psql" : "mysql") + ":\n  "
                        + String.join("\n  ", statements);
    }

    private String describeEdits(ScriptText script, List<String> advice) {
        String command = listener.commandWith(List.of());
        String edits = new ScriptEdits(script, advice).describe();
        return command.isEmpty() || edits.isEmpty()
                ? ""
                : "\nTo go on using the file, change it:\n" + edits + "\nand then run: " + command;
    }
}
