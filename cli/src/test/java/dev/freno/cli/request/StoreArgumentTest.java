package dev.freno.cli.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode;
import dev.freno.cli.FakeFreno;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoreArgumentTest {
    private static final String UNKNOWN = """
            {"StatusCode":404,"Message":"No such metric","Reason":"NO_SUCH_STORE","SuggestedStore":"postgresql/shop"}""";

    @AutoClose
    private final FakeFreno node = FakeFreno.ofThisImplementation();

    private CommandNode.ExitCodeAndOutput run(String command) {
        return CommandNode.runWithoutServer((command + " --server " + node.url()).split(" "));
    }

    /** Regression: the commands reported "no such store" for the name of a node's only store, on PostgreSQL. */
    @ParameterizedTest
    @CsvSource({
        "check -a job --json, /check/job",
        "wait -a job, /check/job",
        "explain -a job --json, /explain/job",
        "what-if --threshold 1 --json, /what-if"
    })
    void nameWithoutATypeMeansTheOnlyStoreOfThatName(String command, String route) {
        node.queueResponses(route + "/mysql/shop", UNKNOWN)
                .respondWith(route + "/postgresql/shop", "{\"StatusCode\":200,\"Reason\":\"OK\"}");

        assertThat(run(command + " --store shop").exitCode()).isZero();
        assertThat(node.receivedReadRequests().getLast()).startsWith(route + "/postgresql/shop");
    }

    @Test
    void wrongTypeIsReportedAndNotCorrected() {
        node.queueResponses("/check/job/mysql/shop", UNKNOWN);

        CommandNode.ExitCodeAndOutput result = run("check -a job --store mysql/shop");

        assertThat(result.exitCode()).isOne();
        assertThat(result.out()).contains("there is no such store; write postgresql/shop");
    }
}
