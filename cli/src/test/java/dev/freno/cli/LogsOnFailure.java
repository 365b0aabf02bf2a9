package dev.freno.cli;

import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Prints the output of a failed test's freno processes, before JUnit deletes the temporary output files. */
final class LogsOnFailure implements AfterTestExecutionCallback {
    @Override
    public void afterTestExecution(ExtensionContext context) {
        String logs = FrenoProcess.logsOfAllProcesses();
        if (context.getExecutionException().isPresent()) {
            System.out.println(context.getDisplayName() + " failed; " + logs);
        }
    }
}
