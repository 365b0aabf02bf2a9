package dev.freno.change.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.freno.change.sql.ResumeQuestion;
import dev.freno.change.sql.Sql;
import dev.freno.change.task.ResumeMode;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.StandaloneServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link FixedTimeContract} on MariaDB, and tests the user variables of a stopped script. */
@Tag("slow")
class FixedTimeIT extends FixedTimeContract {
    private StandaloneServer standalone;
    private DatabaseServer server;

    @BeforeAll
    void start(TestInfo test) {
        standalone = StandaloneServer.start(test.getTags());
        server = standalone.server();
        server.execute("CREATE DATABASE shop");
    }

    @AfterAll
    void stop() {
        standalone.close();
    }

    @Override
    Connection connect() throws SQLException {
        Connection opened = server.connect();
        opened.setCatalog("shop");
        return opened;
    }

    @Override
    String timeType() {
        return "DATETIME(6)";
    }

    @Override
    String createFunction() {
        return "CREATE FUNCTION cutoff() RETURNS DATETIME(6) NO SQL RETURN NOW(6)";
    }

    @Override
    void createTrigger(String table, String event, String body) throws SQLException {
        execute("CREATE TRIGGER %1$s %2$s ON %1$s FOR EACH ROW BEGIN %3$s END".formatted(table, event, body));
    }

