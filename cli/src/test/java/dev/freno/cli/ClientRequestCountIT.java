package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.ConnectionCountingFreno.ReceivedCheck;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the checks that the libraries in {@code clients} send, and the connections that they open. */
@Tag("slow")
class ClientRequestCountIT {
    private static final int CALLS = 100;

    /** A bound well below the number of calls, which also holds on a busy machine. */
    private static final int FEW = CALLS / 4;

    /**
     * Jobs, by language, that check one store repeatedly with both methods of the library, and print the retry delay.
     */
    private static final Map<String, String> JOBS = Map.of("python", """
                    from freno import Permission

                    permission = Permission("archiver", "STORE")
                    for _ in range(50):
                        permission.wait()
                        print(permission.retry_after())
                    """, "ruby", """
                    require_relative "freno"

                    permission = Freno::Permission.new("archiver", "STORE")
                    50.times do
                      permission.wait
                      p permission.retry_after
                    end
                    """, "js", """
                    import { Permission } from "./freno.mjs";

                    const permission = new Permission("archiver", "STORE");
                    for (let i = 0; i < 50; i++) {
                      await permission.wait();
                      console.log(await permission.retryAfter());
                    }
                    """, "go", """
                    permission := freno.NewPermission("archiver", "STORE")
                    for i := 0; i < 50; i++ {
                    	if err := permission.Wait(ctx); err != nil {
                    		log.Fatal(err)
                    	}
                    	fmt.Println(permission.RetryAfter(ctx))
                    }
                    """);

    private static final Map<String, String> NOTHING =
            Map.of("python", "None", "ruby", "nil", "js", "null", "go", "0s <nil>");

    /** Jobs, by language, that fork. The parent and the child process each check another store. */
    private static final Map<String, String> FORKS = Map.of("python", """
                    import os
                    from freno import Permission

                    def ask(store):
                        permission = Permission("archiver", store)
                        for _ in range(50):
                            permission.wait()

                    ask("near")
                    if os.fork():
                        os.wait()
                        ask("near")
                    else:
                        ask("requires")
                    """, "ruby", """
                    require_relative "freno"

                    def ask(store)
                      permission = Freno::Permission.new("archiver", store)
                      50.times { permission.wait }
                    end

                    ask("near")
                    Process.wait(fork { ask("requires") })
                    ask("near")
                    """);

    @TempDir
    private static Path directory;

    /** All tests share the runner, so that each Go program is compiled once. */
    private static ClientScriptRunner jobs;

    @BeforeAll
    static void copyClients() throws IOException {
        jobs = ClientScriptRunner.withLongTimeouts(directory);
    }

    /** Runs a job to its end, asserts that it logs nothing, and returns its standard output. */
    private List<String> run(String language, String job, ConnectionCountingFreno freno) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(language));
        try (ChildProcess program = jobs.start("job", language, job, List.of("FRENO_URL=" + freno.url()))) {
            assertThat(program.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(program::logTail)
                    .isTrue();
            assertThat(program.logTail()).isEmpty();
            return jobs.readOutputLines("job");
        }
    }

    private void runRepeatedChecks(String language, String store, ConnectionCountingFreno freno) throws IOException {
        assertThat(run(language, JOBS.get(language).replace("STORE", store), freno))
                .isEqualTo(Collections.nCopies(CALLS / 2, NOTHING.get(language)));
    }

    /** Regression: a job with short chunks spent a fifth of its time on checks and on opening connections for them. */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go"})
    void clientSendsFewChecksWhileTheStoreIsHealthy(String language) throws IOException {
        try (ConnectionCountingFreno freno = ConnectionCountingFreno.keepingConnections()) {
            runRepeatedChecks(language, "fine", freno);

            assertThat(freno.receivedChecks()).hasSizeLessThan(FEW);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go"})
    void clientChecksEveryChunkOnAReusedConnectionNearTheThreshold(String language) throws IOException {
        try (ConnectionCountingFreno freno = ConnectionCountingFreno.keepingConnections()) {
            runRepeatedChecks(language, "near", freno);

            assertThat(freno.receivedChecks()).hasSize(CALLS);
            assertThat(freno.connectionCount()).isLessThan(FEW);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go"})
    void clientChecksEveryChunkWhileARequiredStoreIsNearItsThreshold(String language) throws IOException {
        try (ConnectionCountingFreno freno = ConnectionCountingFreno.keepingConnections()) {
            runRepeatedChecks(language, "requires", freno);

            assertThat(freno.receivedChecks()).hasSize(CALLS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go"})
    void clientRetriesOnANewConnectionAfterTheServerClosesOne(String language) throws IOException {
        try (ConnectionCountingFreno freno = ConnectionCountingFreno.closingAfterResponses(10)) {
            runRepeatedChecks(language, "near", freno);

            assertThat(freno.receivedChecks())
                    .hasSize(CALLS)
                    .filteredOn(question -> question.path().contains("wait"))
                    .hasSizeLessThanOrEqualTo(CALLS / 2);
            assertThat(freno.connectionCount()).isLessThan(FEW);
        }
    }

    /** Jobs in Node.js and Go kept their connection to a node without a leader, and waited forever. */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go"})
    void clientReconnectsWhenItsConnectionLeadsToALeaderlessNode(String language) throws IOException {
        try (ConnectionCountingFreno freno = ConnectionCountingFreno.withLeaderlessFirstNode()) {
            runRepeatedChecks(language, "fine", freno);

            assertThat(freno.receivedChecks().stream().map(ReceivedCheck::connection))
                    .containsOnlyOnce(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby"})
    void forkedClientSharesNoConnectionWithItsParent(String language) throws IOException {
        try (ConnectionCountingFreno freno = ConnectionCountingFreno.keepingConnections()) {
            run(language, FORKS.get(language), freno);

            List<ReceivedCheck> kinds =
                    freno.receivedChecks().stream().distinct().toList();
            assertThat(kinds).extracting(ReceivedCheck::connection).doesNotHaveDuplicates();
            assertThat(kinds).extracting(ReceivedCheck::store).contains("near", "requires");
            assertThat(kinds).hasSizeLessThan(FEW);
        }
    }
}
