package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the jobs of {@code docs/clients.md}, and checks that the clients report no needless errors or waits. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class ClientMessagesIT {
    /** The clients refused {@code shop} for the only store, {@code postgresql/shop}, although the commands accept it. */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go", "sh"})
    void missingTypeIsCompletedButAWrongTypeIsRefused(String language, @TempDir Path directory) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(language));
        ClientScriptRunner jobs = ClientScriptRunner.withLongTimeouts(directory);
        String job = documentedJob(language);
        try (MisbehavingServer freno = new MisbehavingServer()) {
            List<String> environment = List.of("FRENO_URL=" + freno.retryAfterUrl());
            try (ChildProcess untyped = jobs.start("untyped", language, job.replace("main1", "shop"), environment);
                    ChildProcess wrong =
                            jobs.start("wrong", language, job.replace("main1", "mysql/shop"), environment)) {
                assertThat(untyped.awaitSuccessfulExit(NodeUnderTest.SOON))
                        .as(untyped::logTail)
                        .isTrue();
                assertThat(untyped.logTail()).isEmpty();
                assertThat(wrong.awaitSuccessfulExit(NodeUnderTest.SOON)).isFalse();
                assertThat(wrong.logTail()).contains("there is no such store; write postgresql/shop");
            }
        }
    }

    /** Under {@code --ratio 0.5}, a job logged each of its short waits: about a hundred lines in five minutes. */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go", "sh"})
    void throttleWithARatioIsReportedOnce(String language, @TempDir Path directory) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(language));
        ClientScriptRunner jobs = ClientScriptRunner.withLongTimeouts(directory);
        try (MisbehavingServer freno = new MisbehavingServer();
                ChildProcess job = jobs.start(
                        "job", language, documentedJob(language), List.of("FRENO_URL=" + freno.partialThrottleUrl()))) {
            assertThat(job.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(job::logTail)
                    .isTrue();
            assertThat(job.logTail())
                    .containsOnlyOnce("held by the rule for all")
                    .containsOnlyOnce("resumes");
        }
    }

    private static String documentedJob(String language) throws IOException {
        return DocumentedCommandsIT.blocks().stream()
                .filter(block ->
                        block.page().equals("clients.md") && block.language().equals(language))
                .map(DocumentedCommandsIT.Block::text)
                .filter(text -> text.contains("delete chunk"))
                .findFirst()
                .orElseThrow();
    }
}