    private String describeValue(String expression) throws SQLException {
        String query = "SELECT %1$s, CONCAT(%1$s, ' ', %1$s + 0)".formatted(expression);
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getString(2) + " "
                    + row.getMetaData().getColumnTypeName(1).replaceAll(".*INT.*", "INT");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "NOW()",
                "now(3)",
                "CURRENT_TIMESTAMP",
                "LOCALTIME()",
                "LOCALTIMESTAMP(6)",
                "CURDATE()",
                "CURRENT_DATE",
                "CURTIME(2)",
                "CURRENT_TIME",
                "UTC_TIMESTAMP",
                "UTC_TIMESTAMP(4)",
                "UTC_DATE()",
                "UTC_TIME(1)",
                "UNIX_TIMESTAMP()",
                "UNIX_TIMESTAMP(NOW(3) - INTERVAL 1 DAY)",
            })
    void replacementHasTheValueAndTheTypeOfTheOriginal(String original) throws SQLException {
        execute("SET time_zone = '+05:30', timestamp = 1799190000.987654");
        String fixed = fix(original, FixedTime.read(connection, false), this::connect);
        assertThat(describeValue(fixed)).isEqualTo(describeValue(original));
    }

    @Test
    void partitionsAreStillPrunedAndTheIndexIsUsed() throws SQLException {
        execute(
                "CREATE TABLE days (day DATETIME PRIMARY KEY) PARTITION BY RANGE (TO_DAYS(day))"
                        + " (PARTITION p0 VALUES LESS THAN (1), PARTITION past VALUES LESS THAN (TO_DAYS('2020-01-01')),"
                        + " PARTITION present VALUES LESS THAN MAXVALUE)",
                "INSERT INTO days SELECT '2020-01-01' + INTERVAL id DAY FROM orders");
        String now = fix("NOW()", FixedTime.read(connection, false), this::connect);
        assertThat(Sql.queryString(connection, "EXPLAIN FORMAT=JSON SELECT * FROM days WHERE day > " + now))
                .contains("present", "range")
                .doesNotContain("past");
    }

    @Test
    void sysdateAndVariablesHaveTheScriptsTime() throws SQLException {
        assertPurgeLeavesNoOrphan(
                "DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE created < SYSDATE(6));"
                        + " SET @cutoff = NOW(6); DELETE FROM orders WHERE created < @cutoff");
    }

    /** Regression: a stopped script kept its cutoff for all later nights, even if the user wanted to start again. */
    @Test
    void variableFromTheClockIsKeptOnlyByResume() throws SQLException {
        String script =
                "SET @days = 0; SET @other = 1, @cutoff = NOW(6) - INTERVAL @days DAY; DELETE FROM orders WHERE created < @cutoff";
        String previous = new Command(script, ResumeMode.AUTOMATIC).describeJob();
        for (ResumeMode mode : new ResumeMode[] {ResumeMode.AUTOMATIC, ResumeMode.RESTART}) {
            assertThat(new Command(script, ResumeMode.RESUME).describeJob()).isEqualTo(previous);
            String fresh = new Command(script, mode).describeJob();
            assertThat(fresh).isNotEqualTo(previous);
            previous = fresh;
        }
    }

    /** Regression: the second run had its own cutoff, or that of the stopped run. */
    @Test
    void runsThatStartAtOnceAfterAStopHaveTheSameFreshVariables() throws SQLException {
        String script = "SET @cutoff = NOW(6); DELETE FROM items WHERE id = 1 AND @cutoff IS NOT NULL;"
                + " SET @later = NOW(6); DELETE FROM orders WHERE created < @later";
        String stopped = new Command(script, ResumeMode.AUTOMATIC).runJob().describeJob();
        Command second = new Command(script, ResumeMode.AUTOMATIC);
        Command first = new Command(script, ResumeMode.AUTOMATIC);

        assertThat(first.describeJob()).isEqualTo(second.describeJob());
        assertThat(second.describeJob()).isEqualTo(first.describeJob()).isNotEqualTo(stopped);
    }

    /** Regression: the run that had joined reached the second statement first, and used the stopped run's cutoff. */
    @Test
    void runThatJoinsAnotherDoesNotUseTheVariablesOfAStoppedRun() throws SQLException {
        String script =
                "DELETE FROM items WHERE id = 1; SET @cutoff = NOW(6); DELETE FROM orders WHERE created < @cutoff";
        String stopped = new Command(script, ResumeMode.AUTOMATIC).runJob().describeJob();
        Command first = new Command(script, ResumeMode.AUTOMATIC).runJob();
        String joined = new Command(script, ResumeMode.RESUME).runJob().describeJob();

        assertThat(joined).isEqualTo(first.describeJob()).isNotEqualTo(stopped);
    }

    /** Regression: a stopped script silently kept a value that its tables no longer gave. */
    @Test
    void changedVariableFromATableNeedsADecisionBeforeTheFirstJob() throws SQLException {
        String script = "SET @cutoff = NOW(6); DELETE FROM items WHERE id = 1 AND @cutoff IS NOT NULL;"
                + " SELECT MAX(id) INTO @last FROM items; DELETE FROM orders WHERE id = @last";
        new Command(script, ResumeMode.AUTOMATIC).runJob().beginJob();
        String stopped = new Command(script, ResumeMode.AUTOMATIC).runJob().describeJob();

        execute("DELETE FROM items WHERE id = 20");
        assertThatExceptionOfType(ResumeQuestion.class)
                .isThrownBy(() -> new Command(script, ResumeMode.AUTOMATIC))
                .withMessageContainingAll("@last to 20", "gives 19");
        assertThat(new Command(script, ResumeMode.RESUME).runJob().describeJob())
                .isEqualTo(stopped);

        new Command(script, ResumeMode.RESTART).beginJob();
        assertThat(new Command(script, ResumeMode.AUTOMATIC).runJob().describeJob())
                .contains("@last = 19");
    }

    /** Regression: this common purge asked in each night after a stop. */
    @Test
    void upperLimitOfAPurgeGetsAFreshValueWithoutAQuestion() throws SQLException {
        String script = "SET @last = (SELECT MAX(id) FROM orders WHERE id < 100); DELETE FROM items WHERE id <= @last;"
                + " DELETE FROM orders WHERE id <= @last";
        new Command(script, ResumeMode.AUTOMATIC).beginJob();
        execute("DELETE FROM items WHERE id = 20");
        execute("DELETE FROM orders WHERE id = 20");

        assertThat(new Command(script, ResumeMode.AUTOMATIC).describeJob()).contains("@last = 19");
    }

    @Test
    void randomVariableNeedsADecision() throws SQLException {
        String script = "SET @run = UUID(); UPDATE orders SET note = @run WHERE true";
        new Command(script, ResumeMode.AUTOMATIC).beginJob();
        assertThatExceptionOfType(ResumeQuestion.class).isThrownBy(() -> new Command(script, ResumeMode.AUTOMATIC));
    }
}
