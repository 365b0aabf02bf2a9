package dev.freno.lab;

import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Skips the tests for which a {@link Program} is missing. Thread-safe. */
public final class ProgramCondition implements ExecutionCondition {
    /** Does what {@link NeedsProgram} does, within a test whose parameters decide which programs it needs. */
    public static void assumeInstalled(List<Program> programs) {
        Program.describeMissing(programs).ifPresent(Assumptions::abort);
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return context.getElement()
                .map(test -> test.getAnnotation(NeedsProgram.class))
                .flatMap(needs -> Program.describeMissing(List.of(needs.value())))
                .map(ConditionEvaluationResult::disabled)
                .orElseGet(() -> ConditionEvaluationResult.enabled("no program is missing"));
    }
}
