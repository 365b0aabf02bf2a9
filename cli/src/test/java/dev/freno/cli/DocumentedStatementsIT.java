package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs statements that the manual gives to {@code freno change} as plain SQL, on tables with rows that must stay. */
@Tag("slow")
class DocumentedStatementsIT {
    private final MariaDbTestServer server = SharedTestCluster.cluster().primary();

    @BeforeEach
    void createDatabase() {
        server.execute("create database recipes");
    }

    @AfterEach
    void dropDatabase() {
        server.execute("drop database recipes");
    }

    private static List<String> nightlyPurges() throws IOException {
        return List.of(
                readCodeBlocks("nightly-purge.md"),
                Recipes.read("purge-orders.service"),
                Recipes.read("purge-orders.yaml"));
    }

    /** Regression: with a MySQL address, the purge of orders older than 90 days also deleted much newer ones. */
    @ParameterizedTest
    @MethodSource("nightlyPurges")
    void nightlyPurgeKeepsTheLastNinetyDays(String command) {
        server.execute("create table recipes.orders (created date)");
        server.execute("insert into recipes.orders values ('2026-09-01'), ('2026-09-02'), ('2026-11-10')");

        for (String purge : findStatements(command, "DELETE")) {
            server.execute(purge.replace("current_date", "date '2026-12-01'"));
        }

        assertThat(server.queryLong("select count(*) from recipes.orders")).isEqualTo(2);
    }

    /** Regression: each run added another address for every user. */
    @Test
    void fillingATableTwiceAddsOnlyTheMissingRows() throws IOException {
        server.execute("create table recipes.users select seq as id, 'old' as mail from recipes.seq_1_to_3");
        server.execute("create table recipes.addresses select 1 as user_id, 'new' as mail");
        String copy = findStatements(readCodeBlocks("backfill.md"), "INSERT").getFirst();

        server.execute(copy, copy);

        assertThat(server.queryLong("select count(*) from recipes.addresses")).isEqualTo(3);
    }

    private static String readCodeBlocks(String page) throws IOException {
        return DocumentedCommandsIT.blocks().stream()
                .filter(block -> block.page().equals(page))
                .map(DocumentedCommandsIT.Block::text)
                .collect(Collectors.joining());
    }

    /** Returns the quoted statements that begin with a verb, with their tables in the test's database. */
    private static List<String> findStatements(String commands, String verb) {
        return Pattern.compile("\"(" + verb + " [^\"]+)\"")
                .matcher(commands)
                .results()
                .map(match -> match.group(1).replaceAll("(FROM|INTO) ", "$1 recipes."))
                .toList();
    }
}
