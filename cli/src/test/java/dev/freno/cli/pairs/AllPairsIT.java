package dev.freno.cli.pairs;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Eventually;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that the servers, stores, accounts, jobs and neighbours that freno supports also work together. {@link Row}
 * lists the values, and {@link RowRun} has the properties. TESTING.md explains how to select rows.
 */
@Tag("slow")
@Tag("mysql")
@Tag("pairs")
@NeedsProgram({Program.HAPROXY, Program.PYTHON})
@Execution(ExecutionMode.CONCURRENT)
class AllPairsIT {
    @BeforeAll
    static void requirePythonDrivers(@TempDir Path directory) {
        List<String> command = List.of(Processes.PYTHON, "-c", "import psycopg2, pymysql");
        try (ChildProcess python = ChildProcess.start(command, directory.resolve("python.log"))) {
            assumeTrue(
                    python.awaitSuccessfulExit(Eventually.DEFAULT_TIMEOUT),
                    "on Debian: apt-get install python3-psycopg2 python3-pymysql");
        }
    }

    static List<Row> rows() {
        List<Row> rows =
                RowGenerator.select(System.getProperty("pairs.rows", "each-value"), Long.getLong("pairs.seed", 1));
        System.out.println(rows.size() + " rows: " + rows);
        return rows;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("rows")
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void rowHasTheFourPropertiesWithAndWithoutACapacity(Row row, @TempDir Path directory)
            throws IOException, SQLException {
        assumeTrue(
                row.server() != Row.Server.MYSQL9 || System.getProperty("mysql9.root") != null,
                "name the directory of MySQL 9 with -Dmysql9.root");
        try (Databases databases = new Databases(row)) {
            databases.start();
            // The run with a capacity comes last, because that run may grant freno a further right.
            for (boolean hasCapacity : List.of(false, true)) {
                Path home = directory.resolve(hasCapacity ? "with-capacity" : "without-capacity");
                try (Processes processes = new Processes(home, databases.password)) {
                    new RowRun(row, hasCapacity, databases, processes).run();
                }
            }
        }
    }
}
