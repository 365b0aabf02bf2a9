package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the scripts in {@code examples/recipes} that load a dump or a CSV file, or write an archive. */
@NeedsProgram(Program.PYTHON)
@Tag("slow")
class DocumentedImportsIT {
    private static final int ROWS = 1000;

    /** Nearly all line breaks of the file are inside values, so a split at an arbitrary line would break a row. */
    private static final String NOTE = "a \"größe\", 'b'; \\n\\\r\n\n".repeat(25);

    /** Regression: the values were swapped if the table had its columns in another order than the file's header. */
    private static final String CREATE_TABLE = "create table orders (id int primary key, note_in_hex text, note text)";

    @TempDir
    private Path directory;

    @BeforeEach
    void writeFiles() throws IOException {
        Files.copy(FrenoProcess.PROJECT.resolve("examples/load_csv.py"), directory.resolve("load_csv.py"));
        String values = ",\"" + NOTE.replace("\"", "\"\"") + "\","
                + HexFormat.of().formatHex(NOTE.getBytes(StandardCharsets.UTF_8));
        Files.writeString(
                directory.resolve("orders.csv"),
                IntStream.range(0, ROWS)
                        .mapToObj(id -> id + values)
                        .collect(Collectors.joining("\r\n", "\uFEFF\"id\",note,note_in_hex\r\n", "")));
    }

    @Test
    @NeedsProgram(Program.MYSQL_CLIENT)
    void mySqlRecipesKeepEveryValue() throws IOException {
        MariaDbTestServer server = SharedTestCluster.cluster().primary();
        DatabaseAccount user = SharedTestCluster.cluster().rootUser();
        Files.writeString(
                directory.resolve(".my.cnf"),
                "[client]\nprotocol=tcp\nhost=%s\nport=%d\nuser=%s\npassword=%s\n"
                        .formatted(server.host(), server.port(), user.name(), user.password()));
        server.execute("create database from_csv character set utf8mb4", "create database from_dump");
        try {
            List<String> output = runScript(
                    "mysql from_csv -e '" + CREATE_TABLE + "'",
                    csvRecipe("csv_mysql.sh"),
                    expectingFailure(csvRecipe("csv_mysql.sh"), "Duplicate entry"),
                    dumpRecipe("dump_mysql.sh"),
                    // Regression: the second load dropped the table, with the row that the application had added.
                    "mysql from_dump -e \"insert into orders values (-1, '41', 'A')\"",
                    expectingFailure(dumpRecipe("dump_mysql.sh"), "already exists"),
                    "mysql -N from_dump -e 'select count(*) from orders where hex(note) = upper(note_in_hex)'");

            assertThat(output).containsExactly("" + (ROWS + 1));
            assertThat(Files.readString(directory.resolve("dump.sql")))
                    .doesNotContainIgnoringCase("LOCK TABLES", "autocommit");
        } finally {
            server.execute("drop database from_csv", "drop database from_dump");
        }
    }

