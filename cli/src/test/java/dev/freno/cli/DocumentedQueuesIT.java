package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Eventually;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.ProgramCondition;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the snippets in {@code examples/recipes/iterating_gems.rb}, and the PostgreSQL chunk of
 * {@code docs/clients.md}. Debian does not package these libraries, so stubs with the same methods stand in for them
 * and print their arguments. {@link QueueRecipesIT} runs the other recipes with the real frameworks.
 */
@Tag("slow")
class DocumentedQueuesIT {
    @TempDir
    private Path directory;

    private static List<String> blocks(String language, String word) throws IOException {
        return DocumentedCommandsIT.blocks().stream()
                .filter(block ->
                        block.page().equals("clients.md") && block.language().equals(language))
                .map(DocumentedCommandsIT.Block::text)
                .filter(text -> text.contains(word))
                .toList();
    }

    private List<String> printed(String language, String text, String store) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(language));
        ClientScriptRunner jobs = ClientScriptRunner.withLongTimeouts(directory);
        try (MisbehavingServer freno = new MisbehavingServer();
                ChildProcess job = jobs.start(
                        "job",
                        language,
                        text.replace("postgresql/orders", "postgresql/" + store),
                        List.of("FRENO_URL=" + freno.retryAfterUrl()))) {
            assertThat(job.awaitSuccessfulExit(Eventually.DEFAULT_TIMEOUT))
                    .as(job::logTail)
                    .isTrue();
            return jobs.readOutputLines("job");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"behind", "fine"})
    void rubyGemSnippetsThrottleWhileTheStoreLags(String store) throws IOException {
        String job = """
            require_relative "freno"

            class Integer
              def seconds = self
            end
            HELD = []
            public
            def throttle_on(backoff:, &held) = HELD << held
            def enumerator_builder = self
            def active_record_on_batch_relations(rows, cursor:) = rows
            def build_throttle_enumerator(rows, throttle_on:, backoff:) = HELD << throttle_on
            Order = Struct.new(:old).new([])
            orders = Object.new
            def orders.update_all(archived:) = puts("written")

            %s
            build_enumerator(cursor: nil)
            p HELD.map(&:call)
            Thread.new { process(orders) }.join(%d)
            """.formatted(
                Recipes.read("iterating_gems.rb"), store.equals("behind") ? 1 : Eventually.DEFAULT_TIMEOUT.toSeconds());

        assertThat(printed("ruby", job, store))
                .isEqualTo(store.equals("behind") ? List.of("[17, 17]") : List.of("[nil, nil]", "written"));
    }

    @Test
    void documentedPostgresDeleteRemovesOneChunkOfMatchingRows() throws IOException {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0))) {
            PostgresServer database = lab.primary();
            database.execute("CREATE TABLE orders (id int PRIMARY KEY, created date)");
            database.execute("INSERT INTO orders SELECT n, '2020-12-31'::date + n % 2 FROM generate_series(1, 5000) n");

            String chunk = blocks("sql", "DELETE FROM orders").get(0);
            database.execute(chunk);
            database.execute(chunk);

            assertThat(database.queryText(
                            "SELECT count(*) FILTER (WHERE created < '2021-01-01') || ' of ' || count(*) FROM orders"))
                    .isEqualTo("500 of 3000");
        }
    }
}
