package dev.freno.change;

import static dev.freno.change.ConcurrentWritesFixture.runOneChunk;
import static dev.freno.change.ConcurrentWritesFixture.runToEnd;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.change.run.StepResult;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ErrorLocation;
import dev.freno.change.task.ChangeTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pastes the values that a job prints into SQL, where they must find the same rows. */
interface PrintedValuesContract {
    /** A quote, a backslash, line breaks, an escape code before a hex digit, and invisible characters of two to four bytes. */
    String AWKWARD_TEXT = "it's \\n\n\r\t\u001bb ü\u0085\u00a0\u202e" + Character.toString(0xe0041) + "\\";

    ConcurrentWritesFixture database();

    private static String extract(String regex, String message) {
        assertThat(message).containsPattern(regex);
        Matcher found = Pattern.compile(regex).matcher(message);
        assertThat(found.find()).isTrue();
        assertThat(found.group(1)).matches("[ -~ü]+");
        return found.group(1);
    }

    private void assertFindsRow(String literal, int number) throws SQLException {
        assertThat(literal).matches("[ -~ü]+");
        assertThat(database().countRows("things WHERE id = " + literal + " AND n = " + number))
                .as(literal)
                .isOne();
    }

    /** Regression: a dry run printed binary values as raw bytes, and texts without quotes or escapes. */
    @Test
    default void eachValueOfADryRunFindsItsRow() throws SQLException {
        List<String> columns = database().isPostgres()
                ? List.of(
                        "bytea | '\\x00ff275c'",
                        "bit(1) | '1'",
                        "varbit | '0101'",
                        "boolean | true",
                        "real | 0.1",
                        "numeric | 'NaN'",
                        "money | 1.5",
                        "text[] | ARRAY['a \"b', NULL]",
                        "jsonb | '{\"a\": \"\\n\"}'",
                        "timestamptz | '2020-01-01 10:00:00.5+02'",
                        "text | 'NULL'")
                : List.of(
                        "BINARY(4) | X'00ff275c'",
                        "BLOB | ''",
                        "BIT(1) | 1",
                        "BIT(64) | 18446744073709551615",
                        "BOOLEAN | 7",
                        "DOUBLE | 1e-30",
                        "POINT | POINT(1, 2)",
                        "YEAR | 2020",
                        "TIME | '-10:00:00'",
                        "DATETIME(3) | '2020-01-01 10:00:00.5'",
                        "VARCHAR(9) CHARACTER SET latin1 | CONCAT('ü', CHAR(0 USING utf8mb4))",
                        "VARCHAR(9) COLLATE utf8mb4_bin | 'NULL'");
        for (String column : columns) {
            String[] typeAndValue = column.split(" \\| ", -1);
            database()
                    .executeSql(
                            "DROP TABLE IF EXISTS things",
                            "CREATE TABLE things (n INT PRIMARY KEY, id " + typeAndValue[0] + ")",
                            "INSERT INTO things VALUES (1, " + typeAndValue[1] + ")");

            ChangeJob job = database().createJob(new ChangeTask.Delete("things", "true", null));

            assertFindsRow(extract("n = 1, id = (.*)", job.dryRun().examples().get(0)), 1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    default void textFindsItsRowWithEitherRuleForBackslashes(boolean isDefault) throws SQLException {
        boolean isPostgres = database().isPostgres();
        String setting = isDefault
                ? "SELECT 1"
                : isPostgres ? "SET standard_conforming_strings = off" : "SET sql_mode = 'NO_BACKSLASH_ESCAPES'";
        createThings("text", true);
        ChangeJob job = database().createJob(new ChangeTask.Delete("things", "n = 1", null), () -> {
            Connection connection = database().connect();
            Sql.execute(connection, setting);
            return connection;
        });

        String row = job.dryRun().examples().get(0);

        database().executeSql(setting);
        assertFindsRow(extract("^id = (.*), n = 1, flag", row), 1);
    }

    /** Creates 300 rows whose {@code id} is in the order of {@code n}. */
    private void createThings(String kind, boolean hasKey) throws SQLException {
        boolean isPostgres = database().isPostgres();
        String digits = isPostgres ? "LPAD(n::text, 4, '0')" : "LPAD(n, 4, '0')";
        String type =
                switch (kind) {
                    case "bytes" -> isPostgres ? "bytea" : "VARBINARY(99)";
                    case "bits" -> "BIT(16)";
                    default -> isPostgres ? "text" : "VARCHAR(99) CHARACTER SET utf8mb4";
                };
        String value =
                switch (kind) {
                    case "bytes" -> isPostgres ? "int4send(n)" : "UNHEX(CONCAT('ff', " + digits + "))";
                    case "bits" -> isPostgres ? "n::bit(16)" : "n";
                    default -> "CONCAT(" + digits + ", '#')";
                };
        database()
                .executeSql(
                        "CREATE TABLE things (id " + type + (hasKey ? " PRIMARY KEY" : "")
                                + ", n INT, flag INT, CHECK (flag = 0 OR n <= 200))",
                        "INSERT INTO things SELECT " + value + ", n, 0 FROM numbers WHERE n <= 300");
        if (kind.equals("text")) {
            try (Connection connection = database().connect()) {
                Sql.execute(connection, "UPDATE things SET id = REPLACE(id, '#', ?)", AWKWARD_TEXT);
            }
        }
    }

    /** Regression: messages had hexadecimal keys without a prefix, and texts with raw line breaks. */
    @ParameterizedTest
    @ValueSource(strings = {"bytes", "bits", "text"})
    default void keysInProgressErrorsAndAdviceFindTheirRows(String kind) throws SQLException {
        createThings(kind, true);
        ChangeTask task = new ChangeTask.Update("things", "flag = flag + 1", "true");
        assertThat(runOneChunk(database().createJob(task)).lastKey())
                .as("the plain value for programs")
                .isNotEmpty()
                .doesNotEndWith("'");

        ChangeJob resumed = database().createJob(task);
        assertFindsRow(((StepResult.JobReady) resumed.runNextStep()).lastKey(), 100);
        SQLException violation = catchThrowableOfType(SQLException.class, () -> runToEnd(resumed));
        assertFindsRow(extract("above (.*) and up to", resumed.describeTouchedKeys()), 100);
        assertFindsRow(extract("up to (.*)", ErrorLocation.describe(violation).orElseThrow()), 300);

        database()
                .executeSql(
                        "ALTER TABLE things DROP "
                                + (database().isPostgres() ? "CONSTRAINT things_pkey" : "PRIMARY KEY"),
                        "ALTER TABLE things ADD PRIMARY KEY (n)");
        IllegalStateException refusal = catchThrowableOfType(
                IllegalStateException.class, () -> runToEnd(database().createJob(task)));
        assertFindsRow(extract("is above (.*)", refusal.getMessage()), 200);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bytes", "text"})
    default void positionInATableWithoutAKeyFindsItsRow(String kind) throws SQLException {
        createThings(kind, false);
        database().executeSql("CREATE INDEX by_id ON things (id)", "CREATE TABLE copies (n INT)");
        ChangeTask copy =
                new ChangeTask.Statements("things", List.of("INSERT INTO copies SELECT n FROM things WHERE {chunk}"));

        runOneChunk(database().createJob(copy));
        assertFindsRow(((StepResult.JobReady) database().createJob(copy).runNextStep()).lastKey(), 100);
    }

    @Test
    default void dryRunShortensAWideRowButNotItsKey() throws SQLException {
        database()
                .executeSql(
                        "CREATE TABLE things (a TEXT, b TEXT, n INT, id VARCHAR(400) PRIMARY KEY)",
                        "INSERT INTO things VALUES (REPEAT('a', 999), REPEAT('b', 999), 1, REPEAT('k', 400))");

        String row = database()
                .createJob(new ChangeTask.Delete("things", "true", null))
                .dryRun()
                .examples()
                .get(0);

        assertThat(row).contains("a'…, b = ").hasSizeLessThan(900);
        assertFindsRow(extract("id = (.*), …", row), 1);
    }
}
