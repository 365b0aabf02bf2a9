package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.Program;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code examples/recipes/delete_ids.sh} and the manual's shorter commands, with the rights that the script names. */
@NeedsProgram({Program.POSTGRES, Program.PSQL})
@Tag("slow")
class DocumentedIdsIT {
    @AutoClose
    private final PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));

    @TempDir
    private Path directory;

    private String recipe;

    @BeforeEach
    void createAccountAndTable() {
        lab.primary()
                .execute(
                        "create role job login password 'secret' in role pg_monitor",
                        "create table orders (id bigint primary key)",
                        "grant select, delete on orders to job",
                        "grant create on schema public to job");
    }

    @Test
    void theManualsCommandsDeleteTheIdsOfAPlainFileAndRejectOtherFiles() throws IOException {
        recipe = DocumentedCommandsIT.blocks().stream()
                .map(DocumentedCommandsIT.Block::text)
                .filter(text -> text.contains("ids.csv"))
                .findFirst()
                .orElseThrow();

        runRecipe("1\r\n2\r\n", "345");
        assertThat(runFailingRecipe("id\n3\n")).contains("line 1");
        assertThat(runFailingRecipe("\uFEFF3\n")).contains("line 1");
        assertThat(runFailingRecipe("3\n3\n")).contains("duplicate key");
        runRecipe("4\n", "1235");
    }

    /** Regression: the second use also deleted the ids of the first file, and a file without a header lost an id. */
    @Test
    void eachUseDeletesTheIdsOfItsOwnFileOrStopsWithTheCause() throws IOException {
        recipe = Recipes.read("delete_ids.sh");

        runRecipe("\uFEFF\"Order_ID\"\r\n\"1\"\r\n2\r\n2\r\n\r\n", "345");
        runRecipe("Order number,Reason\n2,\"late,\n3\"\n,\n4,lost\n", "135");
        runRecipe("order_id,ticket_id,paid\n5,T-1,no\n", "1234");
        runRecipe("customer,ID\n1,5\n", "1234");
        assertThat(runFailingRecipe("9\n\n2,3\n1\n")).contains("ids.csv, line 3");
        assertThat(runFailingRecipe("customer,order\n1,5\n")).contains("ids.csv, line 2");
        assertThat(runFailingRecipe("id,name,id\n1,Ann,5\n")).contains("ids.csv, line 2");
        assertThat(runFailingRecipe(",order\n0,4.0\n1,5.0\n")).contains("ids.csv, line 2");
        assertThat(runFailingRecipe("No,Order ID\n1,#5\n")).contains("ids.csv, line 2");
        assertThat(runFailingRecipe("1,2,3\n")).contains("ids.csv, line 1");
        runRecipe("\uFEFF3\n4", "125");
        runRecipe("id\n", "12345");

        lab.primary().execute("create table ids as select 1 as id", "alter table ids owner to job");
        assertThat(runFailingRecipe("id\n5\n")).contains("already exists");
    }

    private String runFailingRecipe(String file) throws IOException {
        return runRecipe(file, "12345", false);
    }

    private void runRecipe(String file, String remainingIds) throws IOException {
        runRecipe(file, remainingIds, true);
    }

    /** Runs the recipe on the orders 1 to 5, and returns its standard error. */
    private String runRecipe(String file, String remainingIds, boolean succeeds) throws IOException {
        lab.primary().execute("insert into orders select generate_series(1, 5) on conflict do nothing");
        Path folder = Files.createTempDirectory(directory, "use");
        Files.writeString(folder.resolve("ids.csv"), file);
        String url = "postgresql://job:secret@%s:%d/%s"
                .formatted(
                        lab.primary().host(),
                        lab.primary().port(),
                        lab.primary().queryText("select current_database()"));
        try (ChildProcess script =
                new ClientScriptRunner(folder).start("ids", "sh", recipe, List.of("DATABASE_URL=" + url))) {
            assertThat(script.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(script::logTail)
                    .isEqualTo(succeeds);
            assertThat(lab.primary().queryText("select string_agg(id::text, '' order by id) from orders"))
                    .isEqualTo(remainingIds);
            return script.logTail();
        }
    }
}