    @Test
    @NeedsProgram({Program.POSTGRES, Program.PSQL})
    void postgresRecipesKeepEveryValue() throws IOException {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0))) {
            lab.primary().execute("create database from_csv", "create database from_dump");

            List<String> output = runScript(
                    exportLogin(lab),
                    "psql -c '" + CREATE_TABLE + "' from_csv",
                    csvRecipe("csv_postgresql.sh"),
                    expectingFailure(csvRecipe("csv_postgresql.sh"), "duplicate key"),
                    dumpRecipe("dump_postgresql.sh"),
                    expectingFailure(dumpRecipe("dump_postgresql.sh"), "already exists"),
                    "psql -Atc \"select count(*) from orders where convert_to(note, 'UTF8') = decode(note_in_hex, 'hex')\" from_dump");

            assertThat(output).endsWith("" + ROWS);
        }
    }

    /** Regression: a dump of only the rows set the target's sequence back, and filled the columns by position. */
    @Test
    @NeedsProgram({Program.POSTGRES, Program.PSQL})
    void dumpOfOnlyTheRowsMatchesColumnsByNameAndOnlyAdvancesSequences() throws IOException {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0))) {
            lab.primary().execute("create database old_shop", "create database shop");

            List<String> output = runScript(
                    exportLogin(lab),
                    "psql old_shop -c 'create table orders (ahead serial, behind serial)'",
                    "psql old_shop -c 'alter sequence orders_behind_seq restart 70; insert into orders default values'",
                    "psql shop -c 'create table orders (behind serial, ahead serial)'",
                    "psql shop -c 'alter sequence orders_ahead_seq restart 50; insert into orders default values'",
                    Recipes.read("dump_rows_postgresql.sh"),
                    "psql shop -qAt -c 'insert into orders default values' -c 'select ahead, behind from orders order by 1'");

            assertThat(output).endsWith("1|70", "50|1", "51|71");
        }
    }

    /** Regression: a load that stopped left its rows ahead of the sequence, so the application's inserts failed. */
    @Test
    @NeedsProgram({Program.POSTGRES, Program.PSQL})
    void dumpOfOnlyTheRowsAdvancesTheSequenceBeforeItsFirstRow() throws IOException {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0))) {
            lab.primary().execute("create database old_shop", "create database shop");

            List<String> output = runScript(
                    exportLogin(lab),
                    "psql old_shop -c 'create table orders (id serial, n int)'",
                    "psql old_shop -c 'insert into orders (n) select generate_series(1, 200)'",
                    "psql shop -c 'create table orders (id serial, n int check (n < 150))'",
                    "{ " + Recipes.read("dump_rows_postgresql.sh") + "\n} || echo stopped",
                    "psql shop -qAt -c 'insert into orders default values' -c 'select count(*), max(id) from orders'");

            assertThat(output).endsWith("stopped", "101|201");
        }
    }

    /** Regression: a second run at the same local time replaced the only copy of the first run's rows. */
    @ParameterizedTest
    @CsvSource({"archive_postgresql.sh, pg_dump", "archive_mysql.sh, mysqldump"})
    void archiveRecipeStopsBeforeItOverwritesAFile(String recipe, String dumpProgram) throws IOException {
        String stubs = "date() { echo noon; }; freno() { :; }; psql() { echo emptied; }; mysql() { echo emptied; }\n"
                + dumpProgram + "() { echo \"$ROWS\"; }\n";
        Files.writeString(directory.resolve("archive.sh"), stubs + archiveRecipe(recipe));

        List<String> output =
                runScript("ROWS=first sh archive.sh", "ROWS=second sh archive.sh || echo stopped", "cat orders-noon.*");

        assertThat(output).containsExactly("emptied", "stopped", "first");
    }

    /** Regression: a second run moved rows while the first was dumping, and the first run's TRUNCATE removed them. */
    @ParameterizedTest
    @CsvSource({"archive_postgresql.sh, pg_dump", "archive_mysql.sh, mysqldump"})
    void archiveRecipeStopsWhileAnotherRunIsAtWork(String recipe, String dumpProgram) throws IOException {
        String stubs = "date() { echo $RUN; }; freno() { echo moved by $RUN >>log; }; psql() { :; }; mysql() { :; }\n"
                + dumpProgram + "() { [ $RUN != first ] || RUN=second sh archive.sh 9>&- 2>>log || :; }\n";
        Files.writeString(directory.resolve("archive.sh"), stubs + archiveRecipe(recipe));

        List<String> output = runScript("RUN=first sh archive.sh", "RUN=third sh archive.sh", "cat log");

        assertThat(output)
                .containsExactly(
                        "moved by first",
                        "cannot lock orders_out.lock: is another run archiving orders?",
                        "moved by third");
    }

    private static String archiveRecipe(String fileName) throws IOException {
        return Recipes.read(fileName).replace("/var/tmp/", "");
    }

    @Test
    void csvScriptLoadsSeveralChunksAndStopsAtTheFirstError() throws IOException {
        List<String> output = runScript(
                "python3 load_csv.py import main1 sh -c 'mkdir once 2>/dev/null && wc -l || exit 7' psql <orders.csv 2>&1 || echo $?");

        assertThat(output).hasSize(3).endsWith("Loaded " + output.getFirst() + " lines of the input.", "7");
    }

    /** Each case is a file that the script, or the server behind it, has once misread or needlessly refused. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            , | 1,a<CR><LF>2,"b<CR><LF>"<CR><LF><CR><LF> | 1,a<LF>2,"b<CR><LF>"<LF>
            , | <BOM>1,a<CR>2,b                          | 1,a<LF>2,b<LF>
            , | <LF>1,<LF>,<LF>2,""<LF>                  | 1,<LF>2,""<LF>
            , | a<LF><LF>b<LF>                           | a<LF><LF>b<LF>
            ^ | 1^"a b"<LF>"2"^"c^""<LF>d"               | 1^"a b"<LF>"2"^"c^""<LF>d"<LF>
            ; | x;"y";3,5                                | x;"y";3,5<LF>
            , | 1,5" disk<LF>2,3" disk                   | 1,"5"" disk"<LF>2,"3"" disk"<LF>
            , | ,x;"y";z,"a,b"                           | ,"x;""y"";z","a,b"<LF>
            , | 1,{"a":""},x                             | 1,"{""a"":""\""}",x<LF>
            , | 2021-04-03 10:00,1.2.3,10.0.0.1          | 2021-04-03 10:00,1.2.3,10.0.0.1<LF>
            , | a<LF>\\.<LF>b                            | a<LF>"\\."<LF>b<LF>
            """)
    void csvScriptSendsRowsThatEveryServerReadsAlike(String separator, String file, String sent) throws IOException {
        Files.writeString(directory.resolve("orders.csv"), insertControlCharacters(file));
        runScript(
                "python3 load_csv.py --separator='" + separator + "' import main1 sh -c cat psql <orders.csv >chunks");
        assertThat(Files.readString(directory.resolve("chunks"))).isEqualTo(insertControlCharacters(sent));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1,a<LF>2,b                       | line 1: .* is not the header
            id;note<LF>1;"a"                 | line 1: .* --separator
            id,note<LF>1,"a<LF>2,b           | line 2: unexpected end of data
            id,note<LF>1, "a"                | line 2: .* is ambiguous
            id,note<LF><BOM>"id",note        | line 2: .* is ambiguous
            id,note<LF>1,{"a":"x\\"y\\"z"}   | line 2: .* is ambiguous
            id,note<LF>1,"a<LF>"<LF>2,b,c    | line 4: the row has 3 values
            id,note<LF>1,3/4/21              | line 2: the server may misread the date
            id,note<LF>1,"03.04.2021 10:00"  | line 2: the server may misread the date
            """)
    void csvScriptNamesWhyItCannotLoadAFile(String file, String cause) throws IOException {
        Files.writeString(directory.resolve("orders.csv"), insertControlCharacters(file));
        runScript(expectingFailure("python3 load_csv.py --header=id,note import main1 cat <orders.csv", cause));
    }

    /** Regression: a LOAD DATA that expected the file's CRLF got LF, and loaded one row of each chunk with status 0. */
    @ParameterizedTest
    @ValueSource(strings = {"LINES TERMINATED BY '\\r\\n'", "lines terminated by 0x0D0A", "terminated  by '\\r'"})
    void csvScriptRefusesAStatementThatExpectsCarriageReturns(String clause) throws IOException {
        runScript(expectingFailure(
                "python3 load_csv.py import main1 sh -c cat \"" + clause + "\" <orders.csv", "error: .* line feed"));
    }

    /** Regression: the same happened if the mysql client read the statement from a file. */
    @ParameterizedTest
    @ValueSource(strings = {"source load.sql", "SET autocommit = 0; SOURCE load.sql;", "\\. load.sql"})
    void csvScriptChecksTheStatementInASourcedFile(String source) throws IOException {
        String load = "python3 load_csv.py import main1 sh -c cat '" + source + "' <orders.csv";
        Files.writeString(directory.resolve("orders.csv"), "1,a\r\n2,b\r\n");

        Files.writeString(directory.resolve("load.sql"), "LOAD DATA LINES TERMINATED BY '\\r\\n'");
        Files.writeString(directory.resolve("corrected.sql"), "LOAD DATA LINES TERMINATED BY '\\n'");

        assertThat(runScript(expectingFailure(load, "error: .* line feed"), "mv corrected.sql load.sql", load))
                .containsExactly("1,a", "2,b");
    }

    /** Regression: the same happened if a script of the user had the statement. */
    @Test
    void csvScriptRemovesCarriageReturnsOnlyForAStatementThatItCanCheck() throws IOException {
        Files.writeString(directory.resolve("orders.csv"), "1,a\n2,b\r\n");

        assertThat(runScript(
                        expectingFailure("python3 load_csv.py import main1 cat <orders.csv", "error: .* no statement"),
                        "python3 load_csv.py import main1 sh -c cat psql -f load.sql <orders.csv"))
                .containsExactly("1,a", "2,b");
    }

    @Test
    void csvScriptAcceptsAStatementThatRemovesCarriageReturnsFromAValue() throws IOException {
        String sql = "FIELDS TERMINATED BY ',' LINES TERMINATED BY '\\n' (id, @n) SET note = REPLACE(@n, '\\r', '')";

        assertThat(runScript("echo 1,a | python3 load_csv.py import main1 sh -c cat \"" + sql + "\""))
                .containsExactly("1,a");
    }

    @Test
    void csvScriptLoadsShortDatesOnRequest() throws IOException {
        assertThat(runScript("echo 1,3/4/21 | python3 load_csv.py --any-dates import main1 cat"))
                .containsExactly("1,3/4/21");
    }

    private static String insertControlCharacters(String text) {
        return text.replace("<CR>", "\r").replace("<LF>", "\n").replace("<BOM>", "\uFEFF");
    }

    /** Also chooses the server's own programs, because pg_dump refuses a server that is newer than itself. */
    private static String exportLogin(PostgresCluster lab) {
        return "export PATH=%s:$PATH PGCLIENTENCODING=UTF8 PGHOST=%s PGPORT=%d PGUSER=%s PGPASSWORD=%s"
                .formatted(
                        lab.primary().queryText("select setting from pg_config where name = 'BINDIR'"),
                        lab.primary().host(),
                        lab.primary().port(),
                        lab.rootUser().name(),
                        lab.rootUser().password());
    }

    private static String expectingFailure(String command, String message) {
        return "if (%s) >failure 2>&1 || ! grep -q '%s' failure; then cat failure >&2; exit 1; fi"
                .formatted(command, message);
    }

    private static String csvRecipe(String fileName) throws IOException {
        return Recipes.read(fileName).replace("shop", "from_csv").replace("id,note", "id,note,note_in_hex");
    }

    private static String dumpRecipe(String fileName) throws IOException {
        return Recipes.read(fileName).replace("old_shop", "from_csv").replace("shop", "from_dump");
    }

    private List<String> runScript(String... commands) throws IOException {
        ClientScriptRunner runner = ClientScriptRunner.withLongTimeouts(directory);
        try (ConnectionCountingFreno node = ConnectionCountingFreno.keepingConnections();
                ChildProcess script = runner.start(
                        "import",
                        "sh",
                        "set -e\n" + String.join("\n", commands).replace("main1", "turns"),
                        List.of("FRENO_URL=" + node.url()))) {
            assertThat(script.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(script::logTail)
                    .isTrue();
            return runner.readOutputLines("import");
        }
    }
}
