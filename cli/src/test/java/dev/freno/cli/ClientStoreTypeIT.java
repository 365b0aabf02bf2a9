package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the jobs of {@code docs/clients.md} with the name of a PostgreSQL store. */
class ClientStoreTypeIT {
    /** The clients refused {@code shop} for the only store, {@code postgresql/shop}, although the commands accept it. */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go", "sh"})
    void missingTypeIsCompletedButAWrongTypeIsRefused(String language, @TempDir Path directory) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(language));
        ClientScriptRunner jobs = ClientScriptRunner.withLongTimeouts(directory);
        String job = DocumentedCommandsIT.blocks().stream()
                .filter(block ->
                        block.page().equals("clients.md") && block.language().equals(language))
                .map(DocumentedCommandsIT.Block::text)
                .filter(text -> text.contains("delete chunk"))
                .findFirst()
                .orElseThrow();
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
}
